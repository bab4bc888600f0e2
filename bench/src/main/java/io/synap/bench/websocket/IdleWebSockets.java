package io.synap.bench.websocket;

import java.io.IOException;
import java.time.Duration;

/** Open WebSockets that only answer pings. Confined to the measuring thread. */
public final class IdleWebSockets implements AutoCloseable {
    private final WebSocketEventLoop loop;

    public IdleWebSockets(int port) throws IOException {
        loop = new WebSocketEventLoop(port);
    }

    /** Opens this many more WebSockets. */
    public void connect(int count, String path) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            var _ = loop.open(path, "", (_, _, _, _) -> {});
            loop.pass(Duration.ZERO);
        }
    }

    /** Waits this long; fails if a WebSocket is closed meanwhile. */
    public void pass(Duration time) throws IOException, InterruptedException {
        loop.pass(time);
    }

    /** The number of answered pings. */
    public long pings() {
        return loop.pings();
    }

    @Override
    public void close() throws IOException {
        loop.close();
    }
}
