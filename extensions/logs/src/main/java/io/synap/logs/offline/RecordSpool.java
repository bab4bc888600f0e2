package io.synap.logs.offline;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.logs.store.LogRecord;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.List;

/** Keeps batches of records in an unlinked temporary file, in the server's stored form. Confined to one thread. */
final class RecordSpool implements Closeable {
    private final FileChannel file =
            FileChannel.open(Files.createTempFile("synap-logs", null), READ, WRITE, DELETE_ON_CLOSE);
    private final DataOutputStream out = new DataOutputStream(Channels.newOutputStream(file));
    private final DataInputStream in = new DataInputStream(Channels.newInputStream(file));

    RecordSpool() throws IOException {}

    void append(List<LogRecord> records) {
        if (records.isEmpty()) {
            return;
        }
        byte[] batch = LogRecord.encodeColumns(records);
        try {
            out.writeInt(batch.length);
            out.write(batch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes {@link #next} start at the first batch. Nothing may be appended afterwards. */
    void rewind() throws IOException {
        file.position(0);
    }

    List<LogRecord> next() throws IOException {
        return LogRecord.decode(in.readNBytes(in.readInt()));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
