package io.synap.server.extension;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.store.LogProjectStore;
import io.synap.server.Eventually;
import io.synap.server.TempDirectories;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.extension.logs.FakeAiProvider;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A whole server for the tests of log analysis, without persistence and accounts. Tests use {@link #shared}, each with a project
 * of its own. Sources may listen on every unprivileged port of 127.0.0.1, poll that host, follow files below {@link #folder},
 * and run the commands {@code hello} (prints one line), {@code fail} and {@code script} (the file {@code script.sh} in that
 * folder). Thread-safe.
 */
public final class LogServerFixture implements AutoCloseable {
    private static final AtomicInteger PROJECTS = new AtomicInteger();
    private static final TestHttpClient HTTP = new TestHttpClient();

    private final TestServer restarting;
    private final Path folder;
    private final int port;

    // Guarded by this.
    private SynapServer connected;
    private SynapClient client;

    /** An answer over HTTP. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Answer(int status, HttpHeaders headers, byte[] body) {
        public String text() {
            return new String(body, StandardCharsets.UTF_8);
        }

        public JsonNode json() {
            return SnakeCaseJson.read(body, JsonNode.class);
        }

        /** The JSON of a successful answer. */
        public JsonNode ok() {
            if (status / 100 != 2) {
                throw new AssertionError(toString());
            }
            return json();
        }

        /** The code of an error. */
        public String code() {
            return json().path("code").asText();
        }

        /** Empty if the answer does not have it. */
        public String header(String name) {
            return headers.firstValue(name).orElse("");
        }

        @Override
        public String toString() {
            return status + " " + text();
        }
    }

    private static final class Shared {
        static final LogServerFixture SERVER = start();
    }

    private LogServerFixture(Clock clock, List<String> sets) throws IOException {
        folder = TempDirectories.temporary("logs").toRealPath();
        List<String> all = new ArrayList<>(List.of(
                "http.port=0",
                "resp.enabled=false",
                "replication.port=0",
                "persistence.enabled=false",
                "persistence.segment_bytes=4mb",
                "server.event_loops=1",
                // A stopped mining worker keeps its projects until its presence expires.
                "presence.grace_millis=10",
                "jobs.defaults_paused=true",
                // A search that times out on a busy machine has a partial result.
                "logs.search_timeout_millis=60000",
                "replay.allowed_hosts=[127.0.0.1]",
                "logs.allowed_ports=[0, 1024-65535]",
                "logs.allowed_hosts=[127.0.0.1]",
                FakeAiProvider.setting("m"),
                "logs.ai.retry_delay_millis=0",
                "logs.ai.breaker_failures=1000",
                TestServer.TRUST_LOCAL_USERS,
                "logs.allowed_folders=[" + folder + "]",
                "logs.commands={hello: echo hello, fail: 'false', script: sh " + folder.resolve("script.sh") + "}"));
        all.addAll(sets);
        Path file = Files.writeString(TempDirectories.temporary("logs-config").resolve("config.yml"), "");
        restarting = TestServer.start(SynapConfig.load(file, Map.of(), all), clock);
        connected = restarting.instance();
        port = restarting.httpPort();
        client = SynapClient.over(connected.transport(), new ClientOptions());
        restarting.restartOnRequest();
    }

    /** The server of all tests in this process. Nobody closes it. */
    public static LogServerFixture shared() {
        return Shared.SERVER;
    }

    /** A further server, for a test that needs other settings such as {@code logs.worker_threads=0}, or a restart. */
    public static LogServerFixture start(String... sets) {
        return start(Clock.systemUTC(), sets);
    }

    /** The same with another wall clock. */
    public static LogServerFixture start(Clock clock, String... sets) {
        try {
            return new LogServerFixture(clock, List.of(sets));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The members of a cluster, with their data in this folder. It may have no leader yet. A leader that steps down may restart. */
    public static List<LogServerFixture> cluster(Path folder, int members, String... sets) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            nodes.add("n" + i + "@127.0.0.1:" + TestPorts.free());
        }
        return IntStream.range(0, members)
                .mapToObj(i -> Stream.concat(
                        Stream.of(sets),
                        Stream.of(
                                "persistence.enabled=true",
                                "persistence.dir=" + folder.resolve("n" + i),
                                "http.port=" + TestPorts.free(),
                                "replication.port=" + TestPorts.free(),
                                "cluster.enabled=true",
                                "cluster.node=n" + i,
                                "cluster.nodes=" + nodes)))
                .map(all -> start(all.toArray(String[]::new)))
                .toList();
    }

    /** An id that no project has. */
    public static String newId() {
        return "p" + PROJECTS.incrementAndGet();
    }

    /** Creates a project with the default settings, and returns its id. */
    public String newProject() {
        String id = newId();
        store().save(store().newProject(id));
        return id;
    }

    public LogProjectStore store() {
        return extensions().analysis().store();
    }

    public AiGateway ai() {
        return extensions().analysis().ai();
    }

    public LogSearchIndex index() {
        return extensions().analysis().index();
    }

    /** A client in this process. */
    public synchronized SynapClient client() {
        if (connected.wantsRestart()) {
            client.close();
            connected = server().instance();
            client = SynapClient.over(connected.transport(), new ClientOptions());
        }
        return client;
    }

    public TestServer server() {
        return restarting.awaitRunning();
    }

    public DataNode node() {
        return server().node();
    }

    public ExtensionHost extensions() {
        return server().extensions();
    }

    public Path folder() {
        return folder;
    }

    public int port() {
        return port;
    }

    /** The whole address of a path with its query. */
    public String url(String path) {
        return "http://127.0.0.1:" + port + path;
    }

    public Answer get(String path, String... headers) {
        return send("GET", path, BodyPublishers.noBody(), headers);
    }

    public Answer delete(String path, String... headers) {
        return send("DELETE", path, BodyPublishers.noBody(), headers);
    }

    /** Hard-deletes the file with this path. A busy server replies with 202, so this repeats the request. */
    public void removeFile(String path) {
        Eventually.untilAskingRarely(
                () -> delete(path + "?hard=true").ok().path("removed").asBoolean());
    }

    public Answer post(String path, String body, String... headers) {
        return send("POST", path, body, headers);
    }

    /** Sends a text, such as JSON. It has no Content-Type unless the headers name one. */
    public Answer send(String method, String path, String body, String... headers) {
        return send(method, path, BodyPublishers.ofString(body), headers);
    }

    public Answer send(String method, String path, byte[] body, String... headers) {
        return send(method, path, BodyPublishers.ofByteArray(body), headers);
    }

    /** @param headers names and values in turn */
    public Answer send(String method, String path, BodyPublisher body, String... headers) {
        TestRequest request =
                TestRequest.to(url(path)).timeout(Duration.ofMinutes(2)).method(method, body);
        SynapServer target = server().instance();
        try {
            HttpResponse<byte[]> response = HTTP.send(request.headers(headers), BodyHandlers.ofByteArray());
            return new Answer(response.statusCode(), response.headers(), response.body());
        } catch (IOException e) {
            if (method.equals("GET") && !server().instance().equals(target)) {
                // A restart has closed the connection.
                return send(method, path, body, headers);
            }
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Stops a server that {@link #start} has returned. */
    @Override
    public synchronized void close() {
        client.close();
        restarting.close();
    }

    /** A service of an extension, its settings or its counters. */
    public <T> T component(Class<T> type) {
        return extensions().getOrStartRuntime().get(type);
    }
}
