package io.synap.containers;

import static io.synap.containers.Endpoints.api;
import static io.synap.containers.Endpoints.eventually;
import static io.synap.containers.Endpoints.prometheus;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The commands of {@code docs/operations/cluster.md} on {@code docker/compose.cluster.yaml}, under writes. */
@Timeout(1_200)
@Tag("nightly")
final class ComposeClusterTest {
    /** The commit of the last release. {@code .ci/nightly} makes its image. */
    private static final String RELEASE = "47417f3";

    private static final int RELEASED_FEATURE_LEVEL = 9;
    private static final int WRITES = 10_000;
    private static final int WRITES_PER_STEP = 300;
    private static final List<Integer> MEMBERS = List.of(1, 2, 3);

    private final ComposeProject compose = new ComposeProject("docker/compose.cluster.yaml");

    /** One history, because each start of a cluster takes a minute. */
    @Test
    void acknowledgedWritesSurviveAnUpgradeALeaderKillARecreatedLeaderAndGrowth() throws Exception {
        try (compose) {
            startReleasedVersion();
            Writers writers = new Writers();
            try (writers) {
                writers.awaitCount(WRITES_PER_STEP);
                upgrade();
                writers.awaitCount(writers.count() + WRITES_PER_STEP);
                killLeader(writers);
                recreateLeader();
                writers.awaitCount(Math.max(WRITES, writers.count() + WRITES_PER_STEP));
            }
            MEMBERS.forEach(writers::assertStoredOn);
            assertSentinelsNameTheLeadersPublishedPort();
            addSpare(writers);
            addGroup(writers);
            assertClusterClientFollowsRedirects();
        }
    }

    private void startReleasedVersion() throws IOException {
        Programs.run("bash", "-c", "docker/certificate \"$0\" synap{1..7}", ComposeProject.TLS.toString());
        // The manual gives the key to the containers' user, which needs root.
        Files.setPosixFilePermissions(
                ComposeProject.TLS.resolve("tls.key"), PosixFilePermissions.fromString("rw-r--r--"));
        Path released = Files.createDirectories(Path.of("target", RELEASE).toAbsolutePath());
        Programs.run("git", "archive", "--output", released + ".tar", RELEASE, "docker");
        Programs.run("tar", "--extract", "--file", released + ".tar", "--directory", released.toString());
        Programs.run("docker", "tag", ComposeProject.IMAGE + ":" + RELEASE, ComposeProject.PROJECT_IMAGE);
        new ComposeProject(released + "/docker/compose.cluster.yaml").run("up --detach --wait synap1 synap2 synap3");
        compose.run("up --detach prometheus");
        eventually("the level of the released version").until(() -> featureLevel() == RELEASED_FEATURE_LEVEL);
    }

    private void upgrade() {
        // In place of "docker compose build", which shares no layers with "docker build" and would take minutes.
        Programs.run("docker", "tag", ComposeProject.IMAGE, ComposeProject.PROJECT_IMAGE);
        MEMBERS.forEach(member -> compose.run("up --detach --wait synap" + member));
        String image = Programs.run("docker", "image", "inspect", "--format", "{{.Id}}", ComposeProject.IMAGE);
        for (int member : MEMBERS) {
            String container = compose.run("ps --quiet synap" + member);
            assertThat(Programs.run("docker", "container", "inspect", "--format", "{{.Image}}", container))
                    .isEqualTo(image);
        }
    }

    private void killLeader(Writers writers) {
        eventually("Prometheus scrapes the members")
                .untilAsserted(() -> assertThat(prometheus("up == 1", "instance"))
                        .containsExactlyInAnyOrder("synap1:15500", "synap2:15500", "synap3:15500"));
        String leader = "synap" + leader();
        compose.run("kill " + leader);
        writers.awaitCount(writers.count() + WRITES_PER_STEP);
        eventually("the alert for " + leader)
                .untilAsserted(() -> assertThat(downAlerts()).containsExactly(leader + ":15500"));
        compose.run("start " + leader);
        awaitHealthyMembers();
    }

    private void recreateLeader() {
        String leader = "synap" + leader();
        String container = compose.run("ps --quiet " + leader);
        compose.run("up --detach --wait --force-recreate " + leader);
        assertThat(compose.run("ps --quiet " + leader)).isNotEqualTo(container);
        awaitHealthyMembers();
    }

    private void addSpare(Writers writers) {
        compose.run("--profile spare up --detach synap4");
        eventually("the spare has joined")
                .untilAsserted(() -> assertThat(api(1, "cluster").findValuesAsText("role"))
                        .containsExactlyInAnyOrder("leader", "voter", "voter", "spare"));
        writers.assertReadableThrough(4);
    }

    private void addGroup(Writers writers) {
        compose.run("--profile g2 up --detach synap5 synap6 synap7");
        eventually("shards have migrated to the added group").untilAsserted(() -> {
            assertThat(api(1, "cluster/rebalance").path("state").asText()).isEqualTo("done");
            JsonNode added = api(1, "cluster/groups").at("/groups/1");
            assertThat(added.path("members")).hasSize(3);
            assertThat(added.path("keys").asInt()).isGreaterThan(WRITES / 4);
        });
        writers.assertReadableThrough(5);
        eventually("Prometheus scrapes all nodes, and the alert has ended").untilAsserted(() -> {
            assertThat(prometheus("up == 1", "instance")).hasSize(7);
            assertThat(downAlerts()).isEmpty();
        });
    }

    private static void assertSentinelsNameTheLeadersPublishedPort() {
        for (int member : MEMBERS) {
            eventually("the master of synap" + member)
                    .untilAsserted(() -> assertThat(redisCli(member, "SENTINEL get-master-addr-by-name mymaster"))
                            .isEqualTo(Endpoints.HOST + "\n" + Endpoints.respPort(leader())));
        }
    }

    /** Of these keys, some are in each shard group. */
    private static void assertClusterClientFollowsRedirects() {
        // Of the other group, a member lists only the leader.
        assertThat(redisCli(1, "CLUSTER NODES"))
                .doesNotContain("synap")
                .containsPattern("127\\.0\\.0\\.1:638[456]@\\d+ master");
        for (int key = 0; key < 20; key++) {
            assertThat(redisCli(1, "-c SET redirected:" + key + " value")).isEqualTo("OK");
            assertThat(redisCli(5, "-c GET redirected:" + key)).isEqualTo("value");
        }
    }

    private static String redisCli(int member, String words) {
        String command = "redis-cli -p " + Endpoints.respPort(member) + " " + words;
        return Programs.run(Map.of("REDISCLI_AUTH", Endpoints.KEY), List.of(command.split(" ", -1)));
    }

    private static void awaitHealthyMembers() {
        eventually("all members answer")
                .untilAsserted(() -> assertThat(api(1, "cluster").findValuesAsText("answers"))
                        .containsExactly("true", "true", "true"));
    }

    private static List<String> downAlerts() throws IOException, InterruptedException {
        return prometheus("ALERTS{alertname='SynapDown', alertstate='firing'}", "instance");
    }

    private static int featureLevel() throws IOException, InterruptedException {
        return api(1, "cluster").path("feature_level").asInt();
    }

    private static int leader() {
        String name = eventually("a leader")
                .until(() -> api(1, "cluster").path("leader").asText(), each -> !each.isEmpty());
        return Integer.parseInt(name.substring(1));
    }
}
