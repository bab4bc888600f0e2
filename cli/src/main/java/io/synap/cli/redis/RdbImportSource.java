package io.synap.cli.redis;

import io.synap.cli.command.CliValueReader;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbFileReader;
import io.synap.protocol.rdb.RdbFileReader.Part;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** An RDB file, which can be gzipped. A position is an offset and the checksum up to it. Confined to one run. */
final class RdbImportSource implements RedisImportSource {

    private static final byte[] GZIP = {0x1f, (byte) 0x8b};
    private static final int BUFFER_BYTES = 64 * 1024;

    private final String name;
    private final InputStream in;
    private final RdbFileReader file;
    private final String identity;
    private Part part;
    private long keyCount;

    /** Reads a regular file to its end first, so that nothing of a damaged one is imported. */
    static RdbImportSource open(Path path, InputStream standardInput) throws IOException {
        if (path.toString().equals(CliValueReader.STANDARD) || !Files.isRegularFile(path)) {
            return new RdbImportSource(path, standardInput);
        }
        try (RdbImportSource whole = new RdbImportSource(path, standardInput)) {
            long count = whole.explained(() -> whole.skipTo(Long.MAX_VALUE));
            RdbImportSource source = new RdbImportSource(path, standardInput);
            source.keyCount = count;
            return source;
        }
    }

    private RdbImportSource(Path path, InputStream standardInput) throws IOException {
        name = path.toString().equals(CliValueReader.STANDARD) ? "standard input" : "'" + path + "'";
        in = CliValueReader.open(path, standardInput);
        file = explained(() -> new RdbFileReader(unzipped(in), Long.MAX_VALUE, STRING_BYTES_MAX));
        part = explained(file::next);
        // The start of a file has the time when it was written.
        identity = position();
    }

    private static InputStream unzipped(InputStream raw) {
        try {
            PushbackInputStream in = new PushbackInputStream(raw, GZIP.length);
            byte[] start = in.readNBytes(GZIP.length);
            in.unread(start);
            return Arrays.equals(start, GZIP) ? new GZIPInputStream(in, BUFFER_BYTES) : in;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <T> T explained(Supplier<T> reading) {
        try {
            return reading.get();
        } catch (RdbException e) {
            throw new IllegalArgumentException(name + " cannot be imported: " + e.getMessage(), e);
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof ZipException || e.getCause() instanceof EOFException) {
                throw new IllegalArgumentException(
                        name + " cannot be imported: its gzip data is incomplete or damaged", e);
            }
            throw e;
        }
    }

    @Override
    public String identity() {
        return identity;
    }

    @Override
    public long keyCount() {
        return keyCount;
    }

    private String position() {
        return file.position() + " " + Long.toHexString(file.checksum());
    }

    /** Returns the number of keys that were passed. */
    private long skipTo(long offset) {
        long keys = 0;
        for (; part != Part.END && file.position() < offset; part = file.next()) {
            if (part == Part.KEY) {
                file.readValue(_ -> {});
                keys++;
            }
        }
        return keys;
    }

    @Override
    public void read(String position, RedisImporter into) {
        var _ = explained(() -> {
            if (!position.isEmpty()) {
                var _ = skipTo(Long.parseLong(position.substring(0, position.indexOf(' '))));
                if (!position().equals(position)) {
                    throw new RdbException("it differs from the file of the interrupted import; remove the state file");
                }
            }
            for (; part != Part.END; part = file.next()) {
                into.reached(this::position);
                if (part == Part.KEY) {
                    into.key(new ImportedKey(file.database(), file.name(), file.deadline()), file::readValue);
                } else {
                    into.library(file.name());
                }
            }
            return part;
        });
    }

    @Override
    public void close() {
        try {
            in.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
