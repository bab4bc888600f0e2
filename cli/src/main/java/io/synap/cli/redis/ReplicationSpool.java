package io.synap.cli.redis;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/** A ring buffer in a temporary file, for one writer and one reader. Thread-safe; the threads must not be interrupted. */
final class ReplicationSpool extends InputStream {

    private final FileChannel file;
    private final long capacity;
    private long head;
    private long size;
    private boolean isFinished;

    ReplicationSpool(Path folder, long capacity) {
        this.file = temporaryFile(folder);
        this.capacity = capacity;
    }

    /** A file that is deleted when it is closed, or when the process ends. */
    static FileChannel temporaryFile(Path folder) {
        try {
            return FileChannel.open(
                    Files.createTempFile(folder, "synap-", ".tmp"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Appends as many of the remaining bytes as fit. If none fit, it waits for space, at most for the given time. */
    synchronized void offer(ByteBuffer bytes, Duration wait) throws IOException {
        if (size == capacity) {
            await(wait.toMillis());
        }
        long tail = (head + size) % capacity;
        int length = (int) Math.min(bytes.remaining(), Math.min(capacity - size, capacity - tail));
        int written = file.write(bytes.slice(bytes.position(), length), tail);
        bytes.position(bytes.position() + written);
        size += written;
        notifyAll();
    }

    /** The reader gets the end of the stream after the bytes that were appended. */
    synchronized void finish() {
        isFinished = true;
        notifyAll();
    }

    @Override
    public synchronized int available() {
        return (int) Math.min(size, Integer.MAX_VALUE);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public synchronized int read(byte[] target, int offset, int length) throws IOException {
        while (size == 0 && !isFinished) {
            await(0);
        }
        if (size == 0) {
            return -1;
        }
        int readLength = (int) Math.min(length, Math.min(size, capacity - head));
        int read = file.read(ByteBuffer.wrap(target, offset, readLength), head);
        size -= read;
        // Rewinds when empty, so that the file only grows while the reader lags.
        head = size == 0 ? 0 : (head + read) % capacity;
        notifyAll();
        return read;
    }

    @SuppressWarnings("WaitNotInLoop") // The callers check their conditions again.
    private void await(long millis) throws InterruptedIOException {
        try {
            wait(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    @Override
    public synchronized void close() {
        finish();
        try {
            file.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
