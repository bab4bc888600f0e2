package io.synap.logs.offline;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.logs.store.LogRecord;
import io.synap.protocol.text.FilePaths;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.List;

/** Keeps batches of records in an unlinked temporary file, in the server's stored form. Confined to one thread. */
final class RecordSpool implements Closeable {
    private static final int HEADER_BYTES = 2 * Integer.BYTES + Long.BYTES;

    /**
     * @param input the index of the file
     * @param end the position of the next batch
     */
    record Batch(int input, long firstLine, List<LogRecord> records, long end) {
        /** The line at which the record with this index starts, from 1. */
        long lineOf(int index) {
            return firstLine + countLines(records.subList(0, index));
        }
    }

    private final FileChannel file;
    private long end;
    private int lastInput = -1;
    private long nextLine;

    RecordSpool() {
        try {
            file = FileChannel.open(Files.createTempFile("synap-logs", null), READ, WRITE, DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    private static long countLines(List<LogRecord> records) {
        return records.stream().mapToLong(record -> record.entry().lines()).sum();
    }

    /** Appends the next records of a file. Files must not interleave. */
    void append(int input, List<LogRecord> records) {
        long firstLine = input == lastInput ? nextLine : 1;
        lastInput = input;
        nextLine = firstLine + countLines(records);
        byte[] data = LogRecord.encodeColumns(records);
        ByteBuffer batch = ByteBuffer.allocate(HEADER_BYTES + data.length);
        batch.putInt(input).putLong(firstLine).putInt(data.length).put(data).flip();
        try {
            while (batch.hasRemaining()) {
                end += file.write(batch, end);
            }
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    private static UncheckedIOException unwritable(IOException cause) {
        return new UncheckedIOException(new IOException(
                "cannot write a temporary file in " + System.getProperty("java.io.tmpdir") + ": "
                        + FilePaths.reason(cause) + "; SYNAP_JAVA_OPTS=-Djava.io.tmpdir=FOLDER chooses another folder",
                cause));
    }

    long end() {
        return end;
    }

    /** Reads the batch at a position. The first is at 0. */
    Batch read(long position) throws IOException {
        DataInputStream in = new DataInputStream(Channels.newInputStream(file.position(position)));
        int input = in.readInt();
        long firstLine = in.readLong();
        List<LogRecord> records = LogRecord.decode(in.readNBytes(in.readInt()));
        return new Batch(input, firstLine, records, file.position());
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
