package io.synap.logs.ingest.upload;

import io.synap.extension.http.DecompressingInputStream;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Counts the bytes of a stream, and throws BODY_TOO_LARGE at a limit. One thread reads; any thread may ask for the count. */
final class LimitedInputStream extends InputStream {
    /**
     * The maximum compression ratio. Logs reach about 10; a file of only newlines reaches 1000 and would tie up the
     * worker.
     */
    private static final int EXPANSION_MAX = 250;

    /** Up to this decompressed size, any compression ratio is allowed. */
    private static final long ANY_EXPANSION_BYTES = 64 << 20;

    private final InputStream in;
    /** The compressed stream that {@link #in} reads; null without compression. */
    private final @Nullable LimitedInputStream compressed;

    private final long bytesMax;
    private final AtomicLong bytes = new AtomicLong();

    /** Wraps a stream. Closing the wrapper leaves that stream open. */
    LimitedInputStream(InputStream in, long bytesMax) {
        this(in, null, bytesMax);
    }

    private LimitedInputStream(InputStream in, @Nullable LimitedInputStream compressed, long bytesMax) {
        this.in = in;
        this.compressed = compressed;
        this.bytesMax = bytesMax;
    }

    /** Decompresses a stream, and also limits how far it expands. */
    static LimitedInputStream gunzip(InputStream in, long bytesMax) throws IOException {
        LimitedInputStream compressed = new LimitedInputStream(in, bytesMax);
        return new LimitedInputStream(DecompressingInputStream.gzip(compressed), compressed, bytesMax);
    }

    static SynapException tooLarge() {
        return new SynapException(
                ErrorCode.BODY_TOO_LARGE,
                "the file is larger than logs.upload_bytes_max allows, as it is sent or when it is decompressed");
    }

    long bytes() {
        return bytes.get();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        if (bytes.addAndGet(Math.max(count, 0)) > bytesMax) {
            throw tooLarge();
        }
        if (compressed != null && bytes() > Math.max(ANY_EXPANSION_BYTES, compressed.bytes() * EXPANSION_MAX)) {
            throw new SynapException(
                    ErrorCode.BODY_TOO_LARGE,
                    "the file expands to more than " + EXPANSION_MAX
                            + " times its size; upload it without compression");
        }
        return count;
    }

    @Override
    public void close() throws IOException {
        if (compressed != null) {
            in.close();
        }
    }
}
