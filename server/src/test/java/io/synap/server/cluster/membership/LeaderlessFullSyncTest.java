package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader is lost during the full sync of a voter, and the others have no quorum without that voter. */
@Tag("nightly")
@Timeout(120)
final class LeaderlessFullSyncTest {
    // The voter asks the members in this order.
    private static final String AHEAD = "a";
    private static final String SOURCE = "b";
    private static final String LOST = "c";
    private static final String VOTER = "d";

    @TempDir
    Path folder;

    private final Map<String, TestServer> running = new HashMap<>();
    private String nodes = "";

    @AfterEach
    void stopAll() throws IOException {
        stop(List.copyOf(running.keySet()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clusterRegainsQuorumWithoutDataLossIfLeaderDiesDuringAVotersFullSync(boolean isFirstMemberAhead)
            throws IOException {
        List<String> others = isFirstMemberAhead ? List.of(AHEAD, SOURCE, LOST) : List.of(SOURCE, LOST);
        bootstrap(Stream.concat(others.stream(), Stream.of(VOTER)).toList());
        Path source = folder.resolve(SOURCE);
        Path lagging = folder.resolve("lagging");
        copy(source, lagging);
        int port = TestPorts.free();
        new ReplicaOfState("127.0.0.1:" + port, "", true, ShardSequenceVector.ZERO)
                .write(new DiskFileStore(), folder.resolve(VOTER));
        startVoterBehindALeaderThatStops(others);
        // The source has the acknowledged write in its Raft log, and has not applied it.
        Files.move(lagging.resolve("consensus"), folder.resolve("consensus"));
        Files.move(source.resolve("consensus"), lagging.resolve("consensus"));
        Files.move(source, folder.resolve("applied"));
        Files.move(lagging, source);

        if (isFirstMemberAhead) {
            start(AHEAD, "replication.enabled=false");
        }
        start(SOURCE, "replication.port=" + port);

        assertThat(awaitLeader().redis("GET", "key")).isEqualTo("late");
    }

    private void bootstrap(List<String> voters) throws IOException {
        nodes = voters.stream()
                .map(name -> name + "@127.0.0.1:" + TestPorts.free())
                .collect(Collectors.joining(","));
        for (String name : voters) {
            start(name);
        }
        replicate("early");
        stopAll();
    }

    /** The voter learns the sequences of a write, and cannot fetch it. */
    private void startVoterBehindALeaderThatStops(List<String> others) throws IOException {
        for (String name : others) {
            start(name, "replication.enabled=false");
        }
        replicate("late");
        start(VOTER);
        DataNode voter = node(Objects.requireNonNull(running.get(VOTER)));
        LeaderTracker tracker = Objects.requireNonNull(voter.leaderTracker());
        Eventually.until(() -> others.stream().anyMatch(tracker::isLeader));
        stop(others);
    }

    private void replicate(String value) {
        TestServer leader = awaitLeader();
        assertThat(leader.redis("SET", "key", value)).isEqualTo("OK");
        ShardSequenceVector written = node(leader).resumableSequences();
        for (TestServer each : running.values()) {
            Eventually.until(() -> written.isWithin(node(each).resumableSequences()));
        }
    }

    private void start(String name, String... more) throws IOException {
        Stream<String> cluster =
                Stream.of("cluster.enabled=true", "cluster.node=" + name, "cluster.nodes=[" + nodes + "]");
        String[] settings = Stream.concat(cluster, Stream.of(more)).toArray(String[]::new);
        running.put(name, TestServer.restarting(folder.resolve(name), settings));
    }

    private void stop(List<String> names) throws IOException {
        for (String name : names) {
            Objects.requireNonNull(running.remove(name)).close();
        }
    }

    private TestServer awaitLeader() {
        List<TestServer> members = List.copyOf(running.values());
        AtomicInteger turn = new AtomicInteger();
        Eventually.until(
                () -> node(members.get(turn.incrementAndGet() % members.size())).role() == ReplicationRole.PRIMARY);
        return members.get(turn.get() % members.size());
    }

    private static DataNode node(TestServer member) {
        return member.node();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path each : files.toList()) {
                Files.copy(each, to.resolve(from.relativize(each)));
            }
        }
    }
}
