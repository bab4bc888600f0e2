package io.synap.middleware;

import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import java.io.IOException;

/**
 * Wraps a servlet's request body and captures the bytes that the application reads. It never reads ahead. Used by one
 * thread at a time.
 */
final class CapturingServletInput extends ServletInputStream {
    private final ServletInputStream delegate;
    private final HttpBodyCapture body;
    private final Runnable onClientDisconnect;
    private final byte[] singleByte = new byte[1];
    private volatile boolean ended;

    CapturingServletInput(ServletInputStream delegate, HttpBodyCapture body, Runnable onClientDisconnect) {
        this.delegate = delegate;
        this.body = body;
        this.onClientDisconnect = onClientDisconnect;
    }

    boolean hasEnded() {
        return ended;
    }

    @Override
    public int read() throws IOException {
        return read(singleByte, 0, 1) < 1 ? -1 : singleByte[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
            int count = delegate.read(bytes, offset, length);
            body.add(bytes, offset, Math.max(0, count));
            ended = count < 0 || delegate.isFinished();
            return count;
        } catch (IOException e) {
            onClientDisconnect.run();
            throw e;
        }
    }

    @Override
    public int available() throws IOException {
        return delegate.available();
    }

    @Override
    public boolean isFinished() {
        return delegate.isFinished();
    }

    @Override
    public boolean isReady() {
        return delegate.isReady();
    }

    @Override
    public void setReadListener(ReadListener listener) {
        delegate.setReadListener(listener);
    }

    @Override
    public void close() throws IOException {
        delegate.close();
    }
}
