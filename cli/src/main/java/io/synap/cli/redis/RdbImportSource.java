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

/**
 * Reads keys from an RDB file, which can be gzipped. The position from which an interrupted import resumes is a byte
 * offset and the checksum of the content before it. Confined to one run.
 */
final class RdbImportSource implements RedisImportSource {

    private static final byte[] GZIP = {0x1f, (byte) 0x8b};
    private static final int BUFFER_BYTES = 64 * 1024;

    private final String name;
    private final InputStream in;
    private final RdbFileReader file;
    private final String identity;
    private Part part;
    private long keyCount;

    /** Opens the source. A regular file is fully validated first, so that nothing is imported from a corrupt file. */
    static RdbImportSource open(Path path, InputStream standardInput) throws IOException {
        if (path.toString().equals(CliValueReader.STDIO_NAME) || !Files.isRegularFile(path)) {
            return new RdbImportSource(path, standardInput);
        }
        try (RdbImportSource validationPass = new RdbImportSource(path, standardInput)) {
            long count = validationPass.translateErrors(() -> validationPass.skipTo(Long.MAX_VALUE));
            RdbImportSource source = new RdbImportSource(path, standardInput);
            source.keyCount = count;
            return source;
        }
    }

    private RdbImportSource(Path path, InputStream standardInput) throws IOException {
        name = path.toString().equals(CliValueReader.STDIO_NAME) ? "standard input" : "'" + path + "'";
        in = CliValueReader.open(path, standardInput);
        file = translateErrors(() -> new RdbFileReader(unzipped(in), Long.MAX_VALUE, STRING_BYTES_MAX));
        part = translateErrors(file::next);
        // The header's checksum identifies the file, because the header contains the creation time.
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

    private <T> T translateErrors(Supplier<T> reading) {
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

    @Override
    public void reportOmissions(RedisImportCheckpoint results) {
        if (file.isAppendOnlyBase()) {
            results.skip("this is only the base of an append-only directory; import the directory", "all later writes");
        }
    }

    private String position() {
        return file.position() + " " + Long.toHexString(file.checksum());
    }

    /** Skips to the offset, and returns the number of keys skipped. */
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
    public void read(String position, RedisImporter importer) {
        var _ = translateErrors(() -> {
            if (!position.isEmpty()) {
                var _ = skipTo(Long.parseLong(position.substring(0, position.indexOf(' '))));
                if (!position().equals(position)) {
                    throw new RdbException("it differs from the file of the interrupted import; remove the state file");
                }
            }
            for (; part != Part.END; part = file.next()) {
                importer.checkpointIfDue(this::position);
                if (part == Part.KEY) {
                    importer.importKey(
                            new ImportedKey(file.database(), file.name(), file.deadline(), file.memoryBytes()),
                            file::readValue);
                } else {
                    importer.importLibrary(file.name());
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
