package io.synap.server.core.logging;

import io.synap.server.Eventually;
import io.synap.server.testkit.MockHttpServer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A log collector on a port of this machine. It stores what it accepts. Thread-safe. */
public final class FakeLogCollector implements AutoCloseable {
    private record Batch(String path, String authorization, String body) {}

    private final List<Batch> accepted = Collections.synchronizedList(new ArrayList<>());
    private final MockHttpServer server;
    private volatile int status = 200;
    private final AtomicInteger refused = new AtomicInteger();

    public FakeLogCollector() {
        server = new MockHttpServer(exchange -> {
            // One character for each byte, because the body may be binary.
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.ISO_8859_1);
            int answer = status;
            if (answer == 200) {
                String authorization = exchange.getRequestHeaders().getFirst("authorization");
                accepted.add(new Batch(exchange.getRequestURI().getPath(), String.valueOf(authorization), body));
            } else {
                refused.incrementAndGet();
            }
            MockHttpServer.respond(exchange, answer, "");
        });
    }

    public String url() {
        return server.url();
    }

    void answer(int code) {
        status = code;
    }

    int refused() {
        return refused.get();
    }

    /** Everything that was accepted. */
    public String text() {
        synchronized (accepted) {
            return String.join("", accepted.stream().map(Batch::body).toList());
        }
    }

    List<String> authorizations() {
        synchronized (accepted) {
            return accepted.stream().map(Batch::authorization).distinct().toList();
        }
    }

    List<String> paths() {
        synchronized (accepted) {
            return accepted.stream().map(Batch::path).distinct().toList();
        }
    }

    void awaitText(String expected) {
        Eventually.until(() -> text().contains(expected));
    }

    @Override
    public void close() {
        server.close();
    }
}
