package io.synap.replication.files;

import io.synap.protocol.memory.RawMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A file of the operating system. Thread-safe as far as ranges do not overlap. */
final class DiskFileHandle implements FileHandle {
    /** The maximum size of one system call; a buffer cannot have more than 2 GiB anyway. */
    private static final long CALL_BYTES_MAX = 1 << 30;

    private final Path path;
    private final FileChannel channel;

    DiskFileHandle(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public void write(long position, long address, long length) throws IOException {
        for (long done = 0; done < length; ) {
            long chunkBytes = Math.min(length - done, CALL_BYTES_MAX);
            done += channel.write(buffer(address + done, chunkBytes), position + done);
        }
    }

    @Override
    public long read(long position, long address, long length) throws IOException {
        long done = 0;
        while (done < length) {
            long chunkBytes = Math.min(length - done, CALL_BYTES_MAX);
            int count = channel.read(buffer(address + done, chunkBytes), position + done);
            if (count < 0) {
                break;
            }
            done += count;
        }
        return done;
    }

    @Override
    public void setSize(long size) throws IOException {
        long currentSize = channel.size();
        if (size < currentSize) {
            channel.truncate(size);
        } else if (size > currentSize) {
            // Writes only the last byte; the rest is a hole, which reads as zeros.
            channel.write(ByteBuffer.wrap(new byte[1]), size - 1);
        }
    }

    @Override
    public void allocate(long size) throws IOException {
        int error = FileSyscalls.allocate(path, size);
        if (FileErrors.isFull(error)) {
            throw new IOException("%s: %s".formatted(path, FileErrors.message(error)));
        }
        setSize(size);
    }

    @Override
    public void sync() throws IOException {
        // Skip metadata such as timestamps (fdatasync). The size and the blocks are synced in any case.
        channel.force(false);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static ByteBuffer buffer(long address, long length) {
        return RawMemory.segment(address, length).asByteBuffer();
    }
}
