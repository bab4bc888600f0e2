package io.synap.server.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.server.TestPorts;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.value.BoundedJsonParser;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in the test's JVM: named {@link TestServer}s, and the clients that a test has opened to them. A subclass starts the members
 * of one topology, as {@link ThreeVoterCluster} and {@link ShardGroupCluster} do. Thread-safe.
 */
public abstract class TestCluster implements AutoCloseable {
    private final String scheme;
    private final TestHttpClient http;
    private final Map<String, TestServer> members = new ConcurrentSkipListMap<>();
    private final Map<String, Integer> raftPorts = new ConcurrentHashMap<>();
    private final Map<String, Integer> httpPorts = new ConcurrentHashMap<>();
    private final List<AutoCloseable> clients = new CopyOnWriteArrayList<>();

    private volatile String authorization = "";

    /** @param tls for requests; null for plain HTTP */
    protected TestCluster(@Nullable SSLContext tls) {
        scheme = tls == null ? "http" : "https";
        http = new TestHttpClient(HttpClient.Version.HTTP_1_1, tls);
    }

    /** Reserves the Raft address of a member, as HOST:PORT. Each call with that name returns the same address. */
    protected final String raftAddress(String name) {
        return "127.0.0.1:" + raftPorts.computeIfAbsent(name, _ -> TestPorts.free());
    }

    /** The HTTP port of a member. It is reserved if the member has never started. */
    protected final int httpPort(String name) {
        return httpPorts.computeIfAbsent(name, _ -> TestPorts.free());
    }

    protected final void register(String name, TestServer member) {
        httpPorts.put(name, member.httpPort());
        members.put(name, member);
    }

    /** The names of the running members, in alphabetical order. */
    protected final Set<String> running() {
        return members.keySet();
    }

    public final TestServer member(String name) {
        return Objects.requireNonNull(members.get(name), name + " is not running");
    }

    public final DataNode node(String name) {
        return member(name).node();
    }

    /** Stops a running member, and returns whether it stopped cleanly. */
    public final boolean stop(String name) {
        return Objects.requireNonNull(members.remove(name), name + " is not running")
                .stop();
    }

    public static int shardOf(String name) {
        return HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Sets the Authorization header of the HTTP requests that do not have their own key. */
    public final void authorize(String header) {
        authorization = header;
    }

    /** The URL of a path on a member, which need not be running. */
    private String url(String name, String path) {
        return scheme + "://127.0.0.1:" + httpPort(name) + path;
    }

    protected final TestRequest requestTo(String name, String path) {
        return TestRequest.to(url(name, path)).authorization(authorization);
    }

    protected final CompletableFuture<HttpResponse<String>> send(TestRequest request) {
        return http.sendAsync(request);
    }

    /** Sends a request to a path below {@code /api/v1}. The JSON has ' for ". */
    public final CompletableFuture<HttpResponse<String>> request(String name, String method, String path, String json) {
        return send(requestTo(name, "/api/v1" + path).method(method, json.replace('\'', '"')));
    }

    public final CompletableFuture<HttpResponse<String>> request(
            String name, String method, String path, String json, String key) {
        return send(TestRequest.to(url(name, "/api/v1" + path)).bearer(key).method(method, json.replace('\'', '"')));
    }

    public final String metrics(String name) {
        return send(requestTo(name, "/metrics")).join().body();
    }

    /** Executes a command that must succeed, and returns its result. */
    public final JsonNode call(String name, String command, String payload) {
        HttpResponse<String> response = request(
                        name, "POST", "/command", "{'command':'" + command + "','payload':" + payload + "}")
                .join();
        assertThat(response.body()).startsWith("{\"success\":true");
        assertThat(response.statusCode()).isBetween(200, 299);
        return BoundedJsonParser.read(response.body().getBytes(StandardCharsets.UTF_8))
                .path("payload");
    }

    public final JsonWebSocketClient socket(String name, String path, @Nullable String key, String... headers) {
        URI uri = URI.create(url(name, path).replaceFirst("http", "ws"));
        JsonWebSocketClient socket = new JsonWebSocketClient(http, uri, key, headers);
        closeWithClients(socket);
        return socket;
    }

    /** The data lines of server-sent events, after the confirmation. */
    public final Iterator<String> events(String name, String path, String key) {
        Iterator<String> data = eventLines(name, path, key)
                .filter(line -> line.startsWith("data:"))
                .iterator();
        assertThat(data.next()).contains("connected");
        return data;
    }

    public final Stream<String> eventLines(String name, String path, String key) {
        TestRequest request =
                TestRequest.to(url(name, "/api/v1" + path)).bearer(key).header("Accept", "text/event-stream");
        Stream<String> lines =
                http.sendAsync(request, BodyHandlers.ofLines()).join().body();
        closeWithClients(lines);
        return lines;
    }

    protected final void closeWithClients(AutoCloseable resource) {
        clients.add(resource);
    }

    /** Closes the WebSockets, event streams and proxies of a test, so that the next test can use the same members. */
    public final void closeClients() throws Exception {
        while (!clients.isEmpty()) {
            clients.removeLast().close();
        }
    }

    protected void stopAll() {
        members.values().forEach(TestServer::close);
    }

    @Override
    public final void close() {
        http.shutdownNow();
        stopAll();
    }
}
