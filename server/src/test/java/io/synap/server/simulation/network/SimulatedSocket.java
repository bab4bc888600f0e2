package io.synap.server.simulation.network;

import io.synap.server.simulation.runtime.Simulator;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** A blocking TCP socket for simulated threads. One may read while another writes, and any may close it. */
public final class SimulatedSocket implements Closeable {
    private final Simulator simulator;
    private final TcpEndpoint endpoint;
    private final List<Thread> waiters = new ArrayList<>();
    private final InputStream input = new Input();
    private final OutputStream output = new Output();
    private Duration readTimeout = Duration.ZERO;

    SimulatedSocket(Simulator simulator, TcpEndpoint endpoint) {
        this.simulator = simulator;
        this.endpoint = endpoint;
        endpoint.onReady(() -> waiters.forEach(LockSupport::unpark));
    }

    void awaitConnected(Duration timeout) throws IOException {
        long startNanos = simulator.now();
        try {
            while (!endpoint.finishConnect()) {
                awaitReady(startNanos, timeout, "Connect");
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    public InputStream input() {
        return input;
    }

    /** The stream is not buffered. A write blocks while the window is full. */
    public OutputStream output() {
        return output;
    }

    /** A longer read throws {@link SocketTimeoutException}, and the socket stays usable. Zero means no limit. */
    public void setReadTimeout(Duration timeout) {
        readTimeout = timeout;
    }

    /** Sends a TCP keep-alive probe. If the peer has lost the connection, a reset follows. */
    public void sendKeepAlive() {
        endpoint.sendKeepAlive();
    }

    public void shutdownOutput() {
        endpoint.shutdownOutput();
    }

    /** Blocked reads and writes throw an exception. */
    @Override
    public void close() {
        endpoint.close();
    }

    private void awaitReady(long startNanos, Duration timeout, String operation) throws InterruptedIOException {
        Thread thread = Thread.currentThread();
        if (thread.isInterrupted()) {
            throw new InterruptedIOException(operation + " was interrupted");
        }
        long remainingNanos = timeout.toNanos() - (simulator.now() - startNanos);
        if (!timeout.isZero() && remainingNanos <= 0) {
            throw new SocketTimeoutException(operation + " timed out");
        }
        waiters.add(thread);
        if (timeout.isZero()) {
            LockSupport.park(this);
        } else {
            LockSupport.parkNanos(this, remainingNanos);
        }
        waiters.remove(thread);
    }

    private final class Input extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] single = new byte[1];
            return read(single, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(single[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            long startNanos = simulator.now();
            while (endpoint.readableBytes() == 0 && !endpoint.isInputEnded()) {
                awaitReady(startNanos, readTimeout, "Read");
            }
            return endpoint.read(ByteBuffer.wrap(bytes, offset, length));
        }

        @Override
        public int available() {
            return endpoint.readableBytes();
        }

        @Override
        public void close() {
            endpoint.close();
        }
    }

    private final class Output extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int position = offset;
            while (position < offset + length) {
                int count = Math.min(offset + length - position, endpoint.writableBytes());
                if (count == 0) {
                    awaitReady(0, Duration.ZERO, "Write");
                } else {
                    endpoint.write(Arrays.copyOfRange(bytes, position, position + count));
                    position += count;
                }
            }
        }

        @Override
        public void close() {
            endpoint.close();
        }
    }
}
