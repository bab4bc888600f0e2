package io.synap.protocol.rdb;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Writes an RDB file without holding a value in memory. It has the version of Redis 7.0, or that of Valkey 9 if Redis cannot
 * read a value. Confined to its owner. Every method throws {@link UncheckedIOException} if the file fails.
 */
public final class RdbFileWriter {

    private static final int BUFFER_BYTES = 256 * 1024;
    private static final String HEADER = "REDIS00" + RdbDumpPayload.VERSION;
    private static final String HEADER_OF_VALKEY = "VALKEY0" + RdbDumpPayload.VERSION_OF_VALKEY;

    /** A position in the file, and what the file contains up to it. */
    public record Mark(long position, long database, boolean needsValkey) {}

    private final FileChannel file;
    private final RdbOutput out = new RdbOutput();
    private final byte[] piece = new byte[BUFFER_BYTES];
    private long written;
    private long database = -1;
    private boolean needsValkey;

    /** @param file empty, and open for reading and writing */
    public RdbFileWriter(FileChannel file) {
        this.file = file;
        out.writeBytes(HEADER.getBytes(StandardCharsets.US_ASCII));
    }

    public void library(byte[] code) {
        out.write(RdbTypes.LIBRARY);
        out.string(code);
    }

    /**
     * Adds a key with the value in a payload of DUMP that {@link DumpPayloadWriter} has written.
     *
     * @param deadline milliseconds since 1970; 0 for none
     * @param timedFields replaces each field of a hash that has deadlines of fields
     */
    public void key(
            long inDatabase,
            byte[] name,
            long deadline,
            InputStream payload,
            long length,
            UnaryOperator<RdbValueElement> timedFields) {
        try {
            int type = payload.read();
            boolean isTimed = type == RdbTypes.HASH_OF_VALKEY;
            if (isTimed || type == RdbTypes.STREAM_2) {
                // A stream's payload has the encoding of Redis, which crashes Valkey 9 for some sizes of a field.
                InputStream whole =
                        new SequenceInputStream(new ByteArrayInputStream(new byte[] {(byte) type}), payload);
                key(
                        inDatabase,
                        name,
                        deadline,
                        isTimed,
                        items -> RdbDumpPayload.readValue(
                                whole,
                                length,
                                Integer.MAX_VALUE,
                                item -> items.accept(isTimed ? timedFields.apply(item) : item)));
                return;
            }
            head(inDatabase, name, deadline, type);
            for (long left = length - 1 - RdbDumpPayload.END_BYTES; left > 0; ) {
                int read = payload.readNBytes(piece, 0, (int) Math.min(piece.length, left));
                if (read == 0) {
                    throw RdbException.damaged("the payload ends too early");
                }
                append(piece, 0, read);
                left -= read;
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /**
     * Adds a key, unless it has no items.
     *
     * @param value passes the items to its argument
     */
    public void key(
            long inDatabase,
            byte[] name,
            long deadline,
            boolean hasFieldDeadlines,
            Consumer<Consumer<RdbValueElement>> value) {
        DumpPayloadWriter items = new DumpPayloadWriter(hasFieldDeadlines, true);
        // The position that the type would have if the name did not follow it.
        long[] start = {-1};
        Runnable drain = () -> {
            byte[] bytes = items.output().drain();
            int from = start[0] < 0 && bytes.length > 0 ? 1 : 0;
            if (from == 1) {
                head(inDatabase, name, deadline, bytes[0]);
                start[0] = size() - 1;
            }
            append(bytes, from, bytes.length - from);
        };
        value.accept(item -> {
            items.add(item);
            if (items.size() >= BUFFER_BYTES) {
                drain.run();
            }
        });
        items.endValue();
        needsValkey |= items.hasStreamOfValkey();
        drain.run();
        flush();
        for (RdbOutput.Counter each : items.output().counters()) {
            write(ByteBuffer.allocate(Integer.BYTES).putInt(0, each.value), start[0] + each.position);
        }
    }

    private void head(long inDatabase, byte[] name, long deadline, int type) {
        if (inDatabase != database) {
            out.write(RdbFileReader.DATABASE);
            out.number(inDatabase);
            database = inDatabase;
        }
        if (deadline != 0) {
            out.write(RdbFileReader.DEADLINE_MILLIS);
            out.littleEndian(deadline, 8);
        }
        needsValkey |= type == RdbTypes.HASH_OF_VALKEY;
        out.write(type);
        out.string(name);
    }

    private void append(byte[] bytes, int from, int length) {
        out.write(bytes, from, length);
        if (out.size() >= BUFFER_BYTES) {
            flush();
        }
    }

    private void flush() {
        byte[] bytes = out.drain();
        write(ByteBuffer.wrap(bytes), written);
        written += bytes.length;
    }

    private void write(ByteBuffer bytes, long position) {
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes, position + bytes.position());
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    public long size() {
        return written + out.size();
    }

    /** Whether Redis cannot load the file. */
    public boolean needsValkey() {
        return needsValkey;
    }

    public Mark mark() {
        return new Mark(size(), database, needsValkey);
    }

    /** Removes what was added after a mark. */
    public void rollBack(Mark to) {
        flush();
        written = to.position;
        database = to.database;
        needsValkey = to.needsValkey;
    }

    /** Completes the file, and syncs it. The checksum needs a second pass, because counts precede what they count. */
    public void finish() throws IOException {
        out.write(RdbFileReader.END_OF_FILE);
        flush();
        file.truncate(written);
        if (needsValkey) {
            write(ByteBuffer.wrap(HEADER_OF_VALKEY.getBytes(StandardCharsets.US_ASCII)), 0);
        }
        long checksum = 0;
        file.position(0);
        for (ByteBuffer bytes = ByteBuffer.wrap(piece); file.read(bytes.clear()) > 0; ) {
            checksum = Crc64.update(checksum, bytes.flip());
        }
        out.littleEndian(checksum, 8);
        flush();
        file.force(true);
    }
}
