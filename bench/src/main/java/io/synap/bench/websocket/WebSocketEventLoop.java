package io.synap.bench.websocket;

import io.synap.bench.load.LoadThreads;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * An event loop for many client WebSockets. Any thread may open one; one thread reads all of them and replies to
 * pings. A socket's listener is notified if its connection fails. The other methods are confined to the measuring
 * thread.
 */
public final class WebSocketEventLoop implements AutoCloseable {
    private static final int READ_BYTES = 1 << 17;

    /**
     * Connections rotate over this many loopback source addresses, because each has only about 28,000 ephemeral ports.
     */
    private static final int SOURCE_ADDRESSES = 8;
    /**
     * The pause between polls, so that one poll reads many frames; otherwise the server would wake this thread for each
     * frame. It is part of every measured latency.
     */
    private static final Duration PAUSE = Duration.ofNanos(500_000);

    /**
     * An opened socket for the reader thread to register.
     *
     * @param rest the data that arrived after the handshake response
     * @param first the first message to send; empty for none
     */
    private record PendingRegistration(BenchWebSocket link, String rest, String first) {}

    private final int port;
    private final long pauseNanos;
    private final Selector selector = Selector.open();
    private final List<BenchWebSocket> sockets = Collections.synchronizedList(new ArrayList<>());
    private final AtomicInteger opened = new AtomicInteger();
    private final LoadThreads reader = new LoadThreads(1);

    // Shared with the reading thread.
    private final Queue<PendingRegistration> pendingRegistrations = new ConcurrentLinkedQueue<>();
    private final AtomicLong pings = new AtomicLong();

    public WebSocketEventLoop(int port) throws IOException {
        this(port, PAUSE);
    }

    WebSocketEventLoop(int port, Duration pause) throws IOException {
        this.port = port;
        this.pauseNanos = pause.toNanos();
        var _ = reader.start(this::run);
    }

    /**
     * Opens one more WebSocket.
     *
     * @param first the text to send at once; empty for none
     */
    public BenchWebSocket open(String path, String first, BenchWebSocket.Listener listener) throws IOException {
        return open(port, path, first, listener);
    }

    /** Opens a WebSocket to another member of the server's cluster. */
    BenchWebSocket open(int memberPort, String path, String first, BenchWebSocket.Listener listener)
            throws IOException {
        int number = opened.getAndIncrement();
        byte[] source = {127, 0, 0, (byte) (2 + number % SOURCE_ADDRESSES)};
        WebSocketUpgradeResult upgradeResult =
                WebSocketUpgradeResult.open(memberPort, InetAddress.getByAddress(source), path);
        BenchWebSocket link = new BenchWebSocket(upgradeResult.channel(), listener, number, pings);
        sockets.add(link);
        pendingRegistrations.add(new PendingRegistration(link, upgradeResult.rest(), first));
        selector.wakeup();
        return link;
    }

    /** Waits this long, or throws the exception of the reading thread. */
    public void runFor(Duration time) throws IOException, InterruptedException {
        reader.runFor(time);
    }

    /** Opens this many more WebSockets, which only answer pings. */
    public void openIdle(int count, String path) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            var _ = open(path, "", (_, _, _, _) -> {});
            runFor(Duration.ZERO);
        }
    }

    /** Waits for a condition that the reading thread makes true; false after a timeout. */
    public boolean await(BooleanSupplier condition, Duration timeout) throws IOException, InterruptedException {
        return reader.await(condition, timeout);
    }

    /** The number of answered pings. */
    public long pings() {
        return pings.getAcquire();
    }

    private void run() throws IOException {
        byte[] in = new byte[READ_BYTES];
        try {
            while (selector.isOpen()) {
                selector.select(key -> onReady(key, in));
                registerPending();
                LockSupport.parkNanos(pauseNanos);
            }
        } catch (ClosedSelectorException e) {
            return;
        }
    }

    private void registerPending() throws IOException {
        for (PendingRegistration next = pendingRegistrations.poll(); next != null; next = pendingRegistrations.poll()) {
            next.link().register(selector);
            byte[] first = next.first().getBytes(StandardCharsets.UTF_8);
            if (first.length > 0) {
                next.link().send(first, first.length);
            }
            byte[] rest = next.rest().getBytes(StandardCharsets.ISO_8859_1);
            next.link().receive(rest, rest.length);
        }
    }

    private static void onReady(SelectionKey key, byte[] in) {
        BenchWebSocket link = (BenchWebSocket) key.attachment();
        try {
            if (key.isWritable()) {
                link.flush();
            }
            if (key.isReadable()) {
                link.read(in);
            }
        } catch (IOException e) {
            link.fail(new UncheckedIOException(e));
        } catch (UncheckedIOException | MeasurementException e) {
            link.fail(e);
        }
    }

    /** Closes without close frames, as many clients do. */
    @Override
    public void close() throws IOException {
        selector.close();
        reader.close();
        for (BenchWebSocket link : sockets) {
            link.close();
        }
    }
}
