package io.synap.server.extension.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A server with accounts, and a service on loopback that is its only allowed target. Thread-safe. */
final class RequestReplayFixture implements AutoCloseable {
    private static final String KEY = "the-key-of-the-administrator";
    static final String[] ADMIN = {"Authorization", "Bearer " + KEY};

    final SteppedClock clock = new SteppedClock();
    final Queue<Call> calls = new ConcurrentLinkedQueue<>();
    final LogServerFixture server;
    final String target;
    final Path keyFile;
    volatile Script script = (_, exchange) -> answer(exchange, 200, "{}");

    private final MockHttpServer service;

    /** @param headers with names in lower case */
    record Call(String method, String uri, Map<String, String> headers, String body) {}

    interface Script {
        void run(Call call, HttpExchange exchange) throws IOException;
    }

    RequestReplayFixture(Path folder, String... sets) throws IOException {
        service = new MockHttpServer(exchange -> {
            try (exchange) {
                Map<String, String> headers = new HashMap<>();
                exchange.getRequestHeaders()
                        .forEach((name, all) -> headers.put(name.toLowerCase(Locale.ROOT), String.join(",", all)));
                String body = MockHttpServer.readBody(exchange);
                Call call = new Call(
                        exchange.getRequestMethod(), exchange.getRequestURI().toString(), headers, body);
                calls.add(call);
                script.run(call, exchange);
            }
        });
        String host = "127.0.0.1:" + service.port();
        target = "http://" + host;
        List<String> all = new ArrayList<>(List.of(sets));
        keyFile = Files.writeString(folder.resolve("key"), KEY);
        all.add("auth.admin_key_file=" + keyFile);
        all.add("replay.allowed_hosts=['" + host + "']");
        all.add("replay.timeout_millis=60000");
        server = LogServerFixture.start(clock, all.toArray(String[]::new));
    }

    static void answer(HttpExchange exchange, int status, String json) throws IOException {
        byte[] body = json.getBytes(UTF_8);
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    /** Sends JSON that has apostrophes for quotes, as the administrator. */
    LogServerFixture.Answer send(String method, String path, String json) {
        return server.send(method, "/api/v1" + path, json.replace('\'', '"'), ADMIN);
    }

    JsonNode get(String path) {
        return server.get("/api/v1" + path, ADMIN).ok();
    }

    /** A project whose default target is the service. */
    String newProject() {
        String project = server.newProject();
        send("PUT", "/projects/" + project + "/replay", "{'target':'" + target + "'}")
                .ok();
        return project;
    }

    @Override
    public void close() {
        server.close();
        service.close();
    }
}
