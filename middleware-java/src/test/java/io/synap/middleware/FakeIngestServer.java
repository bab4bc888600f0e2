package io.synap.middleware;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ConditionFactory;

/** A fake server that records the batches that leave the process, and can give any response. Thread-safe. */
final class FakeIngestServer implements AutoCloseable {
    static final ObjectMapper JSON = new ObjectMapper();
    static final ConditionFactory SOON =
            await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2));

    private static final int PORT_MIN = 13_000;
    private static final int PORT_MAX = 13_099;

    /** Status and body for the next batches, which are not kept. With the status 0 a batch gets no answer. */
    final Queue<String> answers = new ConcurrentLinkedQueue<>();

    final List<JsonNode> records = new CopyOnWriteArrayList<>();
    private final HttpServer server;

    FakeIngestServer(int port) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/api/v1/projects/shop/requests", this::handle);
        server.start();
    }

    /** Its port can be bound again after a close, because no bind to port 0 gets it. */
    static FakeIngestServer belowEphemeralPorts() throws IOException {
        for (int port = PORT_MIN; ; port++) {
            try {
                return new FakeIngestServer(port);
            } catch (BindException e) {
                if (port == PORT_MAX) {
                    throw e;
                }
            }
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    RequestMonitor.Builder monitor() {
        return RequestMonitor.builder("http://127.0.0.1:" + port(), "shop");
    }

    /** Waits for the next record. */
    JsonNode take() {
        SOON.until(() -> !records.isEmpty());
        return records.removeFirst();
    }

    private void handle(HttpExchange exchange) throws IOException {
        List<JsonNode> batch = JSON.readerFor(JsonNode.class)
                .<JsonNode>readValues(exchange.getRequestBody().readAllBytes())
                .readAll();
        String answer = answers.poll();
        if (answer == null) {
            records.addAll(batch);
            answer = "200 {\"accepted\":" + batch.size() + "}";
        }
        String[] parts = answer.split(" ", 2);
        if (!parts[0].equals("0")) {
            exchange.getResponseHeaders().add("Connection", "close");
            exchange.sendResponseHeaders(Integer.parseInt(parts[0]), parts[1].length());
            exchange.getResponseBody().write(parts[1].getBytes(StandardCharsets.UTF_8));
            exchange.close();
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
