package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The retries of a follower's client. A refused attempt leaves no state, so the tests begin with the second attempt. A
 * second shard group has the names with {@code {far}}.
 */
@Tag("ci")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OvertakenRetryTest {
    private static ThreeVoterCluster cluster;
    private static TestServer other;
    private static int sessionCount;

    private JsonWebSocketClient socket;
    private int session;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder);
        other = cluster.addGroupWith("far");
    }

    @AfterAll
    static void stop() throws IOException {
        other.close();
        cluster.close();
    }

    @BeforeEach
    void connect() {
        socket = cluster.socket(cluster.followers().getFirst(), "/ws");
        session = nextSession();
    }

    private static int nextSession() {
        return ++sessionCount;
    }

    @AfterEach
    void closeClients() throws Exception {
        cluster.closeClients();
    }

    private String envelope(int number, int attempt, String command, String payload) {
        return "{'session':'%032x','number':%d,'answered_below':1,'attempt':%d,'command':'%s','payload':%s}"
                .formatted(session, number, attempt, command, payload);
    }

    private JsonNode send(int number, int attempt, String command, String payload) throws InterruptedException {
        socket.sendMessage(envelope(number, attempt, command, payload));
        return socket.next();
    }

    private JsonNode set(int number, int attempt, String key) throws InterruptedException {
        return send(number, attempt, "kv.set", "{'key':'%s','value':'v%d'}".formatted(key, number));
    }

    private String valueOf(String key) throws InterruptedException {
        return succeeded(socket.ask("kv.get", "{'key':'" + key + "'}")).toString();
    }

    private static void assertPassed(JsonNode reply) {
        assertThat(reply.toString()).contains("SESSION_NUMBER_PASSED", "a later request of its session");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{near}overtaken", "{far}overtaken"})
    void retryIsNotExecutedAfterALaterWrite(String key) throws InterruptedException {
        var _ = succeeded(set(3, 1, key));

        assertPassed(set(1, 2, key));
        assertPassed(send(2, 2, "redis.call", "{'args':['SET','" + key + "','v2']}"));

        assertThat(valueOf(key)).contains("v3");
        var _ = succeeded(set(4, 1, key));
    }

    @Test
    void retriesInTheirOrderAreExecutedAndRepeatsReturnTheirResults() throws InterruptedException {
        JsonNode first = succeeded(set(1, 2, "{near}ordered"));
        var _ = succeeded(set(2, 2, "{near}ordered"));

        assertThat(succeeded(set(1, 3, "{near}ordered"))).isEqualTo(first);
        assertThat(valueOf("{near}ordered")).contains("v2");
    }

    @Test
    void overtakenDeleteAcrossGroupsRemovesNoLaterValue() throws InterruptedException {
        var _ = succeeded(set(2, 1, "{far}split"));

        assertPassed(send(1, 2, "kv.mdel", "{'keys':['{near}split','{far}split']}"));

        assertThat(valueOf("{far}split")).contains("v2");
    }

    @Test
    void readsRateLimitsAndHttpRequestsMayBeOvertaken() throws InterruptedException {
        var _ = succeeded(set(4, 1, "{near}free"));

        var _ = succeeded(send(1, 2, "redis.call", "{'args':['GET','{near}free']}"));
        var _ = succeeded(send(2, 2, "limit.take", "{'key':'{near}limit','rate':2,'burst':3}"));
        String post = envelope(3, 2, "kv.incr", "{'key':'{near}posted'}").replace('\'', '"');
        assertThat(cluster.request(cluster.leader(), "POST", "/command", post, KEY)
                        .join()
                        .body())
                .startsWith("{\"success\":true");
    }
}
