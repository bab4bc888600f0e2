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
 * Writes an RDB file without holding a whole value in memory. The file gets the RDB version of Redis 7.0, or the Valkey
 * 9 version if it contains a value that Redis cannot read. Confined to its owner. Every method throws
 * {@link UncheckedIOException} on an I/O error.
 */
public final class RdbFileWriter {

    private static final int BUFFER_BYTES = 256 * 1024;
    private static final String HEADER = "REDIS00" + RdbDumpPayload.VERSION;
    private static final String VALKEY_HEADER = "VALKEY0" + RdbDumpPayload.VALKEY_VERSION;

    /** A rollback point: a file position and the writer's state at that position. */
    public record Mark(long position, long database, boolean needsValkey) {}

    private final FileChannel file;
    private final RdbOutput out = new RdbOutput();
    private final byte[] copyBuffer = new byte[BUFFER_BYTES];
    private long flushedBytes;
    private long database = -1;
    private boolean needsValkey;

    /** @param file empty, and open for reading and writing */
    public RdbFileWriter(FileChannel file) {
        this.file = file;
        out.writeBytes(HEADER.getBytes(StandardCharsets.US_ASCII));
    }

    public void writeLibrary(byte[] code) {
        out.write(RdbTypes.LIBRARY);
        out.writeString(code);
    }

    /** Records the {@code memory_bytes} of the room that is written next. */
    public void writeMemoryBytes(long bytes) {
        out.write(RdbFileReader.OPCODE_AUX);
        out.writeString(RdbFileReader.MEMORY_BYTES_FIELD.getBytes(StandardCharsets.US_ASCII));
        out.writeString(RdbInput.toDecimalBytes(bytes));
    }

    /**
     * Writes a key whose value is a DUMP payload from {@link DumpPayloadWriter}.
     *
     * @param deadline the expiry time in epoch milliseconds; 0 for none
     * @param fieldMapper transforms each field of a hash that has field TTLs
     */
    public void writeKey(
            long keyDatabase,
            byte[] name,
            long deadline,
            InputStream payload,
            long length,
            UnaryOperator<RdbValueElement> fieldMapper) {
        try {
            int type = payload.read();
            boolean hasFieldDeadlines = type == RdbTypes.VALKEY_HASH;
            if (hasFieldDeadlines || type == RdbTypes.STREAM_2) {
                // A stream is re-encoded, because its payload uses Redis' encoding, which crashes Valkey 9 for some
                // field sizes.
                InputStream fullPayload =
                        new SequenceInputStream(new ByteArrayInputStream(new byte[] {(byte) type}), payload);
                writeKey(
                        keyDatabase,
                        name,
                        deadline,
                        hasFieldDeadlines,
                        items -> RdbDumpPayload.readValue(
                                fullPayload,
                                length,
                                Integer.MAX_VALUE,
                                item -> items.accept(hasFieldDeadlines ? fieldMapper.apply(item) : item)));
                return;
            }
            writeKeyHeader(keyDatabase, name, deadline, type);
            for (long remaining = length - 1 - RdbDumpPayload.FOOTER_BYTES; remaining > 0; ) {
                int read = payload.readNBytes(copyBuffer, 0, (int) Math.min(copyBuffer.length, remaining));
                if (read == 0) {
                    throw RdbException.damaged("the payload ends too early");
                }
                append(copyBuffer, 0, read);
                remaining -= read;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Writes a key, unless its value has no items.
     *
     * @param itemSource emits the value's items to the consumer that it is given
     */
    public void writeKey(
            long keyDatabase,
            byte[] name,
            long deadline,
            boolean hasFieldDeadlines,
            Consumer<Consumer<RdbValueElement>> itemSource) {
        DumpPayloadWriter valueWriter = new DumpPayloadWriter(hasFieldDeadlines, /* prefersValkey= */ true);
        // The file position that corresponds to offset 0 of the payload. In the file, the key name lies between the
        // type byte and the rest of the payload.
        long[] payloadPosition = {-1};
        Runnable drain = () -> {
            byte[] bytes = valueWriter.output().drain();
            // The first drained byte is the value's type, which belongs in the key header.
            int from = payloadPosition[0] < 0 && bytes.length > 0 ? 1 : 0;
            if (from == 1) {
                writeKeyHeader(keyDatabase, name, deadline, bytes[0]);
                payloadPosition[0] = size() - 1;
            }
            append(bytes, from, bytes.length - from);
        };
        itemSource.accept(item -> {
            valueWriter.add(item);
            if (valueWriter.size() >= BUFFER_BYTES) {
                drain.run();
            }
        });
        valueWriter.endValue();
        needsValkey |= valueWriter.hasValkeyOnlyStream();
        drain.run();
        flush();
        // Item counts precede their items but are known only at the end, so patch them into the file.
        for (RdbOutput.Counter counter : valueWriter.output().counters()) {
            write(ByteBuffer.allocate(Integer.BYTES).putInt(0, counter.value), payloadPosition[0] + counter.position);
        }
    }

    private void writeKeyHeader(long keyDatabase, byte[] name, long deadline, int type) {
        if (keyDatabase != database) {
            out.write(RdbFileReader.OPCODE_SELECTDB);
            out.writeNumber(keyDatabase);
            database = keyDatabase;
        }
        if (deadline != 0) {
            out.write(RdbFileReader.OPCODE_EXPIRETIME_MS);
            out.writeLittleEndian(deadline, 8);
        }
        needsValkey |= type == RdbTypes.VALKEY_HASH;
        out.write(type);
        out.writeString(name);
    }

    private void append(byte[] bytes, int from, int length) {
        out.write(bytes, from, length);
        if (out.size() >= BUFFER_BYTES) {
            flush();
        }
    }

    private void flush() {
        byte[] bytes = out.drain();
        write(ByteBuffer.wrap(bytes), flushedBytes);
        flushedBytes += bytes.length;
    }

    private void write(ByteBuffer bytes, long position) {
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes, position + bytes.position());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public long size() {
        return flushedBytes + out.size();
    }

    /** Whether Redis cannot load the file. */
    public boolean needsValkey() {
        return needsValkey;
    }

    public Mark mark() {
        return new Mark(size(), database, needsValkey);
    }

    /** Removes what was added after a mark. */
    public void rollBack(Mark mark) {
        flush();
        flushedBytes = mark.position;
        database = mark.database;
        needsValkey = mark.needsValkey;
    }

    /**
     * Completes the file and fsyncs it. The checksum needs a second pass, because item counts are patched in after
     * their items are written.
     */
    public void finish() throws IOException {
        out.write(RdbFileReader.OPCODE_EOF);
        flush();
        file.truncate(flushedBytes);
        if (needsValkey) {
            write(ByteBuffer.wrap(VALKEY_HEADER.getBytes(StandardCharsets.US_ASCII)), 0);
        }
        long checksum = 0;
        file.position(0);
        for (ByteBuffer bytes = ByteBuffer.wrap(copyBuffer); file.read(bytes.clear()) > 0; ) {
            checksum = Crc64.update(checksum, bytes.flip());
        }
        out.writeLittleEndian(checksum, 8);
        flush();
        file.force(true);
    }
}
