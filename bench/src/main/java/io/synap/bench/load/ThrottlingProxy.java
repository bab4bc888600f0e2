package io.synap.bench.load;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/** A TCP proxy to a local port that throttles the data from that port. Thread-safe. */
public final class ThrottlingProxy implements AutoCloseable {
    private static final int CHUNK_BYTES = 16 << 10;

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final int targetPort;
    private final long bytesPerSecond;
    private final LongAdder received = new LongAdder();

    public ThrottlingProxy(int targetPort, long bytesPerSecond) throws IOException {
        this.targetPort = targetPort;
        this.bytesPerSecond = bytesPerSecond;
        Thread.startVirtualThread(this::accept);
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** The bytes that came from the target. */
    public long received() {
        return received.sum();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                Thread.startVirtualThread(() -> forward(client, server, /* throttled= */ false));
                Thread.startVirtualThread(() -> forward(server, client, /* throttled= */ true));
            }
        } catch (IOException e) {
            // The listener was closed, or the target is unreachable. In the second case the benchmark fails because it
            // receives no data.
        }
    }

    private void forward(Socket from, Socket to, boolean throttled) {
        byte[] chunk = new byte[CHUNK_BYTES];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(chunk); read >= 0; read = in.read(chunk)) {
                out.write(chunk, 0, read);
                if (throttled) {
                    received.add(read);
                    LockSupport.parkNanos(read * 1_000_000_000L / bytesPerSecond);
                }
            }
        } catch (IOException e) {
            // Both sides are closed, as after the end of the input.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
