package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.Eventually;
import io.synap.server.TempDirectories;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shared topics when a shard group is restored, lost, down or without disk space. */
@Timeout(120)
@Tag("nightly")
class TopicRecoveryTest {
    private Path folder;
    private TwoGroupCluster groups;
    private TopicCluster cluster;

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new TwoGroupCluster(folder).join();
        cluster = new TopicCluster(groups);
    }

    @AfterEach
    void stop() {
        groups.close();
    }

    @Test
    void restoringOneShardGroupKeepsANewerTopicsEventsInTheOtherGroups() throws IOException {
        cluster.spread("kept");
        backUp(1);
        startAgain(1);
        cluster.ok(1, "POST", "/topics/kept", "{'num_partitions':4,'retention':{'count':7}}");
        cluster.publish(2, "kept", 2, "x");

        restore(1);

        awaitFound("/streams/kept%2F0");
        assertThat(groups.call(2, "FLUSHALL")).isEqualTo("OK");
        assertThat(cluster.counts(1, "kept")).containsExactly(0, 0, 1, 0);
        assertThat(cluster.counts(2, "kept")).containsExactly(0, 0, 1, 0);
        assertThat(cluster.get(1, "/topics/kept").at("/retention/count").asInt())
                .isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void addedPartitionsSurviveTheRestoreOfOneShardGroup(int restored) throws IOException {
        cluster.spread("kept");
        groups.move("readers", restored);
        cluster.ok(1, "POST", "/topics/kept", "{'num_partitions':3}");
        cluster.ok(1, "POST", "/consumer-groups/readers", "{'topic':'kept'}");
        backUp(restored);
        startAgain(restored);
        cluster.ok(1, "PATCH", "/topics/kept", "{'num_partitions':5}");

        restore(restored);

        Eventually.until(
                () -> cluster.request(1, "GET", "/consumer-groups/readers", "").contains("\"partition_count\":5"));
        Eventually.until(() -> cluster.counts(restored, "kept").equals(List.of(0, 0, 0, 0, 0)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void restoringOneShardGroupFromBackupDoesNotResurrectADeletedTopic(int restored) throws IOException {
        cluster.createSpread("kept");
        cluster.publish(1, "kept", 0, "x");
        cluster.publish(1, "kept", 2, "x");
        backUp(restored);
        startAgain(restored);
        cluster.ok(1, "DELETE", "/topics/kept", "");
        String laterRoom = restored == 1 ? "kept/2" : "kept/0";
        assertThat(groups.call(3 - restored, "XADD", laterRoom, "1-1", "f", "v"))
                .isEqualTo("1-1");

        restore(restored);

        Eventually.until(() -> groups.node(2).groups().sharedTopics().isEmpty() && table().isEmpty());
        assertThat(cluster.get(1, "/topics").findValuesAsText("topic")).isEmpty();
        assertThat(groups.call(3 - restored, "XLEN", laterRoom)).isEqualTo(1L);
        assertThat(Stream.of("kept/0", "kept/1", "kept/2", "kept/3"))
                .filteredOn(room -> !cluster.request(1, "GET", "/streams/" + room.replace("/", "%2F"), "")
                        .startsWith("404"))
                .containsExactly(laterRoom);
    }

    @Test
    void shardKeepsItsDataOnSourceWhenMigrationTargetIsDeclaredLost() throws Exception {
        groups.move("{lost}", 2);
        groups.call(1, "SET", "{leaving}key", "value");
        stopUntilNoticed(2);
        new ShardMigrationCommitter(groups.node(1))
                .setPlacement(
                        TestCluster.shardOf("leaving"),
                        ShardPlacement.INITIAL,
                        new ShardPlacement(ShardPlacement.State.LEAVING, 2, 1));

        assertThat(cluster.ok(1, "POST", "/cluster/take-over", "{'group':1,'lost':[2]}"))
                .hasToString("{\"shards\":1}");

        assertThat(groups.call(1, "GET", "{leaving}key")).isEqualTo("value");
        assertThat(groups.call(1, "SET", "{lost}key", "value")).isEqualTo("OK");
        Eventually.untilAskingRarely(() -> cluster.request(1, "POST", "/cluster/remove-group", "{'group':2}")
                .startsWith("200"));
    }

    /** "solo" is created again within group 2, so no group has a copy of it. */
    @Test
    void restoringABackupTakenDuringTopicDeletionDoesNotDeleteTheRecreatedTopic() throws IOException {
        groups.move("solo/0", 2);
        cluster.ok(1, "POST", "/topics/solo", "{'num_partitions':1}");
        groups.move("solo", 2);
        cluster.createSpread("kept");
        groups.stop(2);
        for (SharedTopic topic : table().all().values()) {
            store(topic.deleting());
        }
        backUp(1);
        groups.start(2);
        startAgain(1);
        Eventually.until(() -> table().isEmpty());
        cluster.ok(1, "POST", "/topics/kept", "{'num_partitions':4}");
        cluster.ok(1, "POST", "/topics/solo", "{'num_partitions':1}");
        cluster.publish(2, "kept", 2, "x");
        cluster.publish(2, "solo", 0, "x");

        restore(1);

        Eventually.until(() -> Stream.of(table(), groups.node(2).groups().sharedTopics())
                .flatMap(copies -> copies.all().values().stream())
                .allMatch(topic -> topic.state() == SharedTopic.State.ACTIVE));
        assertThat(cluster.counts(2, "kept").get(2)).isEqualTo(1);
        assertThat(cluster.counts(2, "solo")).containsExactly(1);
    }

    @Test
    void partitionsNewerThanTheBackupAreRecreatedEmptyInTheRestoredShardGroup() throws IOException {
        groups.move("kept/2", 2);
        backUp(2);
        startAgain(2);
        createWithItsNameInGroup2();

        restore(2);
        cluster.ok(1, "POST", "/cluster/take-over", "{'group':2}");

        assertComplete();
    }

    @Test
    void partitionsOfLostGroupAreRecreatedAfterItsRemoval() {
        createWithItsNameInGroup2();

        stopUntilNoticed(2);
        cluster.ok(1, "POST", "/cluster/take-over", "{'group':1,'lost':[2]}");
        cluster.ok(1, "POST", "/cluster/remove-group", "{'group':2}");

        assertComplete();
    }

    private void createWithItsNameInGroup2() {
        groups.move("kept", 2);
        cluster.spread("kept");
        cluster.ok(1, "POST", "/topics/kept", "{'num_partitions':4,'retention':{'count':7}}");
        cluster.publish(1, "kept", 0, "x");
    }

    private void assertComplete() {
        awaitFound("/streams/kept%2F3");
        cluster.publish(1, "kept", 3, "x");
        assertThat(cluster.counts(1, "kept")).containsExactly(1, 0, 0, 1);
        assertThat(cluster.get(1, "/streams/kept%2F3").at("/retention/count").asInt())
                .isEqualTo(7);
        assertThat(cluster.get(1, "/topics").findValuesAsText("topic")).containsExactly("kept");
        cluster.ok(1, "DELETE", "/topics/kept", "");
        assertThat(cluster.get(1, "/streams").toString()).doesNotContain("kept");
        assertThat(cluster.get(1, "/topics").findValuesAsText("topic")).isEmpty();
    }

    @Test
    void stuckTopicCreationDoesNotBlockTopicDeletion() throws ReflectiveOperationException {
        cluster.createSpread("kept");
        var _ = new MigrationProbe(groups.member(2)).refuseTopicChanges(SharedTopic.State.CREATING);
        assertThat(cluster.request(1, "POST", "/topics/stuck", "{'num_partitions':64}"))
                .contains("LEADER_LOST", "the disk is full")
                .doesNotContain("DISK_FULL");
        assertThat(table().find(Bytes.utf8("stuck"))).isNotNull();

        cluster.ok(1, "DELETE", "/topics/kept", "");
        cluster.ok(1, "DELETE", "/topics/stuck", "");

        assertThat(table().all()).isEmpty();
        assertThat(cluster.get(1, "/streams").toString()).doesNotContain("kept", "stuck");
    }

    /** In the state ACTIVE, only the growth of the consumer groups is left. */
    @ParameterizedTest
    @ValueSource(strings = {"ALTERING", "ACTIVE"})
    void restartedCoordinatorCompletesAnAlteration(SharedTopic.State interrupted) throws IOException {
        cluster.spread("kept");
        groups.move("readers", 2);
        cluster.ok(1, "POST", "/topics/kept", "{'num_partitions':3}");
        cluster.ok(1, "POST", "/consumer-groups/readers", "{'topic':'kept'}");
        Runnable accept = new MigrationProbe(groups.member(2)).refuseTopicChanges(interrupted);
        assertThat(cluster.request(1, "PATCH", "/topics/kept", "{'num_partitions':4,'retention':{'count':7}}"))
                .contains("LEADER_LOST");
        cluster.publish(1, "kept", 2, "x");
        assertThat(cluster.counts(2, "kept")).hasSize(interrupted == SharedTopic.State.ALTERING ? 3 : 4);

        stopUntilNoticed(1);
        accept.run();
        startAgain(1);

        Eventually.until(
                () -> cluster.request(2, "GET", "/consumer-groups/readers", "").contains("\"partition_count\":4"));
        cluster.publish(1, "kept", 3, "x");
        assertThat(cluster.counts(2, "kept")).containsExactly(0, 0, 1, 1);
        for (int partition = 0; partition < 4; partition++) {
            var room = cluster.get(1, "/streams/kept%2F" + partition);
            assertThat(room.at("/retention/count").asInt()).isEqualTo(7);
        }
    }

    @Test
    void topicConfinedToOneShardGroupIsCreatedAndDeletedWhileOtherGroupIsDown() throws IOException {
        for (String name : List.of("solo", "solo/0")) {
            groups.move(name, 2);
        }
        cluster.ok(1, "POST", "/topics/solo", "{'num_partitions':1}");
        stopUntilNoticed(1);
        cluster.ok(2, "DELETE", "/topics/solo", "");
        cluster.ok(2, "POST", "/topics/solo", "{'num_partitions':1}");
        startAgain(1);
        cluster.publish(1, "solo", 0, "x");

        groups.move("solo/0", 1);

        assertThat(cluster.counts(1, "solo")).containsExactly(1);
        assertThat(cluster.counts(2, "solo")).containsExactly(1);
    }

    private SharedTopicTable table() {
        return groups.node(1).groups().sharedTopics();
    }

    private void store(SharedTopic topic) throws IOException {
        var _ = groups.node(1)
                .records()
                .put(
                        SharedTopicTable.recordNameOf(topic.name()).toString(),
                        RawRpc.body(topic::writeTo),
                        SystemRecordService.ANY_VERSION)
                .toCompletableFuture()
                .join();
    }

    private void awaitFound(String path) {
        Eventually.untilAskingRarely(() -> cluster.request(1, "GET", path, "").startsWith("200"));
    }

    /** Leaves the group stopped. */
    private void backUp(int group) throws IOException {
        groups.stop(group);
        Path data = folder.resolve("group" + group);
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve("backup").resolve(data.relativize(file)));
            }
        }
    }

    private void restore(int group) throws IOException {
        stopUntilNoticed(group);
        Path data = folder.resolve("group" + group);
        TempDirectories.delete(data);
        Files.move(folder.resolve("backup"), data);
        startAgain(group);
    }

    private void stopUntilNoticed(int group) {
        groups.stop(group);
        Eventually.until(() -> groups.node(3 - group).groups().leader(group) == null);
    }

    private void startAgain(int group) throws IOException {
        groups.start(group);
        groups.awaitLeader(1);
        groups.awaitLeader(2);
        groups.awaitKnown();
    }
}
