package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Members with an external port give each client the addresses on its side of a NAT. The advertised host does not exist. */
@Tag("ci")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ExternalRespPortTest {
    private static final String OUTSIDE = "synap.invalid";
    private static final String INSIDE = "127.0.0.1";
    private static final Map<String, Integer> EXTERNAL_PORTS = new ConcurrentHashMap<>();

    private static ThreeVoterCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder, ExternalRespPortTest::settings);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static List<String> settings(String member) {
        return List.of(
                "cluster.advertised_host=" + OUTSIDE,
                "cluster.external_resp_port=" + externalPort(member),
                "server.event_loops=2");
    }

    @Test
    void repliesNameTheAddressesOfTheClientsPort() throws IOException {
        String leader = cluster.leader();
        String follower = cluster.followers().getFirst();
        Eventually.until(() -> cluster.tracker(follower).servers().size() == 3);
        try (RespClient outside = connect(externalPort(follower));
                RespClient inside = connect(mainPort(follower))) {
            assertThat(call(outside, "SET a forwarded")).isEqualTo("OK");
            for (String query : List.of(
                    "CLUSTER SLOTS",
                    "CLUSTER SHARDS",
                    "CLUSTER NODES",
                    "ROLE",
                    "INFO replication",
                    "SENTINEL MASTERS",
                    "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
                    "SENTINEL REPLICAS mymaster",
                    "SENTINEL SENTINELS mymaster",
                    "SET a redirected")) {
                assertThat(call(outside, query))
                        .as(query)
                        .contains(OUTSIDE, Integer.toString(externalPort(leader)))
                        .doesNotContain(INSIDE);
                assertThat(call(inside, query))
                        .as(query)
                        .contains(INSIDE, Integer.toString(mainPort(leader)))
                        .doesNotContain(OUTSIDE);
            }
        }
    }

    @Test
    void sentinelEventsNameTheAddressesOfTheClientsPort() throws IOException {
        String former = cluster.leader();
        String follower = cluster.followers().getFirst();
        String next = cluster.followers().getLast();
        try (RespClient outside = connect(externalPort(follower));
                RespClient inside = connect(mainPort(follower))) {
            assertThat(call(outside, "SUBSCRIBE +switch-master")).startsWith("[subscribe");
            assertThat(call(inside, "SUBSCRIBE +switch-master")).startsWith("[subscribe");

            cluster.transferTo(next);

            String event = "[message, +switch-master, mymaster %1$s %2$d %1$s %3$d]";
            assertThat(outside.receive()).hasToString(event, OUTSIDE, externalPort(former), externalPort(next));
            assertThat(inside.receive()).hasToString(event, INSIDE, mainPort(former), mainPort(next));
        }
    }

    @Test
    void portInUseIsReportedWithItsSetting(@TempDir Path folder) throws IOException {
        try (ServerSocket taken = new ServerSocket(0)) {
            assertThatThrownBy(() -> TestServer.restarting(
                                    folder,
                                    "cluster.enabled=true",
                                    "cluster.nodes=[n1@127.0.0.1:" + TestPorts.free() + "]",
                                    "cluster.external_resp_port=" + taken.getLocalPort())
                            .close())
                    .hasMessageContaining(":" + taken.getLocalPort() + " (cluster.external_resp_port)");
        }
    }

    /** Runs last, because it leaves an unreachable shard group. A follower forwards these commands to its leader. */
    @Test
    @Order(Integer.MAX_VALUE)
    void redirectsToAnotherShardGroupNameTheAddressOfTheClientsPort() throws IOException {
        try (TestServer other = cluster.addGroupWith("b", settings("m1").toArray(String[]::new))) {
            for (String member : List.of(cluster.leader(), cluster.followers().getFirst())) {
                try (RespClient outside = connect(externalPort(member));
                        RespClient inside = connect(mainPort(member))) {
                    for (String command : List.of("SET b 1", "BLPOP b 1", "XREAD STREAMS b 0")) {
                        assertThat(call(outside, command)).contains("MOVED 3300 " + OUTSIDE + ":" + externalPort("m1"));
                        assertThat(call(inside, command)).contains("MOVED 3300 " + INSIDE + ":" + other.respPort());
                    }
                }
            }
        }
    }

    private static int externalPort(String member) {
        return EXTERNAL_PORTS.computeIfAbsent(member, _ -> TestPorts.free());
    }

    private static int mainPort(String member) {
        return cluster.member(member).respPort();
    }

    private static RespClient connect(int port) throws IOException {
        RespClient client = new RespClient(port, 30_000);
        assertThat(client.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
        return client;
    }

    private static String call(RespClient client, String command) throws IOException {
        return Objects.toString(client.call(command.split(" ", -1)));
    }
}
