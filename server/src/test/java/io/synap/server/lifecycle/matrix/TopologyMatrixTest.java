package io.synap.server.lifecycle.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.lifecycle.matrix.MatrixRow.Part;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the rows of {@code feature-matrix.txt} on each {@link Topology}. {@code -Dsynap.rows=REGEX} selects rows. */
@Timeout(600)
@Tag("ci")
class TopologyMatrixTest {
    private static final int EVENTS_PER_SUBSCRIPTION = 6;
    private static final String NO_LOGS = "logs.enabled=false";

    @TempDir
    Path folder;

    @Test
    void everyDifferenceOfTheManualIsTested() {
        Set<String> tested = new HashSet<>(Set.of(Topology.RETRY, Topology.UNKNOWN_OUTCOME, Topology.RESUBSCRIBE));
        lines(Part.DIFFERS).forEach(tested::add);
        lines(Part.COMPARE)
                .filter(step -> step.contains(" | "))
                .forEach(step -> tested.add(step.replaceFirst(".* \\| (\\S+) .*", "$1")));

        assertThat(tested).hasSameElementsAs(Topology.DIFFERENCES.keySet());
    }

    @Test
    void everyCommandOnSeveralKeysIsCompared() {
        Set<String> furtherKeys = Set.of("keys", "pairs", "destination");

        assertThat(CommandCatalogue.ALL)
                .filteredOn(command -> command.isCallableByName()
                        && command.resourceArguments().stream().anyMatch(each -> furtherKeys.contains(each.argument())))
                .extracting(CommandSpec::name)
                .isNotEmpty()
                .isSubsetOf(
                        lines(Part.COMPARE).map(step -> step.split(" ", 2)[0]).toList());
    }

    private static Stream<String> lines(Part part) {
        return MatrixRow.ALL.stream().flatMap(row -> row.lines(part).stream());
    }

    @Test
    @Tag("nightly")
    void everyFeatureWorksOnFourEventLoops() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.EVENT_LOOPS);
                TestServer server = TestServer.restarting(
                        folder.resolve("data"), FeatureMatrixTest.NOTIFICATIONS, adminKey(), "server.event_loops=4")) {
            runAll(matrix, matrix.client(server), matrix.client(server));
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureWorksThroughAFollower() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.FOLLOWER);
                ThreeVoterCluster cluster = new ThreeVoterCluster(folder, FeatureMatrixTest.NOTIFICATIONS)) {
            List<TestServer> followers = followers(cluster);
            runAll(matrix, matrix.client(followers.getFirst()), matrix.client(followers.getLast()));
        }
    }

    private static void runAll(FeatureMatrix matrix, MatrixClient client, MatrixClient other) throws Exception {
        matrix.compare(client, other);
        matrix.create(client);
        matrix.concurrently("copy of the accounts", row -> row.own(other).awaitReply("PING", "PONG"));
        matrix.assertContinues("at another address", other);
        matrix.use(client);
        matrix.delete(other);
    }

    @Test
    void requestsAcrossShardGroupsDifferOnlyAsTheManualSays() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.SHARDED);
                TwoGroupCluster groups = startGroups(NO_LOGS)) {
            groups.join().move("{far}", 2);
            matrix.compare(matrix.client(groups.member(1)), matrix.client(groups.member(2)));
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureWorksWhileItsShardsMigrate() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.SHARDED);
                TwoGroupCluster groups = startGroups(FeatureMatrixTest.NOTIFICATIONS);
                ShardMover mover = new ShardMover(groups.join())) {
            MatrixClient first = matrix.client(groups.member(1));
            MatrixClient second = matrix.client(groups.member(2));
            matrix.concurrently("grants", row -> {
                row.narrow(first);
                row.own(second).awaitReply("PING", "PONG");
                row.migrateDuringSteps(mover);
            });
            matrix.inTurn("create", row -> row.run(Part.CREATE, first));
            matrix.concurrently("in the other group", row -> row.assertUnchanged(second));
            matrix.inTurn("subscribe", row -> {
                if (row.subscribes()) {
                    row.subscribe(second, Part.SUBSCRIBE);
                    for (int i = 0; i < EVENTS_PER_SUBSCRIPTION; i++) {
                        row.publish(second);
                        row.receiveAcrossMigrations(second);
                    }
                    row.close();
                }
            });
            matrix.inTurn("use", row -> row.run(Part.USE, second));
            matrix.inTurn("delete", row -> row.delete(first));
        }
    }

    @Test
    @Tag("nightly")
    void allCommandsReplyAlikeInAGroupWithoutShards() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.SHARDED);
                TestServer single = TestServer.restarting(folder.resolve("data"), adminKey(), NO_LOGS);
                TwoGroupCluster groups = startGroups(NO_LOGS)) {
            MatrixClient client = matrix.client(groups.join().member(2));
            CatalogueComparison.assertSameReplies(matrix.client(single), client);
        }
    }

    @Test
    @Tag("nightly")
    void allCommandsReplyAlikeThroughAFollower() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Topology.FOLLOWER);
                TestServer single = TestServer.restarting(folder.resolve("data"), adminKey(), NO_LOGS);
                ThreeVoterCluster cluster = new ThreeVoterCluster(folder, NO_LOGS)) {
            CatalogueComparison.assertSameReplies(
                    matrix.client(single), matrix.client(followers(cluster).getFirst()));
        }
    }

    private static List<TestServer> followers(ThreeVoterCluster cluster) {
        var _ = cluster.leader();
        return cluster.followers().stream().map(cluster::member).toList();
    }

    private TwoGroupCluster startGroups(String setting) throws IOException {
        TwoGroupCluster groups = new TwoGroupCluster(folder, setting, adminKey());
        groups.authorize("Bearer " + ThreeVoterCluster.KEY);
        return groups;
    }

    private String adminKey() throws IOException {
        return "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ThreeVoterCluster.KEY);
    }
}
