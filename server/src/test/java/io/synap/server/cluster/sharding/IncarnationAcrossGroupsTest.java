package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Incarnations;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Group 2 serves one shard, and is backed up. Then it assigns further numbers, and is lost. */
@Timeout(120)
@Tag("ci")
class IncarnationAcrossGroupsTest {
    private static final String NAME = "lock";
    private static final int SHARD = TestCluster.shardOf(NAME);

    private record Numbers(long version, long offset, long messageId) {
        void assertAbove(Numbers earlier) {
            assertThat(version).isGreaterThan(earlier.version);
            assertThat(offset).isGreaterThan(earlier.offset);
            assertThat(messageId).isGreaterThan(earlier.messageId);
        }
    }

    private Path folder;
    private ShardGroupCluster groups;
    private int restores;

    @BeforeEach
    void backUp(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new ShardGroupCluster(folder, 2, null);
        groups.startFirst(2);
        groups.add(2);
        groups.awaitKnown(2);
        groups.move(NAME, 2);
        groups.stop(2);
        BackupCreator.create(folder.resolve("group2"), new DiskFileStore(), folder.resolve("backup"));
        groups.start(2);
        groups.awaitLeader(2);
        groups.awaitKnown(2);
    }

    @AfterEach
    void stop() {
        groups.close();
    }

    /** The room and the queue are younger than the backup. */
    private Numbers write(int group) {
        Eventually.untilAskingRarely(() -> "OK".equals(groups.call(group, "SET", NAME, "holder")));
        var _ = groups.request(group, "PUT", "/streams/lock", "{}");
        var _ = groups.request(group, "PUT", "/queues/lock", "{}");
        return new Numbers(
                groups.json(group, "PUT", "/kv/lock", "{'value':'holder'}")
                        .get("version")
                        .asLong(),
                groups.json(group, "POST", "/streams/lock/events", "{'event':'e','data':1}")
                        .get("offset")
                        .asLong(),
                groups.json(group, "POST", "/queues/lock/messages", "{'payload':'m'}")
                        .get("message_id")
                        .asLong());
    }

    private void restoreSecondGroup(Duration clockOffset) throws IOException {
        groups.stop(2);
        Clock clock = Clock.offset(Clock.systemUTC(), clockOffset);
        Path restored = folder.resolve("restored" + ++restores);
        BackupRestorer.restore(folder.resolve("backup"), restored, new DiskFileStore(), clock, new Random(restores));
        groups.startWith(config -> ServerInternals.start(config, clock));
        groups.start(2, "persistence.dir=" + restored, "cluster.keep_data=true");
        groups.awaitLeader(2);
    }

    private void takeOver() {
        groups.stop(2);
        Eventually.untilAskingRarely(() -> groups.post(1, "/cluster/take-over", "{\"group\":1,\"lost\":[2]}")
                .startsWith("200"));
    }

    @Test
    void numbersRiseAcrossARestoreAndATakeOverAndEarlierOffsetsContinue() throws IOException {
        Numbers lost = write(2);
        restoreSecondGroup(Duration.ZERO);
        Numbers restored = write(2);
        restored.assertAbove(lost);

        takeOver();
        groups.json(1, "PUT", "/streams/lock", "{}");
        String fromEarlierOffset = "/streams/lock/events?from=" + (restored.offset() + 1);
        assertThat(groups.json(1, "GET", fromEarlierOffset, "").findValues("event"))
                .isEmpty();
        Numbers takenOver = write(1);

        takenOver.assertAbove(restored);
        JsonNode page = groups.json(1, "GET", fromEarlierOffset, "");
        assertThat(page.findValuesAsText("offset")).containsExactly(Long.toString(takenOver.offset()));
    }

    @Test
    @Tag("nightly")
    void survivorsClockProtectsARestoreOnAMachineWhoseClockIsBehind() throws IOException {
        long ofCorrectClock = Incarnations.next(0, System.currentTimeMillis());

        restoreSecondGroup(Duration.ofDays(-1));

        assertThat(write(2).version()).isGreaterThan(ofCorrectClock);
    }

    @Test
    @Tag("nightly")
    void watchFromAVersionOfTheLostGroupReportsAGap() throws InterruptedException {
        long lost = write(2).version();
        takeOver();

        try (JsonWebSocketClient socket = groups.socket(1, null)) {
            JsonNode reply = socket.ask("kv.watch", "{'keys':['lock'],'from_version':" + lost + "}");
            assertThat(reply.findValuesAsText("recovered")).as("%s", reply).containsExactly("false");
        }
    }

    @Test
    @Tag("nightly")
    void commitOfALostOffsetInAnotherGroupStoresThePartitionsEnd() throws IOException {
        groups.json(1, "POST", "/topics/%7Block%7Dt", "{'num_partitions':1}");
        groups.json(1, "POST", "/consumer-groups/readers", "{'topic':'{lock}t'}");
        String commit = "{\"partition_id\":0,\"offset\":40}";
        assertThat(groups.post(1, "/consumer-groups/readers/offsets/commit", commit))
                .contains("OFFSET_OUT_OF_RANGE");

        restoreSecondGroup(Duration.ZERO);

        Eventually.untilAskingRarely(() -> groups.post(1, "/consumer-groups/readers/offsets/commit", commit)
                .startsWith("200"));
        assertThat(groups.json(1, "GET", "/consumer-groups/readers/offsets/0", "")
                        .get("offset")
                        .asLong())
                .isZero();
    }

    @Test
    @Tag("nightly")
    void survivorRemembersAnIncarnationFromAClockThatWasAhead() throws IOException {
        restoreSecondGroup(Duration.ofDays(1));
        Numbers first = write(2);
        Bytes incarnation =
                Bytes.utf8(Long.toString(groups.node(2).engine().shard(SHARD).incarnation()));
        Eventually.until(() -> {
            SystemRecordState record = groups.node(1).records().get("incarnation");
            return record != null && record.value().equals(incarnation);
        });
        groups.stop(2);
        groups.stop(1);
        groups.startWith(config -> ServerInternals.start(config, Clock.systemUTC()));
        groups.start(1);
        groups.awaitLeader(1);

        restoreSecondGroup(Duration.ZERO);

        write(2).assertAbove(first);
    }

    @Test
    @Tag("nightly")
    void restoredGroupMigratesAShardThatHadLeftAndReturnedAfterTheBackup() throws IOException {
        groups.move(NAME, 1);
        groups.move(NAME, 2);
        Numbers lost = write(2);
        long lostEpoch = groups.node(2).engine().shard(SHARD).placement().epoch();

        restoreSecondGroup(Duration.ZERO);
        Eventually.until(() -> groups.node(2).engine().shard(SHARD).isServed());
        assertThat(groups.node(2).engine().shard(SHARD).placement().epoch()).isEqualTo(lostEpoch);
        groups.move(NAME, 1);

        write(1).assertAbove(lost);
    }
}
