package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.IndeterminateException;
import io.synap.client.transport.Durability;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests writes that wait for replica acknowledgements. One replica can be paused, and the other can be partitioned. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("nightly")
class ReplicaAckedWritesTest {
    @TempDir
    static Path folder;

    private static final TestHttpClient HTTP = new TestHttpClient();

    private static ServerProcess primary;
    private static ServerProcess frozen;
    private static ServerProcess distant;
    private static FaultProxy network;

    @BeforeAll
    static void start() throws IOException {
        int port = TestPorts.free();
        primary = ServerProcess.start(folder.resolve("primary"), "replication.port=" + port);
        network = new FaultProxy(port);
        frozen = replica("frozen", "127.0.0.1:" + port);
        distant = replica("distant", network.endpoint());
        awaitReplicas(2);
    }

    private static ServerProcess replica(String name, String address) {
        return ServerProcess.start(
                folder.resolve(name),
                "replication.port=0",
                "replication.name=" + name,
                "replication.follow=" + address);
    }

    /** Waits for the given number of replicas. For a client without writes, WAIT counts all connected replicas. */
    private static void awaitReplicas(long count) throws IOException {
        try (RespClient client = new RespClient(primary.respPort())) {
            assertThat(client.call("WAIT", Long.toString(count), "30000")).isEqualTo(count);
        }
    }

    @AfterEach
    void heal() throws Exception {
        frozen.resume();
        network.heal();
        awaitReplicas(2);
    }

    @AfterAll
    static void stop() throws IOException {
        HTTP.close();
        network.close();
        distant.close();
        frozen.close();
        primary.close();
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    @Test
    void waitCommandReturnsHowManyReplicasAcknowledgedTheCallingConnectionsWrites() throws Exception {
        try (RespClient client = new RespClient(primary.respPort());
                RespClient other = new RespClient(primary.respPort())) {
            client.call("SET", "k", "0");
            assertThat(client.call("WAIT", "2", "20000")).isEqualTo(2L);
            frozen.pause();
            assertThat(client.call("WAIT", "2", "20000")).isEqualTo(2L);
            client.call("INCR", "k");
            assertThat(client.call("WAIT", "1", "20000")).isEqualTo(1L);

            long began = System.nanoTime();
            assertThat(client.call("WAIT", "2", "300")).isEqualTo(1L);
            assertThat(millisSince(began)).as("a stall only adds time").isGreaterThanOrEqualTo(299L);
            assertThat(other.call("WAIT", "2", "0"))
                    .as("it has written nothing")
                    .isEqualTo(2L);
            assertThat(client.call("WAIT", "0", "0")).isEqualTo(1L);

            client.send("WAIT", "2", "0");
            client.send("INCR", "k");
            client.flush();
            assertThat(other.call("GET", "k")).as("others go on, it waits").isEqualTo("1");
            frozen.resume();
            assertThat(client.receive()).isEqualTo(2L);
            assertThat(client.receive()).isEqualTo(2L);
        }
    }

    @Test
    void changesOfAccountsAndFunctionsWaitForReplicas() throws Exception {
        try (RespClient client = new RespClient(primary.respPort())) {
            frozen.pause();
            TestRequest setRole = TestRequest.to(
                            primary.httpPort(), "/api/v1/auth/roles/mailer?replicas=2&replicas_timeout_ms=50")
                    .put("{\"permissions\":[]}");
            assertThat(HTTP.send(setRole).body()).contains("DURABILITY_UNKNOWN");

            String library = "#!lua name=waited\nredis.register_function('one', function() return 1 end)";
            assertThat(client.call("FUNCTION", "LOAD", library)).isEqualTo("waited");
            assertThat(client.call("WAIT", "2", "50")).isIn(0L, 1L);
        }
    }

    @Test
    void waitaofCountsLocalAndReplicaFsyncs() throws Exception {
        try (RespClient client = new RespClient(primary.respPort())) {
            client.call("SET", "k", "0");
            assertThat(client.call("WAITAOF", "1", "2", "20000")).isEqualTo(List.of(1L, 2L));
            frozen.pause();
            client.call("SET", "k", "1");
            assertThat(client.call("WAITAOF", "1", "1", "20000")).isEqualTo(List.of(1L, 1L));
            assertThat(client.call("WAITAOF", "1", "2", "100")).isEqualTo(List.of(1L, 1L));
            assertThat(client.call("WAITAOF", "2", "0", "0"))
                    .isEqualTo(new ErrorReply("ERR value is out of range, value must between 0 and 1"));
        }
    }

    @Test
    void waitCountsPartitionedReplicaAfterItCatchesUp() throws Exception {
        try (RespClient client = new RespClient(primary.respPort())) {
            network.refuse();
            network.reset();
            client.call("SET", "k", "0");
            assertThat(client.call("WAIT", "1", "20000")).isEqualTo(1L);
            assertThat(client.call("WAIT", "2", "100")).isEqualTo(1L);
            client.send("WAIT", "2", "0");
            client.flush();
            network.heal();
            assertThat(client.receive()).isEqualTo(2L);
        }
    }

    @Test
    void replicaRejectsWaitAndWaitaof() throws Exception {
        // It has started again within its process, on another port, when its copy was complete.
        Matcher again = Pattern.compile("resp=127\\.0\\.0\\.1:(\\d+).*after a restart within the process")
                .matcher(distant.log());
        assertThat(again.find()).isTrue();
        try (RespClient client = new RespClient(Integer.parseInt(again.group(1)))) {
            assertThat(client.call("WAIT", "1", "0"))
                    .isEqualTo(new ErrorReply("ERR WAIT cannot be used with replica instances."));
            assertThat(client.call("WAITAOF", "1", "0", "0"))
                    .isEqualTo(new ErrorReply("ERR WAITAOF cannot be used with replica instances."));
        }
    }

    private static HttpResponse<String> http(String method, String path, String body, String... headers)
            throws Exception {
        return HTTP.send(
                TestRequest.to(primary.httpPort(), path).method(method, body).headers(headers));
    }

    private static String copies(HttpResponse<String> response) {
        return response.headers().firstValue("X-Synap-Replicas").orElse("none");
    }

    @Test
    void httpWriteReportsNumberOfAcknowledgingReplicas() throws Exception {
        HttpResponse<String> both = http("PUT", "/api/v1/kv/h?replicas=2&replicas_timeout_ms=20000", "v");
        assertThat(both.statusCode()).as(both.body()).isIn(200, 201);
        assertThat(copies(both)).isEqualTo("2");
        assertThat(copies(http("PUT", "/api/v1/kv/h", "v"))).isEqualTo("none");
        frozen.pause();
        HttpResponse<String> one =
                http("PUT", "/api/v1/kv/h?replicas=1&replicas_timeout_ms=20000&durability=fsync", "on disk");
        assertThat(one.statusCode()).as(one.body()).isEqualTo(200);

        // The replica that runs can miss the timeout too. Every reply must report its own count.
        Eventually.holds(() -> replicasOfAWriteThatTimesOut().equals("1"));
        assertThat(http("GET", "/api/v1/kv/h?replicas=2", "").body()).contains("few");
    }

    private static String replicasOfAWriteThatTimesOut() throws Exception {
        long began = System.nanoTime();
        HttpResponse<String> few =
                http("PUT", "/api/v1/kv/h", "few", "X-Synap-Replicas", "2", "X-Synap-Replicas-Timeout-Ms", "300");
        assertThat(millisSince(began)).as("a stall only adds time").isGreaterThanOrEqualTo(299L);
        assertThat(few.statusCode()).isEqualTo(504);
        assertThat(copies(few)).isIn("0", "1");
        assertThat(few.body())
                .contains(
                        "\"code\":\"DURABILITY_UNKNOWN\"",
                        "only " + copies(few) + " of 2 replicas have confirmed it within 300 ms");
        return copies(few);
    }

    @Test
    void onlySuccessfulWritesWaitForReplicas() throws Exception {
        http("PUT", "/api/v1/kv/there", "v");
        String impossible = "?replicas=32&replicas_timeout_ms=60000";
        assertThat(http("PUT", "/api/v1/kv/there" + impossible, "v", "If-None-Match", "*")
                        .statusCode())
                .isEqualTo(412);
        String envelope = "{'command':'%s','payload':{'key':'there'},'replicas':32,'replicas_timeout_ms':60000}";
        assertThat(http("POST", "/api/v1/command", envelope.formatted("kv.get").replace('\'', '"'))
                        .body())
                .contains("\"success\":true");
        assertThat(http("POST", "/api/v1/command", envelope.formatted("kv.incr").replace('\'', '"'))
                        .body())
                .contains("NOT_INTEGER");
        http("PUT", "/api/v1/queues/jobs", "{}", "Content-Type", "application/json");
        http("POST", "/api/v1/queues/jobs/messages", "{\"payload\":\"job\"}", "Content-Type", "application/json");
        assertThat(http(
                                "POST",
                                "/api/v1/queues/jobs/receive" + impossible,
                                "{\"consumer\":\"c\"}",
                                "Content-Type",
                                "application/json")
                        .body())
                .contains("job");
        for (String wrong : List.of("replicas=33", "replicas=-1", "replicas=x", "replicas=1&replicas_timeout_ms=0")) {
            HttpResponse<String> refused = http("PUT", "/api/v1/kv/there?" + wrong, "changed");
            assertThat(refused.statusCode()).as(refused.body()).isEqualTo(400);
        }
        assertThat(http("GET", "/api/v1/kv/there", "").body()).doesNotContain("changed");
    }

    @Test
    void retriedRequestWaitsForReplicasWithoutReexecuting() throws Exception {
        String increment = "{'command':'kv.incr','payload':{'key':'once'},'replicas':2,'replicas_timeout_ms':%d,"
                + "'session':'6f1c2a90e4b75d3386a1f0c2d9e8b417','number':1,'answered_below':1}";
        frozen.pause();
        assertThat(http("POST", "/api/v1/command", increment.formatted(100).replace('\'', '"'))
                        .body())
                .contains("DURABILITY_UNKNOWN");
        assertThat(http("POST", "/api/v1/command", increment.formatted(100).replace('\'', '"'))
                        .body())
                .contains("DURABILITY_UNKNOWN");
        frozen.resume();
        assertThat(http("POST", "/api/v1/command", increment.formatted(20_000).replace('\'', '"'))
                        .body())
                .contains("\"value\":1,")
                .endsWith(",\"replicas\":2}");
    }

    @Test
    void httpDisconnectDuringReplicaWaitReleasesConnection() throws Exception {
        String request = "PUT /api/v1/kv/left?replicas=32&replicas_timeout_ms=300000 HTTP/1.1\r\nHost: localhost\r\n"
                + "Content-Length: 1\r\n\r\nx";
        String client;
        try (Socket leaving = new Socket(InetAddress.getLoopbackAddress(), primary.httpPort())) {
            client = "127.0.0.1:" + leaving.getLocalPort();
            leaving.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            Eventually.until(() -> get("/api/v1/kv/left").contains("x"));
            assertThat(get("/api/v1/clients")).contains(client);
        }
        Eventually.until(() -> !get("/api/v1/clients").contains(client));
    }

    private static String get(String path) {
        try {
            return http("GET", path, "").body();
        } catch (Exception e) {
            throw new IllegalStateException(path, e);
        }
    }

    @Test
    void writeWaitingForReplicasDoesNotBlockOtherWebSocketReplies() throws Exception {
        BlockingQueue<String> replies = new ArrayBlockingQueue<>(8);
        WebSocket socket = HTTP.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + primary.httpPort() + "/ws"), new WebSocket.Listener() {
                    @Override
                    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                        replies.add(text.toString());
                        from.request(1);
                        return null;
                    }
                })
                .join();
        String set = "{'request_id':'%s','command':'kv.set','payload':{'key':'w','value':'%s'},'replicas':2,"
                + "'replicas_timeout_ms':%d}";
        String get = "{'request_id':'get','command':'kv.get','payload':{'key':'w'}}";
        frozen.pause();
        socket.sendText(set.formatted("late", "a", 5_000).replace('\'', '"'), true)
                .join();
        socket.sendText(set.formatted("slow", "b", 60_000).replace('\'', '"'), true)
                .join();
        socket.sendText(get.replace('\'', '"'), true).join();
        assertThat(replies.poll(20, TimeUnit.SECONDS)).contains("\"request_id\":\"get\"", "\"b\"");
        assertThat(replies.poll(20, TimeUnit.SECONDS))
                .contains("\"success\":false,\"request_id\":\"late\"", "DURABILITY_UNKNOWN")
                .endsWith(",\"replicas\":1}");
        frozen.resume();
        assertThat(replies.poll(20, TimeUnit.SECONDS))
                .contains("\"success\":true,\"request_id\":\"slow\"")
                .endsWith(",\"replicas\":2}");
        socket.abort();
    }

    @Test
    void javaClientWaitsForRequestedReplicaCountOrTimesOut() throws Exception {
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + primary.httpPort())) {
            Durability two = Durability.replicas(2, Duration.ofSeconds(20));
            client.durable(two).kv().blocking().set("j", "1");
            client.durable(two.andDisk()).kv().blocking().set("j", "2");
            frozen.pause();
            client.durable(Durability.DISK).kv().blocking().set("j", "3");
            SynapClient hasty = client.durable(Durability.replicas(2, Duration.ofMillis(200)));
            assertThatThrownBy(() -> hasty.kv().blocking().increment("j"))
                    .isInstanceOfSatisfying(
                            IndeterminateException.class,
                            unknown -> assertThat(unknown.code()).isEqualTo("DURABILITY_UNKNOWN"));
            assertThat(hasty.kv().blocking().get("j")).contains("4");
        }
    }

    @Test
    void embeddedClientThrowsIndeterminateExceptionWhenReplicaAcksTimeOut() throws Exception {
        TestServer alone = TestServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + folder.resolve("alone"),
                        "http.enabled=false",
                        "resp.port=0",
                        "replication.port=0")));
        try (Closeable _ = alone::close;
                SynapClient client = SynapClient.over(alone.transport(), new ClientOptions())) {
            client.durable(Durability.DISK).kv().blocking().set("e", "1");
            SynapClient hasty = client.durable(Durability.replicas(1, Duration.ofMillis(100)));
            assertThatThrownBy(() -> hasty.kv().blocking().set("e", "2"))
                    .isInstanceOf(IndeterminateException.class)
                    .hasMessageContaining("only 0 of 1 replicas");
            assertThat(client.kv().blocking().get("e")).contains("2");
        }
    }
}
