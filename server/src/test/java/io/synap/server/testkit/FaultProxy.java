package io.synap.server.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A network between clients and a server, on loopback, with the faults that a test asks for. Thread-safe. Faults hold
 * for the connections that there are and for those to come, until {@link #heal}.
 */
public final class FaultProxy implements AutoCloseable {
    /** Whose bytes. */
    public enum From {
        CLIENT,
        SERVER
    }

    private static final int PIECE_BYTES = 16 * 1024;

    private final ServerSocket listening;
    private final List<Thread> threads = new ArrayList<>();

    // Guarded by this.
    private final Set<Socket> sockets = new HashSet<>();
    private final Set<From> stalled = new HashSet<>();
    private int target;
    private int accepted;
    private boolean refusing;
    private long delayMillis;
    /** So many bytes the server may still send before the connection is cut; negative: as many as it likes. */
    private long untilCut = -1;

    private boolean corrupting;
    private boolean closed;

    public FaultProxy(int target) {
        this.target = target;
        try {
            listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    public int port() {
        return listening.getLocalPort();
    }

    public String endpoint() {
        return "127.0.0.1:" + port();
    }

    /** Where new connections lead. */
    public synchronized void target(int port) {
        target = port;
    }

    /** Connections that were let through. */
    public synchronized int accepted() {
        return accepted;
    }

    /** New connections are reset. */
    public synchronized void refuse() {
        refusing = true;
    }

    /** Nothing passes any more from that side, and nobody is told. */
    public synchronized void stall(From side) {
        stalled.add(side);
    }

    /** Each piece arrives so much later. */
    public synchronized void delay(long millis) {
        delayMillis = millis;
    }

    /** All connections are reset. */
    public synchronized void reset() throws IOException {
        for (Socket each : sockets) {
            try {
                each.setSoLinger(true, 0);
                each.close();
            } catch (SocketException e) {
                // By the thread that forwards its bytes.
            }
        }
        sockets.clear();
    }

    /** Connections are cut when the server has sent so many more bytes. */
    public synchronized void cutAfter(long bytes) {
        untilCut = bytes;
    }

    /** What the server sends is changed, one bit in each piece. */
    public synchronized void corrupt() {
        corrupting = true;
    }

    /** All is well again. */
    public synchronized void heal() {
        refusing = false;
        corrupting = false;
        delayMillis = 0;
        untilCut = -1;
        stalled.clear();
        notifyAll();
    }

    private void start(Runnable task) {
        synchronized (threads) {
            threads.add(Thread.startVirtualThread(task));
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listening.accept();
                if (isRefusing()) {
                    client.setSoLinger(true, 0);
                    client.close();
                } else {
                    connect(client);
                }
            }
        } catch (IOException e) {
            // The proxy is closed.
        }
    }

    private synchronized boolean isRefusing() {
        return refusing;
    }

    private synchronized void connect(Socket client) throws IOException {
        Socket server;
        try {
            server = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (IOException e) {
            client.close();
            return;
        }
        accepted++;
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        sockets.add(client);
        sockets.add(server);
        start(() -> pass(From.CLIENT, client, server));
        start(() -> pass(From.SERVER, server, client));
    }

    private void pass(From side, Socket from, Socket to) {
        byte[] piece = new byte[PIECE_BYTES];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            int read = in.read(piece);
            while (read >= 0) {
                int passed = faults(side, piece, read);
                out.write(piece, 0, passed);
                if (passed < read) {
                    return;
                }
                read = in.read(piece);
            }
        } catch (IOException e) {
            // One of the two has left, so the other is let go.
        }
    }

    /** How much of the piece may pass, when it may. */
    private int faults(From side, byte[] piece, int length) {
        long delay;
        synchronized (this) {
            while (stalled.contains(side) && !closed) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return 0;
                }
            }
            delay = delayMillis;
            if (side == From.SERVER && corrupting) {
                piece[length / 2] ^= 4;
            }
            if (side == From.SERVER && untilCut >= 0) {
                if (untilCut < length) {
                    int rest = (int) untilCut;
                    untilCut = -1;
                    return rest;
                }
                untilCut -= length;
            }
        }
        if (delay > 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delay));
        }
        return length;
    }

    @Override
    public void close() throws IOException {
        listening.close();
        synchronized (this) {
            closed = true;
            notifyAll();
            reset();
        }
        List<Thread> all;
        synchronized (threads) {
            all = List.copyOf(threads);
        }
        for (Thread each : all) {
            try {
                each.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
