package io.synap.middleware;

import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import java.io.IOException;

/** The body of a servlet's request. It reads only what the application reads. Used by one thread at a time. */
final class CapturingServletInput extends ServletInputStream {
    private final ServletInputStream real;
    private final HttpBodyCapture body;
    private final Runnable clientLeft;
    private final byte[] one = new byte[1];
    private volatile boolean ended;

    CapturingServletInput(ServletInputStream real, HttpBodyCapture body, Runnable clientLeft) {
        this.real = real;
        this.body = body;
        this.clientLeft = clientLeft;
    }

    boolean hasEnded() {
        return ended;
    }

    @Override
    public int read() throws IOException {
        return read(one, 0, 1) < 1 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
            int count = real.read(bytes, offset, length);
            body.add(bytes, offset, Math.max(0, count));
            ended = count < 0 || real.isFinished();
            return count;
        } catch (IOException e) {
            clientLeft.run();
            throw e;
        }
    }

    @Override
    public int available() throws IOException {
        return real.available();
    }

    @Override
    public boolean isFinished() {
        return real.isFinished();
    }

    @Override
    public boolean isReady() {
        return real.isReady();
    }

    @Override
    public void setReadListener(ReadListener listener) {
        real.setReadListener(listener);
    }

    @Override
    public void close() throws IOException {
        real.close();
    }
}
