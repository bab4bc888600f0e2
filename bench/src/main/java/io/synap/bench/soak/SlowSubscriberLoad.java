package io.synap.bench.soak;

import io.synap.bench.load.LoopbackSockets;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.pubsub.SubscribeOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Tests backpressure by publishing large messages to a slow subscriber, and to RESP, SSE and WebSocket subscribers that
 * never read. Confined to its runner's thread.
 */
final class SlowSubscriberLoad implements SoakLoad, AutoCloseable {
    static final int STEPS_PER_SECOND = 8;

    private static final String CHANNEL = "flood";
    private static final String MESSAGE = "x".repeat(32 << 10);
    private static final Duration READ_PAUSE = Duration.ofSeconds(1);
    private static final int SLOW_BUFFER = 8;
    private static final int SOCKET_BUFFER_BYTES = 4096;

    /** Each socket stalls for at least 30 seconds, which fills the buffers of the kernel and then those of the server. */
    private static final int STEPS_FOR_SOCKET = 10 * STEPS_PER_SECOND;

    private static final int SOCKETS = 3;

    private final SoakContext run;
    private final SynapClient publisher;
    private final SynapClient slowClient;
    private final ArrayDeque<Socket> stalled = new ArrayDeque<>();
    private long steps;

    SlowSubscriberLoad(SoakContext run) {
        this.run = run;
        publisher = run.connect(0);
        slowClient = run.connect(1);
        SubscribeOptions dropping = SubscribeOptions.usual()
                .policy(SubscribeOptions.Policy.DROP_OLDEST)
                .buffer(SLOW_BUFFER);
        var _ = Live.forEach(
                slowClient.pubsub().subscribe(List.of(CHANNEL), dropping),
                _ -> LockSupport.parkNanos(READ_PAUSE.toNanos()));
    }

    @Override
    public void step() throws IOException {
        long step = steps++;
        if (step % STEPS_FOR_SOCKET == 0) {
            openStalledSubscriber(step / STEPS_FOR_SOCKET);
        }
        publisher.pubsub().blocking().publish(CHANNEL, MESSAGE);
    }

    private void openStalledSubscriber(long socketIndex) throws IOException {
        if (stalled.size() == SOCKETS) {
            stalled.removeFirst().close();
        }
        // The protocols rotate: 0 is RESP, 1 is SSE, and 2 is WebSocket.
        int kind = (int) (socketIndex % SOCKETS);
        int port = kind == 0
                ? run.node(socketIndex / SOCKETS).port()
                : run.node(socketIndex / SOCKETS).httpPort();
        String rest = "?channels=" + CHANNEL + " HTTP/1.1\r\nHost: 127.0.0.1:" + port + "\r\n";
        String request = switch (kind) {
            case 0 -> "SUBSCRIBE " + CHANNEL + "\r\n";
            case 1 -> "GET /api/v1/pubsub/live" + rest + "\r\n";
            default ->
                "GET /ws/pubsub" + rest + "Upgrade: websocket\r\nConnection: Upgrade\r\n"
                        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: c3luYXAgYmVuY2gga2V5IQ==\r\n\r\n";
        };
        Socket socket = new Socket();
        stalled.addLast(socket);
        socket.setReceiveBufferSize(SOCKET_BUFFER_BYTES);
        socket.setSoTimeout((int) SoakContext.DEADLINE.toMillis());
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        String expected = List.of("*3\r\n", "HTTP/1.1 200", "HTTP/1.1 101").get(kind);
        String response = LoopbackSockets.exchange(socket, request, expected.length());
        if (!response.equals(expected)) {
            throw new IOException("a subscription was answered with '" + response + "'");
        }
    }

    @Override
    public void close() throws IOException {
        publisher.close();
        slowClient.close();
        for (Socket socket : stalled) {
            socket.close();
        }
    }
}
