package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Random;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RemovedGroupReadinessTest {
    @Test
    void emptyShardGroupPassesTheReadinessProbeUntilItIsRemovedFromTheCluster(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(folder).join()) {
            assertThat(groups.readiness(2)).startsWith("200");

            assertThat(groups.post(1, "/cluster/remove-group", "{\"group\":2}")).startsWith("200");

            Eventually.untilAskingRarely(() -> groups.readiness(2).contains("group 2 does not belong to the cluster"));
            assertThat(groups.readiness(2)).startsWith("503");
            assertThat(groups.readiness(1)).startsWith("200");
        }
    }

    @Test
    @Tag("nightly")
    void nonVoterOfGroupWithoutShardsIsReadyUntilTheGroupIsRemoved(@TempDir Path folder) throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 3, null)) {
            groups.startFirst(2);
            groups.add(2);
            // At its first start the spare is empty, and has all shards until its full sync.
            try (var _ = startSecondMember(groups, folder, 3, true)) {
                awaitReadiness(groups, 3, "200.*");
            }
            try (var _ = startSecondMember(groups, folder, 3, true)) {
                awaitReadiness(groups, 3, "200.*");

                assertThat(groups.post(1, "/cluster/remove-group", "{\"group\":2}"))
                        .startsWith("200");

                awaitReadiness(groups, 3, "503.*group 2 does not belong to the cluster.*");
            }
        }
    }

    @Test
    @Tag("nightly")
    void serverRestoredFromBackupIsNotReadyWhileTheOriginalShardGroupStillRuns(@TempDir Path folder)
            throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 3, null)) {
            restoreAsThirdNode(groups, folder, 2);
            groups.start(3, "cluster.keep_data=true");
            groups.awaitLeader(3);
            Eventually.until(() -> groups.node(3).groups().recognition().isCopy());

            assertThat(groups.readiness(3)).startsWith("503").contains("copy of shard group 2");
        }
    }

    @Test
    @Tag("nightly")
    void restoredCopyOfARunningShardGroupIsNotReadyUntilOperatorForcesTakeover(@TempDir Path folder)
            throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 4, null)) {
            restoreAsThirdNode(groups, folder, 1);
            try (var _ = startSecondMember(groups, folder, 4, false)) {
                groups.start(3, pair(groups, 3, 4), "cluster.keep_data=true");
                awaitReadiness(groups, 3, "503.*copy of shard group 1.*");
                awaitReadiness(groups, 4, "503.*copy of shard group 1.*");

                assertThat(groups.post(3, "/cluster/take-over", "{\"group\":1,\"lost\":[2]}"))
                        .startsWith("200");
                awaitReadiness(groups, 4, "200.*");
            }
        }
    }

    private static void restoreAsThirdNode(ShardGroupCluster groups, Path folder, int group) throws IOException {
        groups.startFirst(2);
        groups.add(2);
        Eventually.until(() -> groups.node(group).records().get(GroupCopyGuard.RECORD) != null);
        assertThat(groups.post(group, "/backups?name=drill", "")).startsWith("20");
        var _ = BackupRestorer.restore(
                folder.resolve("group" + group + "/backups/drill"),
                folder.resolve("group3"),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(1));
    }

    /** Starts a node in the group of the preceding one. It restarts after its full sync. */
    private static TestServer startSecondMember(ShardGroupCluster groups, Path folder, int node, boolean isSpare)
            throws IOException {
        return TestServer.restarting(
                folder.resolve("second"),
                "http.port=" + groups.httpPort(node),
                "cluster.enabled=true",
                "cluster.node=n2",
                "cluster.spare=" + isSpare,
                pair(groups, node - 1, node));
    }

    private static void awaitReadiness(ShardGroupCluster groups, int node, String pattern) {
        Eventually.untilAskingRarely(() -> {
            try {
                return groups.readiness(node).matches(pattern);
            } catch (CompletionException e) {
                return false;
            }
        });
    }

    /** The setting that makes two nodes n1 and n2 of one group. */
    private static String pair(ShardGroupCluster groups, int first, int second) {
        return "cluster.nodes=[" + groups.nodeEntry(first) + ","
                + groups.nodeEntry(second).replace("n1@", "n2@") + "]";
    }
}
