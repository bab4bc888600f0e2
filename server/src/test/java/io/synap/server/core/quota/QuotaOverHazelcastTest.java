package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.lifecycle.ClusterWiring;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two servers on a real grid. One {@code KEYS} costs the whole quota, which takes 15 minutes to refill. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuotaOverHazelcastTest {
    @TempDir
    Path folder;

    private final String cluster = "test-" + UUID.randomUUID();
    private final int seedPort = TestPorts.free();
    private final List<TestServer> servers = new ArrayList<>();
    private final TestHttpClient http = new TestHttpClient();

    @AfterEach
    void close() {
        http.shutdownNow();
        servers.forEach(TestServer::close);
    }

    /**
     * Starts the only member of a group, and waits until it leads and its grid runs. Both are called n1: under another
     * name, the second would join the first.
     */
    private TestServer start(String data, int gridPort) throws IOException {
        TestServer server = TestServer.restarting(
                folder.resolve(data),
                "cluster.enabled=true",
                "cluster.node=n1",
                "cluster.nodes=[n1@127.0.0.1:" + TestPorts.free() + "]",
                "replication.secret_file=" + Files.writeString(folder.resolve("secret"), cluster),
                "grid.enabled=true",
                "grid.cluster=" + cluster,
                "grid.port=" + gridPort,
                "grid.bus_port=0",
                "grid.seeds=[127.0.0.1:" + seedPort + "]",
                "rate_limit.enabled=true",
                "rate_limit.preset=public",
                "rate_limit.expensive_cost=100");
        servers.add(server);
        Eventually.untilAskingRarely(() -> ClusterWiring.role(server.instance()).equals("leader")
                && get(server, "/metrics").body().lines().anyMatch(line -> line.matches("synap_grid_nodes.* [12].*")));
        return server;
    }

    private HttpResponse<String> get(TestServer server, String path) {
        return http.sendAsync(server.request(path)).join();
    }

    private boolean countsOneReport(TestServer server, String result) {
        return get(server, "/metrics")
                .body()
                .lines()
                .anyMatch(line -> line.matches("synap_quota_reports_total.*result=\"" + result + "\".* 1(\\.0)?"));
    }

    /** The bus can lose messages while a node joins. */
    private static void awaitDelivery(ClusterGrid from, ClusterGrid to) {
        AtomicBoolean arrived = new AtomicBoolean();
        try (ClusterGrid.Registration _ = to.consume("probe", (_, _) -> arrived.set(true))) {
            Eventually.untilAskingRarely(() -> from.publish("probe", new byte[1]) && arrived.get());
        }
    }

    @Test
    void quotaSpentOnOneNodeIsEnforcedOnAnotherNode() throws IOException {
        TestServer first = start("first", seedPort);
        TestServer second = start("second", TestPorts.free());
        awaitDelivery(first.grid(), second.grid());
        Eventually.until(() -> !first.grid().others().isEmpty());

        assertThat(first.redis("KEYS", "*")).isEqualTo(List.of());
        Eventually.untilAskingRarely(() -> countsOneReport(first, "sent") && countsOneReport(second, "received"));

        assertThat(second.redis("KEYS", "*"))
                .isInstanceOfSatisfying(
                        RespClient.ErrorReply.class,
                        refusal -> assertThat(refusal.message()).contains("RATELIMITED"));
        HttpResponse<String> refused = get(second, "/api/v1/queues");
        assertThat(refused.statusCode()).isEqualTo(429);
        assertThat(refused.headers().firstValue("Retry-After").map(Integer::valueOf))
                .hasValueSatisfying(seconds -> assertThat(seconds).isBetween(600, 900));
    }
}
