package io.synap.logs.ingest.upload;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/** An unlinked temporary file, so that a crash leaves nothing behind. Thread-safe once it is filled. */
final class UploadSpoolFile implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 << 10;

    private final RandomAccessFile file;

    /** @throws SynapException DISK_FULL, as {@link #fill} does */
    UploadSpoolFile() {
        try {
            Path path = Files.createTempFile("synap-upload", null);
            try {
                file = new RandomAccessFile(path.toFile(), "rw");
            } finally {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    /** @throws IOException if the stream cannot be read */
    void fill(InputStream in) throws IOException {
        byte[] chunk = new byte[CHUNK_BYTES];
        for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
            try {
                file.write(chunk, 0, count);
            } catch (IOException e) {
                throw unwritable(e);
            }
        }
    }

    private static SynapException unwritable(IOException cause) {
        LoggerFactory.getLogger(UploadSpoolFile.class)
                .warn("an upload cannot be written to java.io.tmpdir: {}", cause.toString());
        return new SynapException(ErrorCode.DISK_FULL, "the server cannot keep the file in its temporary folder");
    }

    long bytes() throws IOException {
        return file.length();
    }

    /** Each stream has its own position. */
    InputStream open() {
        return new InputStream() {
            private long position;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = file.getChannel().read(ByteBuffer.wrap(target, offset, length), position);
                position += Math.max(count, 0);
                return count;
            }
        };
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
