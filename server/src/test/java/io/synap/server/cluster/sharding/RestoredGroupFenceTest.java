package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Group 1 of two is backed up. One of its shards leaves, and then it is restored. */
@Timeout(120)
@Tag("nightly")
class RestoredGroupFenceTest {
    private Path folder;
    private ShardGroupCluster groups;

    @BeforeEach
    void backUp(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new ShardGroupCluster(folder, 3, null);
        groups.startFirst(2);
        groups.add(2);
        groups.awaitKnown(2);
        groups.call(1, "MSET", "{left}key", "old", "{stayed}key", "old");
        groups.stop(1);
        BackupCreator.create(folder.resolve("group1"), new DiskFileStore(), folder.resolve("backup"));
        groups.start(1);
        groups.awaitLeader(1);
        groups.awaitKnown(2);
    }

    /** Moves the shard to the last group, which is added if it is the third. Then it restores group 1 while one group is down. */
    private void restore(int last, int down) throws IOException {
        if (last == 3) {
            addThirdGroup();
        }
        groups.move("{left}", last);
        groups.call(last, "SET", "{left}key", "later");
        groups.stop(down);
        groups.stop(1);
        restoreFolder("backup", "restored");
        startRestored(true);
    }

    private void addThirdGroup() throws IOException {
        groups.start(3);
        groups.awaitLeader(3);
        groups.add(3);
        groups.awaitKnown(3);
    }

    private void restoreFolder(String backup, String target) throws IOException {
        BackupRestorer.restore(
                folder.resolve(backup),
                folder.resolve(target),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(target.hashCode()));
    }

    private void startRestored(boolean keepsData) throws IOException {
        groups.stop(1);
        groups.start(1, "persistence.dir=" + folder.resolve("restored"), "cluster.keep_data=" + keepsData);
        groups.awaitLeader(1);
    }

    private String takeOver(String fields) {
        return groups.post(1, "/cluster/take-over", "{\"group\":1," + fields + "}");
    }

    private void assertServesOnlyWhatHasStayed(int owner) {
        Eventually.untilAskingRarely(() -> "old".equals(groups.call(1, "GET", "{stayed}key")));
        assertThat(groups.call(1, "GET", "{left}key")).asString().contains("MOVED");
        assertThat(groups.call(owner, "GET", "{left}key")).isEqualTo("later");
    }

    @AfterEach
    void stop() {
        groups.close();
    }

    @Test
    void restoredGroupServesNoShardUntilOtherGroupConfirmsShardOwnership() throws IOException {
        restore(2, 2);
        assertThat(groups.call(1, "SET", "{left}key", "lost")).asString().contains("TRYAGAIN", "restored");
        startRestored(false);
        assertThat(groups.node(1).groups().servedShards()).isZero();

        groups.start(2);

        assertServesOnlyWhatHasStayed(2);
    }

    @Test
    void returningGroupRejectsWritesToAShardThatWasReassignedWhileItWasDown() throws IOException {
        restore(2, 2);
        assertThat(takeOver("\"lost\":[2]")).isEqualTo("200 {\"shards\":0}");
        assertThat(groups.call(1, "GETSET", "{left}key", "again")).isEqualTo("old");

        startRestored(false);
        groups.start(2);

        assertKeptButRefused(2, "left");
        assertThat(groups.call(1, "GET", "{left}key")).isEqualTo("again");
    }

    @Test
    void forcedTakeoverIsRefusedWhileAnotherGroupStillHoldsAnOlderCopyOfTheShard() throws Exception {
        addThirdGroup();
        groups.move("{left}", 2);
        groups.stop(2);
        BackupCreator.create(folder.resolve("group2"), new DiskFileStore(), folder.resolve("backup2"));
        groups.start(2);
        groups.awaitLeader(2);
        groups.move("{left}", 3);
        groups.stop(3);
        groups.stop(2);
        restoreFolder("backup2", "restored2");
        groups.start(2, "persistence.dir=" + folder.resolve("restored2"), "cluster.keep_data=true");
        groups.awaitLeader(2);
        int shard = TestCluster.shardOf("left");
        Supplier<String> takeOver = () -> groups.post(2, "/cluster/take-over", "{\"group\":2,\"lost\":[3]}");

        // Group 1 lists the shard as after a restore. While the lock is held, its poll cannot drop it.
        String[] early = new String[1];
        new ShardMigrationCommitter(groups.node(1)).commit(1L << shard, operations -> {
            operations.execute(shard, new ShardControlOperation.SetPlacement(ShardPlacement.INITIAL));
            early[0] = takeOver.get();
        });
        if (!early[0].startsWith("200")) {
            assertThat(early[0]).contains("group 1 still has an older copy of shard " + shard);
            Eventually.untilAskingRarely(() -> takeOver.get().startsWith("200"));
        }
        Eventually.untilAskingRarely(() -> "OK".equals(groups.call(2, "SET", "{left}key", "again")));
        groups.start(3);

        assertKeptButRefused(3, "left");
        assertThat(groups.call(2, "GET", "{left}key")).isEqualTo("again");
    }

    @Test
    void groupRestoredFromAnOldBackupRejectsWritesToAShardItNoLongerOwns() throws IOException {
        restoreFolder("backup", "again");
        restore(3, 3);
        Eventually.untilAskingRarely(() -> takeOver("\"lost\":[3]").startsWith("200"));
        groups.move("{stayed}", 2);
        groups.call(2, "SET", "{stayed}key", "later");
        groups.stop(1);

        groups.start(1, "persistence.dir=" + folder.resolve("again"), "cluster.keep_data=true");

        assertKeptButRefused(1, "stayed");
        Eventually.untilAskingRarely(() -> takeOver("\"lost\":[3]").startsWith("200"));
        assertThat(groups.call(1, "GETSET", "{left}key", "again")).isEqualTo("old");

        groups.stop(2);
        groups.stop(1);
        groups.start(1, "persistence.dir=" + folder.resolve("again"));
        groups.awaitLeader(1);
        assertThat(groups.call(1, "GET", "{left}key")).isEqualTo("again");
        assertThat(groups.call(1, "SET", "{stayed}key", "lost")).asString().contains("take-over 1 --discard");

        groups.start(2);
        groups.awaitLeader(2);
        assertThat(takeOver("\"discard\":true,\"lost\":[3]")).contains("exclude each other");
        assertThat(takeOver("\"discard\":true")).isEqualTo("200 {\"shards\":1}");
        Eventually.untilAskingRarely(
                () -> String.valueOf(groups.call(1, "GET", "{stayed}key")).contains("MOVED"));
        groups.move("{stayed}", 1);
        assertThat(groups.call(1, "MGET", "{stayed}key")).isEqualTo(List.of("later"));
        assertThat(groups.call(1, "GET", "{left}key")).isEqualTo("again");
    }

    @Test
    void sourceOfAnInterruptedMigrationKeepsItsDataAfterTargetTakesOverByForce() throws Exception {
        int shard = TestCluster.shardOf("left");
        groups.move("{left}", 2);
        groups.stop(1);
        new ShardMigrationCommitter(groups.node(2))
                .setPlacement(shard, new ShardPlacement(State.SERVED, 0, 1), new ShardPlacement(State.LEAVING, 1, 2));
        groups.stop(2);
        groups.start(1);
        groups.awaitLeader(1);
        assertThat(takeOver("\"lost\":[2]")).isEqualTo("200 {\"shards\":1}");

        groups.start(2);

        assertKeptButRefused(2, "left");
        assertThat(groups.metrics(2)).contains("synap_cluster_shards{state=\"superseded\"} 1");
        Eventually.until(() -> groups.node(2).groups().leader(1) != null);
        assertThat(groups.call(1, "SET", "{left}later", "1")).isEqualTo("OK");
        assertThat(groups.request(2, "GET", "/kv/%7Bleft%7Dlater", "")).startsWith("200");

        groups.stop(1);
        assertThat(groups.post(2, "/cluster/take-over", "{\"group\":2,\"discard\":true}"))
                .contains("no other group that answers has shard " + shard);
        assertThat(groups.post(2, "/cluster/take-over", "{\"group\":2,\"lost\":[1]}"))
                .startsWith("200");
        assertThat(groups.call(2, "GET", "{left}key")).isEqualTo("old");
    }

    @Test
    void sourceOfAnInterruptedMigrationKeepsItsDataAfterAThirdGroupTakesOverByForce() throws Exception {
        int shard = TestCluster.shardOf("left");
        addThirdGroup();
        groups.move("{left}", 2);
        groups.stop(3);
        new ShardMigrationCommitter(groups.node(2))
                .setPlacement(shard, new ShardPlacement(State.SERVED, 0, 1), new ShardPlacement(State.LEAVING, 3, 2));
        groups.stop(2);
        assertThat(takeOver("\"lost\":[2,3]")).isEqualTo("200 {\"shards\":1}");

        groups.start(2);
        Eventually.until(() ->
                groups.node(1).groups().leader(2) != null && groups.node(2).role() == ReplicationRole.PRIMARY);
        Shard copy = groups.node(2).engine().shard(shard);
        // Each poll sets the leader before it compares the shards, so the second one follows a complete comparison.
        for (int poll = 0; poll < 2; poll++) {
            groups.node(2).groups().setLeader(1, null);
            Eventually.until(() -> groups.node(2).groups().leader(1) != null);
        }
        String moved = groups.tryMove("{left}", 2);

        assertThat(copy.keyCount()).as(moved).isOne();
        assertThat(moved).contains("take-over 2 --discard");
        assertKeptButRefused(2, "left");
    }

    @Test
    void restoringABackupTakenMidMigrationKeepsTheShardIfItHadSinceMovedBack() throws Exception {
        assertKeptForATakeOver(restoreCutover(1));
    }

    @Test
    void restoringABackupTakenMidMigrationKeepsTheShardIfItHadReturnedViaAThirdGroup() throws Exception {
        addThirdGroup();

        assertKeptForATakeOver(restoreCutover(3, 1));
    }

    @Test
    void restoringABackupTakenMidMigrationDropsTheShardIfAThirdGroupNowOwnsIt() throws Exception {
        addThirdGroup();

        Shard copy = restoreCutover(3);

        Eventually.until(() -> copy.placement().state() == State.AWAY);
        assertThat(groups.call(3, "GET", "{left}key")).isEqualTo("old");
    }

    /** The source cannot end the cutover itself. */
    @Test
    void restoredGroupAbandonsAnOutdatedMigrationEvenIfItsTargetIsDown() throws Exception {
        addThirdGroup();
        backUpCutover(3);
        groups.stop(2);

        startRestored(true);

        Shard copy = groups.node(1).engine().shard(TestCluster.shardOf("left"));
        Eventually.until(() -> copy.placement().equals(new ShardPlacement(State.AWAY, 3, 2)));
        assertThat(groups.call(3, "GET", "{left}key")).isEqualTo("old");
    }

    private Shard restoreCutover(int... route) throws Exception {
        backUpCutover(route);
        startRestored(true);
        return groups.node(1).engine().shard(TestCluster.shardOf("left"));
    }

    /** Backs group 1 up in a cutover to group 2, moves the shard on through some groups, and unpacks the backup. */
    private void backUpCutover(int... route) throws Exception {
        int shard = TestCluster.shardOf("left");
        groups.stop(2);
        new ShardMigrationCommitter(groups.node(1))
                .setPlacement(shard, ShardPlacement.INITIAL, new ShardPlacement(State.LEAVING, 2, 1));
        groups.stop(1);
        BackupCreator.create(folder.resolve("group1"), new DiskFileStore(), folder.resolve("cutover"));
        groups.start(2);
        groups.start(1);
        groups.awaitLeader(2);
        groups.awaitLeader(1);
        groups.awaitKnown(2);
        Shard former = groups.node(1).engine().shard(shard);
        Eventually.until(() -> former.placement().state() == State.AWAY);
        for (int group : route) {
            groups.move("{left}", group);
        }
        restoreFolder("cutover", "restored");
    }

    private void assertKeptForATakeOver(Shard copy) {
        Eventually.until(() -> copy.placement().state() != State.LEAVING);
        assertThat(copy.keyCount()).isOne();
        Eventually.untilAskingRarely(() -> takeOver("\"lost\":[]").startsWith("200"));
        Eventually.untilAskingRarely(() -> "old".equals(groups.call(1, "GET", "{left}key")));
    }

    private void assertKeptButRefused(int group, String tag) {
        Shard shard = groups.node(group).engine().shard(TestCluster.shardOf(tag));
        Eventually.until(() -> groups.member(group).instance().failed()
                || (shard.placement().state() != State.LEAVING
                        && shard.placement().group() != 0));
        assertThat(groups.node(group).failure()).isNull();
        assertThat(shard.keyCount()).isOne();
        ShardGroupTopology topology = groups.node(group).groups();
        Eventually.until(() -> topology.owner(shard.index()) != group);
        assertThat(topology.shouldWaitFor(shard.index())).isFalse();
        assertThat(groups.call(group, "SET", "{" + tag + "}key", "lost"))
                .asString()
                .contains("TRYAGAIN", "after a take-over", "take-over " + group + " --discard");
    }

    @Test
    void forcedTakeoverDoesNotClaimShardsOfGroupDeclaredTemporarilyDown() throws IOException {
        groups.move("{other}", 2);
        groups.call(2, "SET", "{other}key", "kept");
        restore(2, 2);

        assertThat(takeOver("\"down\":[2]")).isEqualTo("200 {\"shards\":0}");

        assertThat(groups.call(1, "GET", "{stayed}key")).isEqualTo("old");
        groups.start(2);
        Eventually.untilAskingRarely(
                () -> String.valueOf(groups.call(1, "GET", "{left}key")).contains("MOVED"));
        assertServesOnlyWhatHasStayed(2);
        assertThat(groups.call(2, "GET", "{other}key")).isEqualTo("kept");
        assertThat(takeOver("\"down\":[2]")).contains("group 2 answers");
    }

    @Test
    void restoredGroupRejectsWritesUntilItHasReachedEvenGroupsNewerThanItsBackup() throws IOException {
        restore(3, 3);

        Eventually.until(() -> groups.node(1).groups().otherGroups().contains(3)
                || groups.node(1).groups().servedShards() != 0);
        assertThat(groups.call(1, "SET", "{left}key", "lost")).asString().contains("TRYAGAIN", "restored");
        groups.start(3);

        assertServesOnlyWhatHasStayed(3);
        groups.awaitKnown(3);
    }

    @Test
    void restoredGroupDiscoversAShardGroupThatWasAddedAfterTheBackup() throws IOException {
        restore(3, 2);

        Eventually.until(() -> groups.node(1).groups().leader(3) != null);
        assertThat(takeOver("\"lost\":[2]")).isEqualTo("200 {\"shards\":0}");

        assertServesOnlyWhatHasStayed(3);
    }
}
