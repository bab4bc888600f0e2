package io.synap.server.core.hook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.core.value.BoundedJsonParser;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The backend of an application. It answers 401 to a wrong signature. By default the cookie {@code session} is the name of the
 * user, and everything else is allowed. Thread-safe.
 */
final class FakeHookBackend implements AutoCloseable {
    static final String ADMIN_KEY = "the key of the administrator";
    private static final byte[] KEY = "the key that signs all the hooks".getBytes(UTF_8);

    /** @param body JSON with ' for " */
    record Reply(int status, String body) {}

    record Call(String id, JsonNode body) {}

    final List<Call> calls = new CopyOnWriteArrayList<>();
    final Set<Integer> clientPorts = ConcurrentHashMap.newKeySet();
    private final ConcurrentHashMap<String, Function<JsonNode, CompletableFuture<Reply>>> rules =
            new ConcurrentHashMap<>();
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final int port;

    FakeHookBackend() {
        port = vertx.createHttpServer()
                .requestHandler(request -> request.body().onSuccess(body -> answer(request, body.getBytes())))
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    /** The settings of a server that calls this backend. */
    String[] settings(Path folder, String... further) throws IOException {
        String secret = "whsec_" + Base64.getEncoder().encodeToString(KEY);
        List<String> all = new ArrayList<>(List.of(
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN_KEY),
                "auth.token_secret_file=" + Files.writeString(folder.resolve("tokens"), "secret".repeat(8)),
                "realtime.secret_file=" + Files.writeString(folder.resolve("hooks"), secret + "\n"),
                "realtime.hook_url=http://127.0.0.1:" + port + "/hooks",
                "realtime.timeout_millis=8000",
                "realtime.connect_hook=true",
                "realtime.disconnect_hook=true",
                "realtime.cookies=[session]",
                "realtime.headers=[x-tenant]",
                "realtime.grants={'stream:*': 'read,write', 'pubsub:*': 'read,write'}",
                """
                realtime.namespaces={chat.: {subscribe_hook: true, publish_hook: true, presence: automatic}, \
                chat.open.: {}, club.: {publish: subscribers}, news.: {publish: backends, presence: 'off'}}\
                """));
        all.addAll(List.of(further));
        return all.toArray(String[]::new);
    }

    /** Answers the calls of one type for one user. */
    void on(String type, String user, int status, String body) {
        on(type, user, _ -> CompletableFuture.completedFuture(new Reply(status, body)));
    }

    void on(String type, String user, Function<JsonNode, CompletableFuture<Reply>> rule) {
        rules.put(type + " " + user, rule);
    }

    /** Answers when the test completes the result. */
    CompletableFuture<Reply> hold(String type, String user) {
        CompletableFuture<Reply> later = new CompletableFuture<>();
        on(type, user, _ -> later);
        return later;
    }

    List<JsonNode> calls(String type, String user) {
        return calls.stream()
                .map(Call::body)
                .filter(each ->
                        each.path("type").asText().equals(type) && userOf(each).equals(user))
                .toList();
    }

    /** The calls of a type whose connection has the same connect hook as this one. */
    List<Call> callsOf(JsonNode connect, String type) {
        return calls.stream()
                .filter(each -> each.body().path("type").asText().equals(type)
                        && each.body().path("client").equals(connect.path("client")))
                .toList();
    }

    JsonNode awaitCall(String type, String user) {
        Eventually.until(() -> !calls(type, user).isEmpty());
        return calls(type, user).getFirst();
    }

    private static String userOf(JsonNode call) {
        return call.path("user").asText(call.at("/cookies/session").asText());
    }

    private void answer(HttpServerRequest request, byte[] body) {
        String id = String.valueOf(request.getHeader("webhook-id"));
        if (!signature(id + "." + request.getHeader("webhook-timestamp") + ".", body)
                .equals(request.getHeader("webhook-signature"))) {
            request.response().setStatusCode(401).end();
            return;
        }
        JsonNode call = BoundedJsonParser.read(body);
        String type = call.path("type").asText();
        String usual = type.equals("connect") && call.path("user").isNull()
                ? "{'user':'" + userOf(call) + "','info':{'is':'" + userOf(call) + "'}}"
                : "{}";
        CompletableFuture<Reply> reply = rules.getOrDefault(
                        type + " " + userOf(call), _ -> CompletableFuture.completedFuture(new Reply(200, usual)))
                .apply(call);
        clientPorts.add(request.remoteAddress().port());
        calls.add(new Call(id, call));
        var _ = reply.thenAccept(each ->
                request.response().setStatusCode(each.status()).end(each.body().replace('\'', '"')));
    }

    private static String signature(String head, byte[] body) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(KEY, "HmacSHA256"));
            mac.update(head.getBytes(UTF_8));
            return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
