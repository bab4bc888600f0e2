package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.grid.SignedGrid;
import io.synap.server.lifecycle.InMemoryGrid;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** A backup of one of two running groups is started as a third server, which has other addresses but the same grid. */
@Timeout(120)
@Tag("ci")
class GroupCopyGuardTest {
    private static final int COPY = 3;

    private final InMemoryGrid grid = new InMemoryGrid();
    private Path folder;
    private ShardGroupCluster groups;

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new ShardGroupCluster(folder, COPY, null, grid.settings());
        groups.startWith(grid::start);
        groups.startFirst(2);
        groups.add(2);
        groups.awaitKnown(2);
        groups.move("second", 2);
        groups.call(1, "SET", "first", "live");
        groups.call(2, "SET", "second", "live");
    }

    @AfterEach
    void stop() {
        groups.close();
        grid.close();
    }

    private void awaitRecord(int group) {
        Eventually.until(() -> groups.node(group).records().get(GroupCopyGuard.RECORD) != null);
    }

    /** Returns the reply to the backup, and the report of the restore. */
    private List<String> restore(int group) throws IOException {
        awaitRecord(group);
        String reply = groups.post(group, "/backups?name=drill", "");
        BackupReport report = BackupRestorer.restore(
                folder.resolve("group" + group + "/backups/drill"),
                folder.resolve("group" + COPY),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(1));
        return List.of(reply, ShardGroupScope.addTo(report).describe());
    }

    private void startCopy() throws IOException {
        groups.start(COPY, "cluster.keep_data=true");
        groups.awaitLeader(COPY);
    }

    private void awaitPollOf(int group) {
        Eventually.until(() -> groups.node(COPY).groups().recognition().isCopy()
                || groups.node(COPY).groups().leader(group) != null);
    }

    private void assertRefused(String key, String notice) throws InterruptedException {
        groups.request(COPY, "DELETE", "/kv?confirm=all", "");
        assertLiveDataIsUnchanged();
        assertThat(groups.call(COPY, "SET", key, "copy")).asString().contains(notice);
        assertThat(groups.request(COPY, "DELETE", "/kv/" + key, ""))
                .startsWith("409")
                .contains(notice);
        try (JsonWebSocketClient socket = groups.socket(COPY, null)) {
            assertThat(socket.ask("kv.set", "{'key':'" + key + "','value':'copy'}")
                            .toString())
                    .contains(notice);
        }
        assertLiveDataIsUnchanged();
    }

    private void assertLiveDataIsUnchanged() {
        assertThat(groups.call(1, "GET", "first")).isEqualTo("live");
        assertThat(groups.call(2, "GET", "second")).isEqualTo("live");
    }

    @Test
    void serverStartedFromABackupCannotWriteToTheLiveCluster() throws Exception {
        assertThat(restore(1))
                .allSatisfy(text -> assertThat(text)
                        .contains("only shard group 1, without group 2")
                        .doesNotContain("verified"));
        startCopy();
        awaitPollOf(2);

        assertRefused("second", "copy of shard group 1");
        assertThat(groups.call(COPY, "CLUSTER", "NODES")).asString().hasLineCount(1);
        assertThat(groups.post(COPY, "/cluster/move", "{\"shard\":" + TestCluster.shardOf("second") + ",\"group\":1}"))
                .contains("copy of shard group 1");
        assertThat(groups.readiness(COPY)).startsWith("503").contains("lacks the data of group 2", "take-over 1");

        assertThat(groups.post(COPY, "/cluster/take-over", "{\"group\":1,\"lost\":[2]}"))
                .startsWith("200");
        assertThat(groups.call(COPY, "GETSET", "first", "copy")).isEqualTo("live");
        assertThat(groups.call(COPY, "GETSET", "second", "copy")).isNull();
        assertThat(groups.readiness(COPY)).startsWith("200");
        assertThat(groups.post(COPY, "/cluster/remove-group", "{\"group\":2}")).startsWith("200");
        Eventually.until(() -> !groups.node(COPY).groups().recognition().isCopy());
        assertLiveDataIsUnchanged();
    }

    @Test
    @Tag("nightly")
    void serverStartedFromABackupCannotChangeTheLiveClustersConfigOrTopology() throws Exception {
        restore(2);
        startCopy();
        awaitPollOf(1);
        String topology = groups.node(1).groups().topologyRecord();
        RaftGroupClient raftClient = new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(COPY))), null);
        ShardGroupNameClient registry =
                ShardGroupNameClient.find(raftClient, ClusterTopology.parseMembers(groups.nodeEntry(1)));

        assertThatThrownBy(() -> registry.register("east", groups.node(COPY))).hasMessageContaining("copy of");
        assertThat(groups.call(COPY, "CONFIG", "SET", "timeout", "700")).isEqualTo("OK");
        assertThat(groups.call(COPY, "CONFIG", "GET", "timeout")).isEqualTo(List.of("timeout", "700"));
        assertThat(backUpCopy())
                .as("the exit code of a member that lacks a group")
                .isOne();
        assertThat(groups.call(1, "CONFIG", "GET", "timeout")).isNotEqualTo(List.of("timeout", "700"));
        assertThat(groups.post(COPY, "/cluster/rebalance", "{}")).contains("copy of");
        assertThat(groups.post(COPY, "/cluster/add-group", "{\"nodes\":\"" + groups.nodeEntry(COPY) + "\"}"))
                .contains("copy of");
        assertRefused("first", "copy of shard group 2");

        assertThat(groups.node(1).groups().topologyRecord()).isEqualTo(topology);
        SignedGrid observer = grid.join(new GridNode("observer", "none", "observer:1"));
        Eventually.until(() -> observer.others().size() == 2);
    }

    @Test
    @Tag("nightly")
    void serverStartedFromABackupCannotWriteToTheLiveClusterEvenAfterForcedTakeover() throws Exception {
        restore(1);
        groups.stop(2);
        startCopy();
        assertThat(groups.post(COPY, "/cluster/take-over", "{\"group\":1,\"down\":[2]}"))
                .startsWith("200");
        groups.stop(COPY);
        groups.start(2);
        groups.awaitLeader(2);

        groups.start(COPY);
        groups.awaitLeader(COPY);
        awaitPollOf(2);

        assertRefused("second", "copy of shard group 1");
    }

    @Test
    @Tag("nightly")
    void operatorCanReplaceLostShardGroupWithItsRestoredBackup() throws IOException {
        restore(2);
        groups.stop(2);
        startCopy();
        awaitPollOf(1);

        assertThat(groups.tryAdd(COPY)).isEqualTo("200 {\"group\":2}");

        Eventually.untilAskingRarely(() -> "live".equals(groups.call(COPY, "GET", "second")));
        assertThat(groups.request(COPY, "GET", "/kv/first", "")).contains("live");
    }

    @Test
    @Tag("nightly")
    void shardGroupKeepsServingWhenAnotherGroupKnowsItByAnOutdatedAddress() throws Exception {
        awaitRecord(2);
        groups.stop(2);
        ClusterTopology known = ClusterTopology.of(groups.node(1).groups().topologyRecord());
        new ShardMigrationCommitter(groups.node(1))
                .storeTopology(known.with(2, ClusterTopology.parseMembers(groups.nodeEntry(COPY))));

        groups.start(2);
        groups.awaitLeader(2);

        assertThat(groups.request(2, "GET", "/kv/first", "")).contains("live");
    }

    @Test
    @Tag("nightly")
    void standaloneServerRestoredFromOneShardGroupServesOnlyThatGroupsKeys() throws Exception {
        groups.stop(2);
        BackupReport report =
                BackupCreator.create(folder.resolve("group2"), new DiskFileStore(), folder.resolve("group" + COPY));
        assertThat(ShardGroupScope.addTo(report).describe()).endsWith("intact; only shard group 2, without group 1");
        groups.start(2);
        groups.awaitLeader(2);

        groups.start(COPY, "cluster.enabled=false", "grid.enabled=false");

        assertThat(groups.call(COPY, "GET", "second")).isEqualTo("live");
        assertRefused("first", "copy of shard group 2");
        assertThat(backUpCopy()).isZero();
    }

    /** Runs {@code synap backup}, which must keep the copy's own group, and returns its exit code. */
    private int backUpCopy() {
        Path target = folder.resolve("backup-of-copy");
        int exitCode = new CommandLine(new RootCliCommand())
                .execute("backup", target.toString(), "--server=127.0.0.1:" + groups.httpPort(COPY));
        assertThat(target.resolve("MANIFEST")).exists();
        return exitCode;
    }

    @Test
    @Tag("nightly")
    void restoredShardGroupsReconnectWhenConfiguredByHostnameInsteadOfIpAddress() throws IOException {
        for (int group : List.of(1, 2)) {
            groups.stop(group);
            BackupCreator.create(
                    folder.resolve("group" + group), new DiskFileStore(), folder.resolve("backup" + group));
        }

        for (int group : List.of(1, 2)) {
            groups.start(
                    group,
                    "persistence.dir=" + folder.resolve("backup" + group),
                    "cluster.keep_data=true",
                    "cluster.nodes=[" + groups.nodeEntry(group).replace("127.0.0.1", "localhost") + "]");
        }

        Eventually.until(() -> groups.node(1).groups().recognition().isCopy()
                || groups.node(1).groups().leader(2) != null);
        assertThat(groups.node(1).groups().recognition().notice()).isEmpty();
        Eventually.untilAskingRarely(
                () -> groups.request(1, "GET", "/kv/second", "").contains("live"));
    }

    /** After a restart of containers, a stale DNS record can have the IP address of another member. */
    @Test
    @Tag("nightly")
    @EnabledOnOs(OS.LINUX)
    void nodeStartsEvenIfStaleDnsPointsItsAddressAtAnotherNode() throws IOException {
        groups.start(
                COPY,
                "grid.enabled=false",
                "cluster.host=127.0.0.2",
                "cluster.node=n2",
                "cluster.nodes=[" + groups.nodeEntry(1).replace("n1@", "n2@") + "]");

        assertThat(groups.node(COPY).failure()).isNull();
    }

    /** A second loopback address stands for another machine. */
    @Test
    @Tag("nightly")
    @EnabledOnOs(OS.LINUX)
    void restoredBackupRefusesToStartWithMemberAddressOfARunningServer() throws IOException {
        restore(1);

        assertThatThrownBy(() -> groups.start(
                        COPY,
                        "cluster.keep_data=true",
                        "cluster.host=127.0.0.2",
                        "cluster.nodes=[" + groups.nodeEntry(1) + "]"))
                .hasMessageContaining("another server runs as the member");
    }
}
