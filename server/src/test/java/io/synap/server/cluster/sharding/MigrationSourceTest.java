package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.MigrationRpcs.ShardChunkRequest;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A single server acts as the source in group 1, so that no poll changes its placements. */
@Timeout(60)
@Tag("ci")
final class MigrationSourceTest {
    private final TwoGroupCluster groups;
    private final TestServer server;
    private final DataNode node;

    MigrationSourceTest(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(folder).join();
        List<String> settings =
                List.of("persistence.dir=" + folder.resolve("source"), "http.enabled=false", "resp.port=0");
        server = TestServer.start(SynapConfig.load(null, Map.of(), settings));
        node = server.node();
    }

    @AfterEach
    void close() {
        server.close();
        groups.close();
    }

    @Test
    void outdatedMigrationLeavesASupersededCopy() throws Exception {
        groups.move("returned", 2);
        groups.move("returned", 1);
        Shard copy = node.engine().shard(TestCluster.shardOf("returned"));
        ShardPlacement leaving = new ShardPlacement(State.LEAVING, 2, 1);
        new ShardMigrationCommitter(node).setPlacement(copy.index(), ShardPlacement.INITIAL, leaving);

        resumeCutover(copy);
        assertThat(copy.placement().isSuperseded()).isTrue();
    }

    @Test
    void blockedClientIsWokenWhenItsShardReturnsBeforeTheMigrationIsConfirmed() throws Exception {
        int shard = TestCluster.shardOf("returned");
        AtomicBoolean isWoken = new AtomicBoolean();
        var _ = node.waiters()
                .add(
                        DataTypeStore.Kind.KEY,
                        List.of("returned".getBytes(StandardCharsets.UTF_8)),
                        _ -> isWoken.set(true),
                        () -> false);

        ShardMigrationCommitter committer = new ShardMigrationCommitter(node);
        ShardPlacement leaving = new ShardPlacement(State.LEAVING, 2, 1);
        committer.setPlacement(shard, ShardPlacement.INITIAL, leaving);
        committer.setPlacement(shard, leaving, new ShardPlacement(State.ARRIVING, 2, 1));

        assertThat(isWoken).isTrue();
    }

    /** The discovery waits for each member that does not answer. */
    @Test
    void slowDiscoveryOfTheTargetLeaderDoesNotCountAsClockSkew() throws Exception {
        DataNode source = groups.node(1);
        int shard = TestCluster.shardOf("moved");
        RaftGroupClient raftClient = new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(1))), null);
        ShardLeaderClientFactory clients = new ShardLeaderClientFactory(source, raftClient);
        Supplier<List<ClusterMember>> slowDiscovery = () -> {
            assertThat(source.scheduler().trySleep(Duration.ofMillis(1_200))).isTrue();
            return clients.members(2);
        };

        try (ShardLeaderClient target = new ShardLeaderClient(
                raftClient, 2, slowDiscovery, clients::topology, ShardLeaderClientFactory.TIMEOUT)) {
            ShardMigrationCommitter committer = new ShardMigrationCommitter(source);
            new MigrationSource(source, groups.member(1).log(), committer, target, shard, 2).run();
        }

        assertThat(groups.node(2).engine().shard(shard).isServed()).isTrue();
    }

    @Test
    void migrationKeepsTheLogThatItNeedsBeyondTheBacklogLimit() {
        TestServer source = groups.member(1);
        source.log().retentionHolds().setBytesMax(1);
        AtomicInteger chunks = new AtomicInteger();
        AtomicInteger attempts = new AtomicInteger();
        MigrationProbe target = new MigrationProbe(groups.member(2));
        target.intercept(MigrationRpcs.BEGIN_SHARD.name(), real -> request -> {
            attempts.incrementAndGet();
            return real.handle(request);
        });
        target.beforePiece(() -> {
            boolean isImage = chunks.getAndIncrement() == 0;
            for (int i = 0; isImage && i < 4; i++) {
                source.log().requestSegmentRoll();
                groups.call(1, "INCR", "moved");
                new MigrationProbe(source).snapshotTwice();
            }
        });

        groups.move("moved", 2);

        assertThat(attempts).hasValue(1);
        assertThat(groups.call(2, "INCR", "moved")).isEqualTo(5L);
    }

    /** At a distance, the writes during one round exceed what would start the cutover on a fast network. */
    @Test
    void cutoverOfABusyShardBeginsWhenItsRoundsStopShrinking() {
        String write = "x".repeat(100_000);
        AtomicInteger rounds = new AtomicInteger();
        new MigrationProbe(groups.member(2)).intercept(MigrationRpcs.SHARD_CHUNK.name(), real -> request -> {
            if (((ShardChunkRequest) request).action() == MigrationTarget.THEN_LOAD) {
                rounds.incrementAndGet();
                groups.call(1, "APPEND", "moved", write);
                // The write is in the log files afterwards, so the next round reads it.
                new MigrationProbe(groups.member(1)).snapshotTwice();
            }
            return real.handle(request);
        });

        groups.move("moved", 2);

        assertThat(rounds).hasValueBetween(2, 4);
        assertThat(groups.call(2, "STRLEN", "moved")).isEqualTo((long) rounds.get() * write.length());
    }

    private void resumeCutover(Shard shard) throws IOException, InterruptedException {
        RaftGroupClient raftClient = new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(1))), null);
        try (ShardLeaderClient target = new ShardLeaderClientFactory(groups.node(1), raftClient).leaderClient(2)) {
            ShardMigrationCommitter committer = new ShardMigrationCommitter(node);
            new MigrationSource(node, server.log(), committer, target, shard.index(), 2).run();
        }
    }
}
