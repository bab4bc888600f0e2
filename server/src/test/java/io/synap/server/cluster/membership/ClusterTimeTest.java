package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.time.NodeClock;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The members of a cluster have clocks that differ by minutes, and lead one after the other. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("nightly")
class ClusterTimeTest {
    private static final int MEMBERS = 3;
    private static final Duration APART = Duration.ofMinutes(7);
    private static final long LIFE_MILLIS = 30_000;

    @TempDir
    Path folder;

    private final List<TestServer> servers = new ArrayList<>();

    @BeforeEach
    void start() throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            nodes.add("n" + i + "@127.0.0.1:" + TestPorts.free());
        }
        for (int i = 0; i < MEMBERS; i++) {
            SynapConfig config = SynapConfig.load(
                    null,
                    Map.of(),
                    List.of(
                            "persistence.dir=" + folder.resolve("n" + i),
                            "http.port=0",
                            "resp.port=0",
                            "replication.port=0",
                            "cluster.enabled=true",
                            "cluster.node=n" + i,
                            "cluster.nodes=" + nodes));
            servers.add(TestServer.of(ServerInternals.startWithClock(
                    config, Clock.offset(Clock.systemUTC(), APART.multipliedBy(i - 1)))));
        }
    }

    @AfterEach
    void stop() {
        servers.forEach(TestServer::close);
    }

    private static NodeClock time(TestServer server) {
        return server.node().time();
    }

    private boolean leads(TestServer server) {
        return server.node().role() == ReplicationRole.PRIMARY;
    }

    /** Waits for a leader whose time the others have taken over. */
    private TestServer awaitLeader() {
        Eventually.until(() -> servers.stream().filter(this::leads).count() == 1);
        TestServer leader = servers.stream().filter(this::leads).findFirst().orElseThrow();
        Eventually.until(() -> servers.stream()
                .allMatch(each -> Math.abs(time(each).now() - time(leader).now()) < 1_000));
        return leader;
    }

    private static long number(RespClient client, String... command) throws IOException {
        return Long.parseLong(String.valueOf(client.call(command)));
    }

    private static long eventMillis(RespClient client) throws IOException {
        String id = String.valueOf(client.call("XADD", "room", "*", "n", "1"));
        return Long.parseLong(id.substring(0, id.indexOf('-')));
    }

    @Test
    void clusterTimeStaysContinuousAcrossLeadersWithSkewedClocks() throws Exception {
        TestServer leader = awaitLeader();
        long written;
        long published;
        long event;
        try (RespClient client = new RespClient(leader.respPort())) {
            written = System.nanoTime();
            client.call("SET", "short", "1", "PX", Long.toString(LIFE_MILLIS));
            client.call("SET", "long", "1", "EX", "600");
            client.call("QCREATE", "jobs");
            client.call("QPUBLISH", "jobs", "delayed", "DELAY", "300000");
            published = publish(client);
            event = eventMillis(client);
        }
        for (int change = 0; change < 2; change++) {
            TestServer former = leader;
            try (TestHttpClient admin = new TestHttpClient()) {
                int number = servers.indexOf(former);
                var _ = admin.ask(former, "POST /api/v1/cluster/drain {\"node\":\"n" + number + "\"}");
            }
            Eventually.until(() -> !leads(former));
            leader = awaitLeader();
            long late = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - written);
            try (RespClient client = new RespClient(leader.respPort())) {
                assertThat(number(client, "PTTL", "long")).isBetween(590_000 - late, 600_000L);
                assertThat(client.call("GET", "short")).isEqualTo("1");
                long now = publish(client);
                assertThat(now).isBetween(published, published + 2 * late);
                published = now;
                now = eventMillis(client);
                assertThat(now).isBetween(event, event + 2 * late);
                event = now;
            }
        }
        try (RespClient client = new RespClient(leader.respPort())) {
            Eventually.until(() -> isAbsent(client, "short"));
        }
        long lived = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - written);
        assertThat(lived).isBetween(LIFE_MILLIS - 100, LIFE_MILLIS + 5_000);
    }

    /** Publishes a message and returns its time; it must be the only one that is due. */
    private static long publish(RespClient client) throws IOException {
        client.call("QPUBLISH", "jobs", "due");
        List<?> messages = (List<?>) Objects.requireNonNull(client.call("QRECEIVE", "jobs", "worker", "COUNT", "9"));
        assertThat(messages).hasSize(1);
        List<?> only = (List<?>) messages.getFirst();
        assertThat(only.get(1)).isEqualTo("due");
        client.call("QACK", "jobs", String.valueOf(only.get(0)));
        return (Long) only.get(4);
    }

    private static boolean isAbsent(RespClient client, String key) {
        try {
            return client.call("GET", key) == null;
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
