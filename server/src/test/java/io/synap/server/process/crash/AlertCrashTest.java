package io.synap.server.process.crash;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.room.From;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SIGKILL of the leader while alerts fire: each group is notified, and with one id only. */
class AlertCrashTest {
    private static final int GROUPS = 15;

    private final TestHttpClient http = new TestHttpClient();

    @TempDir
    Path folder;

    @AfterEach
    void close() {
        http.close();
    }

    @Test
    @Tag("nightly")
    void everyAlertIsSentDespiteLeaderCrashesAndDuplicatesKeepTheSameNotificationId() throws IOException {
        try (ClusterProcesses cluster = new ClusterProcesses(folder)) {
            ServerProcess first = cluster.get(cluster.awaitLeader());
            assertThat(post(first, "", "{'id':'shop'}")).isEqualTo(201);
            assertThat(post(first, "/shop/alerts/channels", "{'id':'c','type':'room','room':'told'}"))
                    .isEqualTo(201);
            assertThat(
                            post(
                                    first,
                                    "/shop/alerts/rules",
                                    "{'id':'r','type':'rate','threshold':0,'group_by':['n'],'interval_ms':1000,'window_ms':3600000,'channels':['c']}"))
                    .isEqualTo(201);
            for (int round = 0; round < 3; round++) {
                ServerProcess leader = cluster.get(cluster.awaitLeader());
                for (int n = round * GROUPS; n < (round + 1) * GROUPS; n++) {
                    String line = "level=error msg=failed n=" + n;
                    Eventually.untilAskingRarely(() -> post(leader, "/shop/logs", line) == 200);
                    if (n % GROUPS == GROUPS / 2) {
                        awaitGroups(leader, n + 1);
                    }
                }
                leader.kill();
                cluster.startMissing();
            }
            assertThat(awaitGroups(cluster.get(cluster.awaitLeader()), 3 * GROUPS)
                            .values())
                    .allMatch(ids -> ids.size() == 1);
        }
    }

    /** The ids of the notifications of each group. */
    private static Map<String, Set<String>> awaitGroups(ServerProcess server, int groups) {
        Map<String, Set<String>> told = new HashMap<>();
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + server.httpPort())) {
            Eventually.untilAskingRarely(() -> {
                new LogProjectRooms(client, "shop")
                        .room("told")
                        .events(From.first())
                        .map(event -> SnakeCaseJson.read(event.value(), JsonNode.class))
                        .forEach(each -> each.findValuesAsText("n")
                                .forEach(n -> told.computeIfAbsent(n, group -> new HashSet<>())
                                        .add(each.path("id").asText())));
                return told.size() == groups;
            });
        }
        return told;
    }

    /** Returns the HTTP status, or 0 if there is no response. */
    private int post(ServerProcess server, String path, String body) {
        TestRequest request = TestRequest.to(server.httpPort(), "/api/v1/projects" + path)
                .timeout(Duration.ofSeconds(30))
                .post(body.replace('\'', '"'));
        return http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
                .handle((reply, killed) -> reply == null ? 0 : reply.statusCode())
                .join();
    }
}
