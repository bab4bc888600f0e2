package io.synap.server.process.cluster;

import static io.synap.server.process.ClusterProcesses.VOTING_ROLES;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Spares, which replace a lost voter. */
@Tag("nightly")
@Timeout(value = 400, unit = TimeUnit.SECONDS)
class ClusterSpareTest {
    private static final String SPARE = "cluster.spare=true";
    private static final String SOON = "cluster.replace_after_seconds=5";

    @TempDir
    Path folder;

    private ClusterProcesses members;

    @AfterEach
    void stop() {
        members.close();
    }

    @BeforeEach
    void start() throws IOException {
        members = new ClusterProcesses(folder);
    }

    private long count(int byMember, String role) {
        return Stream.of(members.status(byMember).split("\"role\":\"", -1))
                .filter(each -> each.matches("(" + role + ")\".*"))
                .count();
    }

    @Test
    void standbyNodeKeepsServingClientsAfterTheMemberItReplicatesFromFails() {
        int leader = members.write("a", "1");
        members.start(3, SPARE, "cluster.replace_after_seconds=0");
        members.awaitLog(3, "stands by");
        for (int i = 0; i <= 3; i++) {
            members.awaitShown(i, 3, "spare");
        }
        assertThat(members.call(3, "SET", "a", "2")).isEqualTo("OK");
        assertThat(members.http(3, "GET", "/kv/a?raw=true", "")).isEqualTo("200 2");
        Eventually.until(() -> "2".equals(members.callItself(3, "GET", "a")));
        assertThat(members.http(3, "POST", "/cluster/remove", "{\"node\":\"n3\"}"))
                .contains("stop its server");

        // It has copied the data of the leader.
        members.get(leader).kill();
        int next = members.write("a", "3");
        Eventually.until(() -> "OK".equals(members.call(3, "SET", "a", "4")));
        Eventually.until(() -> "4".equals(members.callItself(3, "GET", "a")));
        assertThat(members.get(3).log())
                .contains("is unreachable, so this server starts a full sync")
                .doesNotContain("this server replaces it");
        assertThat(members.data(3).toFile().list()).noneMatch(name -> name.startsWith("damaged-"));
        members.awaitShown(next, 3, "spare");

        // Without a leader its data becomes too old.
        members.get(next).kill();
        Eventually.until(() -> !"4".equals(members.callItself(3, "GET", "a")));
    }

    @Test
    void exactlyOneSpareReplacesLostVoterAndTheVoterRejoinsAsSpare() {
        int leader = members.write("a", "1");
        int lost = (leader + 1) % ClusterProcesses.COUNT;
        int third = (leader + 2) % ClusterProcesses.COUNT;
        IntStream.of(3, 4).parallel().forEach(each -> members.start(each, SPARE, SOON));
        IntStream.of(3, 4).forEach(each -> members.awaitLog(each, "stands by"));

        members.get(lost).kill();
        Eventually.until(() ->
                IntStream.of(3, 4).anyMatch(each -> members.get(each).log().contains("is a member of")));
        int winner = members.get(3).log().contains("is a member of") ? 3 : 4;
        members.awaitShown(leader, winner, VOTING_ROLES);
        members.awaitShown(leader, 7 - winner, "spare");
        assertThat(count(leader, VOTING_ROLES)).isEqualTo(3);

        members.start(lost, "cluster.replace_after_seconds=0");
        members.awaitLog(lost, "stands by as a spare");
        members.awaitShown(leader, lost, "spare");
        assertThat(count(leader, VOTING_ROLES)).isEqualTo(3);

        // The new voter is needed for a majority.
        members.get(7 - winner).kill();
        members.get(third).kill();
        Eventually.until(() -> "OK".equals(members.call(lost, "SET", "b", "2")));
        assertThat(members.call(winner, "GET", "a")).isEqualTo("1");
    }

    @Test
    void voterReplacedWhilePausedBecomesASpare() throws Exception {
        int paused = members.write("a", "1");
        members.start(3, SPARE, SOON);
        members.awaitLog(3, "stands by");

        members.get(paused).pause();
        members.awaitLog(3, "is a member of");
        members.get(paused).resume();
        members.awaitLog(paused, "stands by as a spare");

        // The former spare is promoted again after the loss of its disk.
        members.get(3).kill();
        members.wipe(3);
        members.get(paused).kill();
        members.start(3, SPARE);
        members.awaitLog(3, "is a member of the cluster, which has 3");
    }

    @Test
    void sixthNodeStaysOnStandbyUntilOneOfTheFiveVotersIsRemoved() throws IOException {
        members.close();
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            members.wipe(i);
        }
        String all =
                IntStream.range(0, 6).mapToObj(members::node).collect(Collectors.joining(",", "cluster.nodes=[", "]"));
        IntStream.range(0, 6).parallel().forEach(each -> members.start(each, all));
        int spare = awaitSpareBesideFiveVoters();
        if (spare != 5) {
            // Only a voter that starts after the first election can lose its place to the sixth name.
            assertThat(members.get(spare).log()).contains("has lost its data");
        }
        members.awaitLog(spare, "stands by as a spare, beside 5 voters");
        assertThat(members.call(spare, "SET", "a", "1")).isEqualTo("OK");

        int removed = spare == 4 ? 5 : 4;
        Eventually.until(() -> members.http(0, "POST", "/cluster/remove", "{\"node\":\"n" + removed + "\"}")
                .startsWith("200"));
        members.awaitLog(spare, "is a member of the cluster, which has 5");
    }

    private int awaitSpareBesideFiveVoters() {
        List<Integer> spares = new ArrayList<>();
        Eventually.untilAskingRarely(
                () -> members.answering(0, VOTING_ROLES).size() == 5 && spares.addAll(members.answering(0, "spare")));
        assertThat(spares).hasSize(1);
        return spares.getFirst();
    }
}
