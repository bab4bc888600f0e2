package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.Eventually;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.quota.QuotaSettlement;
import io.synap.server.lifecycle.InMemoryGrid;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A request counts once, however many nodes it passes. A listener on the grid adds up what the nodes report. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuotaCountingClusterTest {
    private static final String ELSEWHERE = "elsewhere";
    private static final String GRANTS = "'permissions':[{'resource':'kv:*','actions':['read','write']}]";
    private static final int REQUESTS = 10;
    private static final Map<String, Map<Long, Integer>> SPENT_BY_NODE = new ConcurrentHashMap<>();

    private static InMemoryGrid grid;
    private static ThreeVoterCluster cluster;
    private static TestServer secondGroup;

    private String key;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        grid = new InMemoryGrid();
        var _ = grid.join(new GridNode("listener", "none", "127.0.0.1:1"))
                .consume(QuotaSettlement.GENERAL_TOPIC, QuotaCountingClusterTest::add);
        String[] settings =
                grid.settings("cluster.reads=member", "rate_limit.enabled=true", "rate_limit.burst_size=100000");
        cluster = new ThreeVoterCluster(grid::start, folder, settings);
        var _ = cluster.leader();
        // With the same grid.group, its founder would join the first group.
        grid.stop();
        secondGroup = cluster.addGroupWith(ELSEWHERE, settings);
        grid.merge();
    }

    @AfterAll
    static void stop() throws Exception {
        cluster.closeClients();
        cluster.close();
        secondGroup.close();
        grid.close();
    }

    @BeforeEach
    void createKey() {
        key = newKey();
    }

    private static String newKey() {
        return newKey(GRANTS);
    }

    private static String newKey(String fields) {
        String created = cluster.call(cluster.leader(), "apikey.create", "{'name':'counted'," + fields + "}")
                .path("key")
                .path("key")
                .asText();
        Eventually.until(() -> nodes().stream().allMatch(node -> "OK".equals(node.redis("AUTH", created))));
        return created;
    }

    private static void add(GridNode sender, byte[] report) {
        Map<Long, Integer> spent = SPENT_BY_NODE.computeIfAbsent(sender.name(), _ -> new ConcurrentHashMap<>());
        for (ByteBuffer entries = ByteBuffer.wrap(report); entries.hasRemaining(); ) {
            spent.merge(entries.getLong(), entries.getInt(), Integer::sum);
        }
    }

    private static List<TestServer> nodes() {
        List<TestServer> all = new ArrayList<>(List.of(secondGroup));
        ThreeVoterCluster.VOTERS.forEach(name -> all.add(cluster.member(name)));
        return all;
    }

    private static String account(String credential) {
        return cluster.member("n1")
                .accounts()
                .verifyAuth("", credential, "127.0.0.1")
                .join()
                .quotaOwner();
    }

    private static long id(String credential) {
        return QuotaSettlement.clientId(new ReplicationSecret(""), account(credential));
    }

    /**
     * Returns the reported tokens. A node reports its clients in request order, so a later client serves as an end
     * marker.
     */
    private int reportedTokens() throws IOException {
        String marker = newKey();
        for (TestServer node : nodes()) {
            try (RespClient redis = new RespClient(node.respPort())) {
                assertThat(redis.call("AUTH", marker)).isEqualTo("OK");
                assertThat(redis.call("TIME")).isNotNull();
            }
        }
        long markerId = id(marker);
        Eventually.until(() -> SPENT_BY_NODE.values().stream()
                        .filter(spent -> spent.containsKey(markerId))
                        .count()
                == nodes().size());
        long clientId = id(key);
        return SPENT_BY_NODE.values().stream()
                .mapToInt(spent -> spent.getOrDefault(clientId, 0))
                .sum();
    }

    private static String member(String role) {
        return role.equals("leader") ? cluster.leader() : cluster.followers().getFirst();
    }

    @ParameterizedTest
    @CsvSource({"leader, here", "follower, here", "leader, elsewhere", "follower, elsewhere"})
    void httpRequestIsChargedToRateLimitOnceEvenIfForwarded(String role, String name) throws IOException {
        for (int i = 0; i < REQUESTS; i += 2) {
            String write = "{'command':'kv.set','payload':{'key':'" + name + "','value':'v'}}";
            assertThat(cluster.request(member(role), "POST", "/command", write, key)
                            .join()
                            .body())
                    .startsWith("{\"success\":true");
            assertThat(cluster.request(member(role), "GET", "/kv/" + name + "/exists", "", key)
                            .join()
                            .statusCode())
                    .isEqualTo(200);
        }
        assertThat(reportedTokens()).isEqualTo(REQUESTS);
    }

    @ParameterizedTest
    @CsvSource({"leader, here", "follower, here", "leader, elsewhere", "follower, elsewhere"})
    void webSocketRequestIsChargedToRateLimitOnceEvenIfForwarded(String role, String name) throws Exception {
        JsonWebSocketClient socket = cluster.socket(member(role), "/ws", key);
        for (int i = 0; i < REQUESTS; i += 2) {
            ThreeVoterCluster.succeeded(socket.ask("kv.set", "{'key':'" + name + "','value':'v'}"));
            ThreeVoterCluster.succeeded(socket.ask("kv.get", "{'key':'" + name + "'}"));
        }
        int handshakes = 1;
        assertThat(reportedTokens()).isEqualTo(handshakes + REQUESTS);
    }

    @ParameterizedTest
    @CsvSource({"leader", "follower"})
    void redisCommandIsChargedToRateLimitOnceEvenIfForwarded(String role) throws IOException {
        try (RespClient redis = new RespClient(cluster.member(member(role)).respPort())) {
            assertThat(redis.call("AUTH", key)).isEqualTo("OK");
            assertThat(redis.call("SELECT", "1")).isEqualTo("OK");
            for (int i = 0; i < REQUESTS; i += 2) {
                assertThat(redis.call("SET", "here", "v")).isEqualTo("OK");
                assertThat(redis.call("GET", "here")).isEqualTo("v");
            }
        }
        int selects = 1;
        assertThat(reportedTokens()).isEqualTo(selects + REQUESTS);
    }

    @Test
    void keysOfOneUserAreChargedToOneQuotaOnAllNodesOfAllGroups() throws IOException {
        var _ = cluster.call(cluster.leader(), "user.create", "{'username':'ann'," + GRANTS + "}");
        for (TestServer node : nodes()) {
            key = newKey("'username':'ann'");
            try (RespClient redis = new RespClient(node.respPort())) {
                assertThat(redis.call("AUTH", key)).isEqualTo("OK");
                assertThat(redis.call("TIME")).isNotNull();
            }
        }
        assertThat(reportedTokens()).isEqualTo(nodes().size());
    }

    @Test
    void usageReportsSentBetweenNodesRevealNeitherApiKeyNorAccountNorIpAddress() throws IOException {
        Supplier<List<byte[]>> messages = grid.capture();
        cluster.request(cluster.leader(), "GET", "/kv/here/exists", "", key).join();

        assertThat(reportedTokens()).isEqualTo(1);
        assertThat(messages.get())
                .map(each -> new String(each, StandardCharsets.ISO_8859_1))
                .filteredOn(each -> each.contains(QuotaSettlement.GENERAL_TOPIC))
                .isNotEmpty()
                .allSatisfy(each -> assertThat(each).doesNotContain(key, account(key), "127.0.0.1"));
    }
}
