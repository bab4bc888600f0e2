package io.synap.bench.websocket;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A closed-loop load of JSON {@code kv.get} requests, with one request in flight per WebSocket. Immutable. */
public record WebSocketRequestLoad(int port, int connections, String key, String value) {
    public OperationCost run(Duration duration, ServerCpuClock cpu) throws IOException, InterruptedException {
        String request = "{\"command\":\"kv.get\",\"request_id\":\"1\",\"payload\":{\"key\":\"" + key + "\"}}";
        byte[] encoded = BenchRespClient.ascii(request);
        byte[] expected = BenchRespClient.ascii(value);
        AtomicLong replies = new AtomicLong();
        BenchWebSocket.Listener onReply = (socket, bytes, from, length) -> {
            if (JsonByteScanner.find(expected, bytes, from, from + length) < 0) {
                throw new MeasurementException("unexpected answer: " + JsonByteScanner.excerpt(bytes, from, length));
            }
            replies.setRelease(replies.getPlain() + 1);
            socket.send(encoded, encoded.length);
        };
        try (WebSocketEventLoop loop = new WebSocketEventLoop(port, Duration.ZERO)) {
            CpuStopwatch watch = new CpuStopwatch(cpu);
            for (int i = 0; i < connections; i++) {
                var _ = loop.open("/ws", request, onReply);
            }
            loop.runFor(duration);
            if (replies.getAcquire() == 0) {
                throw new MeasurementException("no request was answered");
            }
            return watch.costPerOperation(replies.getAcquire());
        }
    }
}
