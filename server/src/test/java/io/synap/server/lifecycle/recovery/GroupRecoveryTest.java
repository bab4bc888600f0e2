package io.synap.server.lifecycle.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ExclusiveGroupState.MemberState;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.replication.clock.PersistedClock;
import io.synap.server.config.SynapConfig;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.data.topic.TopicService;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the recovery of consumer groups, their offsets and their sessions after a restart. */
class GroupRecoveryTest {
    private static final Bytes TOPIC = Bytes.utf8("orders");
    private static final Bytes GROUP = Bytes.utf8("billing");
    private static final Bytes MEMBER = Bytes.utf8("m1");
    private static final long SESSION_MILLIS = 60_000;

    @TempDir
    Path folder;

    @Test
    void logReplayRestoresConsumerGroupsAndResetsSessionTimeouts() throws Exception {
        survives(false);
    }

    @Test
    void snapshotRestoresConsumerGroupsAndResetsSessionTimeouts() throws Exception {
        survives(true);
    }

    private void survives(boolean snapshot) throws Exception {
        TestServer server = TestServer.of(SynapServer.start(config()));
        ExclusiveGroupState before;
        try (RespClient client = new RespClient(server.respPort())) {
            TopicService topicService = commands(server);
            topicService.createTopic(TOPIC, 3, new Settings(null, null, null, null));
            topicService.consumerGroups().create(GROUP, Source.TOPIC, TOPIC, 3, Strategy.STICKY, SESSION_MILLIS);
            long generation = topicService.consumerGroups().join(GROUP, MEMBER, 0, 0);
            topicService.consumerGroups().commitOffsets(GROUP, MEMBER, generation, List.of(new PartitionOffset(1, 0)));
            before = topicService.consumerGroups().get(GROUP);
            if (snapshot) {
                assertThat(client.call("SAVE")).isEqualTo("OK");
            }
        } finally {
            server.close();
        }
        // The node is away for longer than the session. Without this file it goes by the wall clock, as after a reboot.
        Files.deleteIfExists(folder.resolve("data").resolve(PersistedClock.NAME));
        Clock later = Clock.offset(Clock.systemUTC(), Duration.ofMillis(2 * SESSION_MILLIS));
        long started = later.millis();
        TestServer again = TestServer.of(ServerInternals.startWithClock(config(), later));
        try {
            TopicService topicService = commands(again);
            ExclusiveGroupState after = topicService.consumerGroups().get(GROUP);
            assertThat(after.generation()).isEqualTo(before.generation());
            assertThat(after.committed()).isEqualTo(before.committed());
            MemberState member = after.members().getFirst();
            assertThat(member.partitions()).containsExactly(0, 1, 2);
            assertThat(member.sessionDeadline()).isGreaterThanOrEqualTo(started + SESSION_MILLIS);
            assertThat(topicService
                            .consumerGroups()
                            .commitOffsets(GROUP, MEMBER, after.generation(), List.of(new PartitionOffset(2, 0))))
                    .isEqualTo(before.generation());
            assertThat(topicService.partitionStats(TOPIC, 2).nextOffset()).isZero();
        } finally {
            again.close();
        }
    }

    @Test
    void deletingAStreamKeyRemovesItsConsumerGroupsAndTheyStayDeletedAfterRestart() throws Exception {
        Bytes room = Bytes.utf8("ledger");
        Bytes other = Bytes.utf8("kept");
        TestServer server = TestServer.of(SynapServer.start(config()));
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("XADD", "ledger", "*", "n", "1");
            client.call("XADD", "kept", "*", "n", "1");
            TopicService topicService = commands(server);
            topicService.consumerGroups().create(GROUP, Source.ROOM, room, 1, Strategy.RANGE, SESSION_MILLIS);
            topicService.consumerGroups().create(MEMBER, Source.ROOM, other, 1, Strategy.RANGE, SESSION_MILLIS);
            assertThat(client.call("DEL", "ledger", "none")).isEqualTo(1L);
            assertThat(client.call("DEL", "ledger")).isEqualTo(0L);
            assertThat(topicService.consumerGroups().find(GROUP)).isNull();
        } finally {
            server.close();
        }
        TestServer again = TestServer.of(SynapServer.start(config()));
        try {
            TopicService topicService = commands(again);
            assertThat(topicService.findLocalRoomStats(room)).isNull();
            assertThat(topicService.consumerGroups().find(GROUP)).isNull();
            assertThat(topicService.consumerGroups().find(MEMBER)).isNotNull();
        } finally {
            again.close();
        }
    }

    private static TopicService commands(TestServer server) {
        return new TopicService(server.node().newAccessor(), TopicLimits.DEFAULTS);
    }

    private SynapConfig config() {
        return SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + folder.resolve("data"),
                        "http.enabled=false",
                        "resp.port=0",
                        // Sessions end only after the test has looked.
                        "expiry.interval_millis=60000"));
    }
}
