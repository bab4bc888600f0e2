package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.SecretVolume;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.core.tls.TlsProbe;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The drill of the manual: two shard groups of server processes renew their certificates and then replace their CA, one
 * server at a time and under writes. The first group has three members and the second has one. Clients have their own CA.
 */
@Tag("nightly")
@Timeout(900)
class ClusterCertificateRotationTest {
    private static final int SERVERS = 4;
    private static final int SECOND_GROUP = 3;
    private static final String MOVED = "{moved}";
    private static final String HANDSHAKE_FAILED = "the TLS handshake with 127.0.0.1:";
    private static final Pattern EXPIRY =
            Pattern.compile("(?m)^synap_tls_certificate_expiration_timestamp_seconds\\S* (\\S+)");

    private record Ports(int http, int resp, int replication, int raft) {
        List<Integer> all() {
            return List.of(http, resp, replication, raft);
        }
    }

    private final List<Ports> ports = Stream.generate(
                    () -> new Ports(TestPorts.free(), TestPorts.free(), TestPorts.free(), TestPorts.free()))
            .limit(SERVERS)
            .toList();
    private final List<SecretVolume> volumes = new ArrayList<>();
    private final ServerProcess[] servers = new ServerProcess[SERVERS];
    private final List<String> acknowledged = new CopyOnWriteArrayList<>();
    private final List<Future<?>> writers = new ArrayList<>();
    private final AtomicInteger[] rounds =
            Stream.generate(AtomicInteger::new).limit(SERVERS).toArray(AtomicInteger[]::new);
    private volatile boolean writing = true;

    @TempDir
    Path folder;

    private TestCertificateAuthority former;
    private TestCertificateAuthority next;
    private TestCertificateAuthority clients;
    private Path bothAuthorities;
    private TlsProbe client;
    private TestHttpClient http;

    @BeforeEach
    void startTwoGroups() throws Exception {
        former = authority("former");
        next = authority("next");
        clients = authority("clients");
        bothAuthorities = TestCertificateAuthority.bundle(folder.resolve("both.crt"), former, next);
        client = new TlsProbe(bothAuthorities, clients, "first");
        http = new TestHttpClient(HttpClient.Version.HTTP_1_1, client.context());
        for (int server = 0; server < SERVERS; server++) {
            volumes.add(new SecretVolume(folder.resolve("tls" + server)).publish(former, "first", former));
        }
        IntStream.range(0, SERVERS).parallel().forEach(this::start);
        administer("add-group", "{\"nodes\":\"" + node(SECOND_GROUP) + "\"}");
        moveShardTo(2);
        IntStream.range(0, SERVERS).forEach(this::awaitWritesToBothGroups);
    }

    @AfterEach
    void stop() {
        http.shutdownNow();
        Stream.of(servers).filter(server -> server != null).forEach(ServerProcess::close);
    }

    @Test
    void certificatesAndThenTheCaAreReplacedUnderWritesWithoutARestart() throws Exception {
        former.issue("renewed", Duration.ofDays(200), "127.0.0.1");
        next.issue("renewed", Duration.ofDays(300), "127.0.0.1");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                IntStream.range(0, SERVERS).forEach(server -> writers.add(threads.submit(() -> writeThrough(server))));
                rollOut(former, former);
                assertExpiresInDays(200);
                rollOut(former, former, next);
                rollOut(next, former, next);
                rollOut(next, next);
                assertExpiresInDays(300);
            } finally {
                writing = false;
            }
        }
        for (Future<?> writer : writers) {
            writer.get();
        }
        for (ServerProcess server : servers) {
            assertThat(server.log()).doesNotContain(HANDSHAKE_FAILED, "stays in use");
        }

        restartedServersReconnectWithOnlyTheNextCa();
        memberOfTheFormerCaIsRefusedUntilItsFilesAreReplaced();
        try (RespClient connection = new RespClient(client.connect(ports.get(0).resp()), 0)) {
            for (String key : acknowledged) {
                assertThat(connection.call("GET", key)).isEqualTo(key);
            }
        }
    }

    /** Gives the files to one server after the other, and checks each of its ports with fresh handshakes. */
    private void rollOut(TestCertificateAuthority issuer, TestCertificateAuthority... trusted) throws Exception {
        Optional<BigInteger> serial = Optional.of(issuer.serial("renewed"));
        for (int server = 0; server < SERVERS; server++) {
            volumes.get(server).publish(issuer, "renewed", trusted);
            for (int port : ports.get(server).all()) {
                for (TestCertificateAuthority each : List.of(former, next)) {
                    Optional<BigInteger> expected = List.of(trusted).contains(each) ? serial : Optional.empty();
                    TlsProbe member = new TlsProbe(bothAuthorities, each, "first");
                    Eventually.untilAskingRarely(() -> member.serial(port).equals(expected));
                }
            }
            assertThat(client.isAdmitted(ports.get(server).raft())).isFalse();
            awaitAnotherRoundOfEachWriter();
        }
    }

    private void awaitAnotherRoundOfEachWriter() throws Exception {
        for (int server = 0; server < SERVERS; server++) {
            AtomicInteger done = rounds[server];
            Future<?> writer = writers.get(server);
            // The round in progress may have started before the files changed.
            int awaited = done.get() + 2;
            Eventually.untilAskingRarely(() -> done.get() >= awaited || writer.isDone());
            if (writer.isDone()) {
                writer.get();
            }
        }
    }

    /** Writes to both groups on each transport, and never retries. Each round makes the server open new links. */
    private int writeThrough(int server) throws IOException, InterruptedException {
        while (writing) {
            URI socketUri = URI.create("wss://127.0.0.1:" + ports.get(server).http() + "/ws");
            try (RespClient resp =
                            new RespClient(client.connect(ports.get(server).resp()), 0);
                    JsonWebSocketClient socket = new JsonWebSocketClient(http, socketUri, null)) {
                String round = server + "-" + rounds[server].get();
                // A Redis client is redirected to the other group, so it writes to the server's own.
                String respKey = (server == SECOND_GROUP ? MOVED : "{kept}") + "resp" + round;
                assertThat(resp.call("SET", respKey, respKey)).isEqualTo("OK");
                acknowledged.add(respKey);
                for (String tag : List.of("{kept}", MOVED)) {
                    String httpKey = tag + "http" + round;
                    assertThat(put(server, httpKey)).startsWith("201");
                    acknowledged.add(httpKey);
                    String socketKey = tag + "socket" + round;
                    String payload = "{\"key\":\"" + socketKey + "\",\"value\":\"" + socketKey + "\"}";
                    assertThat(socket.ask("kv.set", payload).toString()).startsWith("{\"success\":true");
                    acknowledged.add(socketKey);
                }
            }
            rounds[server].incrementAndGet();
        }
        return rounds[server].get();
    }

    /** The servers that keep running must open new connections for Raft, forwarding and the RPCs between groups. */
    private void restartedServersReconnectWithOnlyTheNextCa() throws Exception {
        int leader = leader();
        for (int server : List.of((leader + 1) % ClusterProcesses.COUNT, SECOND_GROUP)) {
            servers[server].kill();
            start(server);
            awaitWritesToBothGroups(server);
        }
        moveShardTo(1);

        // The next leader needs the votes and the disks of both a restarted member and one that has kept running.
        servers[leader].kill();
        awaitWrite((leader + 2) % ClusterProcesses.COUNT, "after-the-failover");
        start(leader);
        awaitWrite(leader, "after-its-return");
    }

    private void memberOfTheFormerCaIsRefusedUntilItsFilesAreReplaced() throws Exception {
        int leader = leader();
        int late = (leader + 1) % ClusterProcesses.COUNT;
        servers[late].kill();
        volumes.get(late).publish(former, "renewed", former, next);
        awaitWrite(leader, "missed");
        start(late);

        String refusal = HANDSHAKE_FAILED + ports.get(late).raft();
        Eventually.untilAskingRarely(() -> servers[leader].log().contains(refusal));
        Eventually.untilAskingRarely(() -> servers[late].log().contains(HANDSHAKE_FAILED));
        assertThat(readItself(late, "missed")).isNotEqualTo("missed");

        volumes.get(late).publish(next, "renewed", next);
        Eventually.untilAskingRarely(() -> "missed".equals(readItself(late, "missed")));
        awaitWrite(late, "corrected");
        assertThat(servers[leader].log().lines().filter(line -> line.contains(refusal)))
                .singleElement()
                .asString()
                .contains("Signature");
    }

    private TestCertificateAuthority authority(String name) throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(Files.createDirectory(folder.resolve(name)));
        authority.issue("first", Duration.ofDays(2), "127.0.0.1");
        return authority;
    }

    private String node(int server) {
        return "n" + server + "@127.0.0.1:" + ports.get(server).raft();
    }

    private void start(int server) {
        Ports own = ports.get(server);
        List<String> settings = new ArrayList<>(volumes.get(server).settings());
        settings.addAll(List.of(
                "tls.client_certificates=required",
                "tls.client_ca=" + clients.authority(),
                "http.port=" + own.http(),
                "resp.port=" + own.resp(),
                "replication.port=" + own.replication(),
                "cluster.enabled=true",
                "cluster.node=n" + server,
                "cluster.nodes="
                        + (server == SECOND_GROUP ? List.of(node(server)) : List.of(node(0), node(1), node(2)))));
        servers[server] = ServerProcess.start(folder.resolve("n" + server), settings.toArray(String[]::new));
    }

    private TestRequest request(int server, String path) {
        return TestRequest.to("https://127.0.0.1:" + ports.get(server).http() + path);
    }

    /** Returns the status and the body, or the failure. */
    private String send(TestRequest request) {
        return http.sendAsync(request)
                .thenApply((HttpResponse<String> response) -> response.statusCode() + " " + response.body())
                .exceptionally(Throwable::toString)
                .join();
    }

    private String put(int server, String key) {
        String path = "/api/v1/kv/" + key.replace("{", "%7B").replace("}", "%7D");
        return send(request(server, path).put(key));
    }

    private void awaitWrite(int server, String key) {
        Eventually.untilAskingRarely(() -> put(server, key).startsWith("20"));
    }

    private void awaitWritesToBothGroups(int server) {
        awaitWrite(server, "{kept}");
        awaitWrite(server, MOVED);
    }

    private void administer(String action, String json) {
        Eventually.untilAskingRarely(
                () -> send(request(0, "/api/v1/cluster/" + action).asJson().post(json))
                        .startsWith("20"));
    }

    private void moveShardTo(int group) {
        int shard = HashSlots.shardOf(MOVED.getBytes(StandardCharsets.UTF_8));
        assertThat(HashSlots.shardOf("{kept}".getBytes(StandardCharsets.UTF_8))).isNotEqualTo(shard);
        administer("move", "{\"shard\":" + shard + ",\"group\":" + group + "}");
    }

    private @Nullable Object readItself(int server, String key) {
        return call(server, true, "GET", key);
    }

    /** Returns the reply, or the failure of the connection. */
    private @Nullable Object call(int server, boolean itself, String... command) {
        try (RespClient connection =
                new RespClient(client.connect(ports.get(server).resp()), 0)) {
            if (itself) {
                connection.call("READONLY");
            }
            return connection.call(command);
        } catch (IOException e) {
            return e;
        }
    }

    private int leader() {
        AtomicInteger leader = new AtomicInteger();
        Eventually.untilAskingRarely(() -> ClusterProcesses.leads(
                call(leader.updateAndGet(last -> (last + 1) % ClusterProcesses.COUNT), false, "ROLE")));
        return leader.get();
    }

    private void assertExpiresInDays(int days) {
        for (int server = 0; server < SERVERS; server++) {
            Matcher expiry = EXPIRY.matcher(send(request(server, "/metrics")));
            assertThat(expiry.find()).isTrue();
            Instant shown = Instant.ofEpochSecond((long) Double.parseDouble(expiry.group(1)));
            assertThat(Duration.between(Instant.now(), shown).plusHours(12).toDays())
                    .isEqualTo(days);
        }
    }
}
