package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.ConfigSource;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Settings and tokens hold on all members and spares, after a leader change and after a restart. */
@Timeout(180)
@Tag("ci")
class ClusterStateTest {
    private static final String EVENTS = "notify-keyspace-events";
    private static final String POLICY = "maxmemory-policy";
    private static final int VOTERS = 3;

    @TempDir
    Path folder;

    private final List<String> nodes = new ArrayList<>();
    private final List<TestServer> members = new ArrayList<>();
    private final TestHttpClient http = new TestHttpClient();

    @AfterEach
    void stop() {
        members.forEach(TestServer::close);
        http.close();
    }

    @Test
    void settingsAndTokensReplicateFromAnyMemberToAllMembers() throws Exception {
        for (int i = 0; i <= VOTERS; i++) {
            nodes.add("n" + i + "@127.0.0.1:" + TestPorts.free());
        }
        startNext();
        startNext();
        startNext();
        Eventually.until(() ->
                members.stream().allMatch(each -> each.node().featureLevel().recorded() > 0));
        members.removeLast().close();
        TestServer follower = members.get(1 - members.indexOf(leader()));
        aChangeReachesAMemberThatWasDown(follower);
        onlyReplicatedSettingsReachTheLeader(follower);
        aReloadCommitsOnlyEditedValues(follower);
        aSpareTakesChanges();
        tokensAndSettingsSurviveALeaderChangeAndARestart();
    }

    private void aChangeReachesAMemberThatWasDown(TestServer follower) throws IOException {
        Eventually.untilAskingRarely(() -> "OK".equals(follower.redis("CONFIG", "SET", "timeout", "700")));
        assertSetting(follower, "timeout", "700");
        assertSetting(leader(), "timeout", "700");

        startNext();
        awaitOnAll("timeout", "700");
    }

    private void onlyReplicatedSettingsReachTheLeader(TestServer follower) {
        assertThat(follower.redis("CONFIG", "SET", EVENTS, "KEA", "slowlog-max-len", "7"))
                .isEqualTo("OK");
        assertSetting(follower, EVENTS, "AKE");
        assertSetting(leader(), EVENTS, "AKE");
        assertSetting(follower, "slowlog-max-len", "7");
        assertSetting(leader(), "slowlog-max-len", "128");

        follower.ask("PUT /api/v1/config/memory.policy {\"value\":\"allkeys-lru\"}");
        assertThat(follower.ask("PUT /api/v1/config/memory.policy {\"value\":\"none\"}")
                        .toString())
                .contains("INVALID_ARGUMENT");
        assertSetting(leader(), POLICY, "allkeys-lru");
    }

    private void aReloadCommitsOnlyEditedValues(TestServer follower) throws IOException {
        Files.writeString(file(members.indexOf(follower)), "memory:\n  policy: volatile-lru\n");
        follower.instance().reload();
        assertSetting(follower, EVENTS, "AKE");
        assertSetting(follower, "slowlog-max-len", "128");
        assertSetting(leader(), POLICY, "volatile-lru");

        follower.ask("PUT /api/v1/config/memory.policy {\"value\":\"\"}");
        assertSetting(leader(), POLICY, "noeviction");
        assertSetting(follower, POLICY, "volatile-lru");
    }

    private void aSpareTakesChanges() throws IOException {
        startNext();
        awaitOnAll(EVENTS, "AKE");
        assertThat(members.getLast().redis("CONFIG", "SET", "timeout", "900")).isEqualTo("OK");
        awaitOnAll("timeout", "900");
    }

    private void tokensAndSettingsSurviveALeaderChangeAndARestart() throws Exception {
        TestServer former = leader();
        String login = "{\"username\":\"root\",\"password\":\"a-long-password\"";
        former.ask("POST /auth/users " + login + ",\"roles\":[\"admin\"]}");
        String token =
                former.ask("POST /auth/login " + login + "}").path("token").asText();
        for (TestServer each : members) {
            Eventually.holds(() -> http.ask(each, token, "GET /api/v1/config").has("settings"));
        }
        var _ = http.ask(former, token, "POST /api/v1/cluster/drain {\"node\":\"n" + members.indexOf(former) + "\"}");
        Eventually.until(() -> !leads(former));
        assertAcceptsAndNotifies(leader(), token);

        members.reversed().forEach(TestServer::close);
        // Alone, it has only its own folder.
        TestServer restarted = start(members.indexOf(former) == 0 ? 1 : 0);
        members.add(restarted);
        assertAcceptsAndNotifies(restarted, token);
    }

    private void assertAcceptsAndNotifies(TestServer member, String token) throws Exception {
        assertThat(http.ask(member, token, "GET /api/v1/config").toString())
                .contains("\"value\":\"KEA\",\"source\":\"cluster\"");
    }

    private void startNext() throws IOException {
        members.add(start(members.size()));
    }

    private TestServer start(int number) throws IOException {
        Path data = folder.resolve("n" + number);
        boolean spare = number == VOTERS;
        ConfigSource source = new ConfigSource(
                Files.writeString(file(number), ""),
                Map.of(),
                List.of(
                        "persistence.dir=" + data,
                        "persistence.segment_bytes=4mb",
                        "http.port=0",
                        "resp.port=0",
                        "replication.port=0",
                        "cluster.enabled=true",
                        "cluster.node=n" + number,
                        "cluster.spare=" + spare,
                        "cluster.nodes=" + (spare ? nodes : nodes.subList(0, VOTERS))));
        return TestServer.restarting(_ -> SynapServer.start(source.load()), data);
    }

    private Path file(int number) {
        return folder.resolve("n" + number + ".yml");
    }

    private TestServer leader() {
        Eventually.until(() -> members.stream().anyMatch(ClusterStateTest::leads));
        return members.stream().filter(ClusterStateTest::leads).findFirst().orElseThrow();
    }

    private static boolean leads(TestServer member) {
        return member.node().role() == ReplicationRole.PRIMARY;
    }

    private static void assertSetting(TestServer member, String name, String value) {
        assertThat(member.redis("CONFIG", "GET", name)).isEqualTo(List.of(name, value));
    }

    private void awaitOnAll(String name, String value) {
        for (TestServer each : members) {
            Eventually.untilAskingRarely(() -> List.of(name, value).equals(each.redis("CONFIG", "GET", name)));
        }
    }
}
