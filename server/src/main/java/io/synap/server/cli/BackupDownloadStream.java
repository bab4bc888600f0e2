package io.synap.server.cli;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** The body of a backup's download, with a timeout for each read, which the JDK's HTTP client lacks. Confined to one thread. */
final class BackupDownloadStream extends InputStream {
    private final InputStream body;
    private final Duration timeout;

    BackupDownloadStream(InputStream body, Duration timeout) {
        this.body = body;
        this.timeout = timeout;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        // Closing the body ends a blocked read.
        Future<Boolean> watchdog =
                ForkJoinPool.commonPool().schedule(this::closeBody, timeout.toMillis(), TimeUnit.MILLISECONDS);
        try {
            return body.read(target, offset, length);
        } catch (IOException e) {
            throw new IOException("the download has stalled or was cut off; repeat the backup", e);
        } finally {
            watchdog.cancel(false);
        }
    }

    private boolean closeBody() throws IOException {
        body.close();
        return true;
    }
}
