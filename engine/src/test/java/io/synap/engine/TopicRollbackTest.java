package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ShardTopicStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A rollback leaves no trace of the operations on topics and exclusive groups. */
final class TopicRollbackTest {
    private static final int SHARD = HashSlots.shardOf(Bytes.utf8("{t}").toArray());

    @Test
    void randomTransactionsThatRollBackLeaveNoTrace() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        RandomTopicOperations history = new RandomTopicOperations(random);
        try (RollbackTwins twins = new RollbackTwins(random, SHARD)) {
            Shard follower = twins.follower().shard(SHARD);
            for (int i = 0; i < TestEffort.of(3_000, 12_000); i++) {
                // The time of the undone steps is undone too.
                long now = history.now;
                twins.rollBack(steps(history, someGeneration(follower, random), random.nextInt(1, 20)));
                history.now = now;
                twins.run(steps(history, someGeneration(follower, random), random.nextInt(1, 5)));
                assertThat(counts(twins.leader().shard(SHARD).topics())).isEqualTo(counts(follower.topics()));
            }
            twins.finish();
            for (byte type = OperationType.TOPIC_FIRST; type <= OperationType.TOPIC_GROUP_GROW; type++) {
                if (OperationType.isTopicOperation(type)) {
                    assertThat(twins.undoneTypes()).contains(type);
                }
            }
            assertThat(twins.undoneTypes()).contains(OperationType.ADVANCE);
        }
    }

    private static List<Step> steps(RandomTopicOperations history, long generation, int count) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            steps.add(new Step(history.next(generation), history.now));
        }
        return steps;
    }

    private static long someGeneration(Shard shard, SplittableRandom random) {
        List<Bytes> names = RandomTopicOperations.groups();
        Bytes name = names.get(random.nextInt(names.size()));
        return EngineFixture.withEncoded(new TopicOperation.DeleteGroup(name), at -> {
            ExclusiveGroupState group =
                    shard.topics().group(EncodedOperation.keyAddress(at), EncodedOperation.keyLength(at));
            return group == null ? 0 : group.generation();
        });
    }

    /** The state that other threads read, which the digest does not cover. */
    private static List<Long> counts(ShardTopicStore topics) {
        List<Long> counts =
                new ArrayList<>(List.of(topics.topicCount(), topics.groupCount(), topics.consumedRoomShardMask()));
        for (int i = 0; i < 3; i++) {
            counts.add((long) topics.partitionCount(Bytes.utf8("{t}t" + i)));
        }
        return counts;
    }

    @Test
    void journalOfAnOffsetCommitDoesNotGrowWithThePartitions() {
        assertThat(journalBytesOfACommit(10_000)).isEqualTo(journalBytesOfACommit(1));
    }

    private static long journalBytesOfACommit(int partitions) {
        Bytes group = Bytes.utf8("g");
        Bytes member = Bytes.utf8("m");
        try (EngineFixture store = new EngineFixture()) {
            Shard shard = store.shardOf("g");
            store.apply(new TopicOperation.CreateGroup(
                    group, Source.TOPIC, Bytes.utf8("t"), partitions, Strategy.of(0), 1_000));
            long generation =
                    store.apply(new TopicOperation.Join(group, member, 0, 0)).number();
            long digest = shard.digest();
            shard.openJournal();
            List<PartitionOffset> offsets = List.of(new PartitionOffset(0, 7));
            assertThat(store.apply(new TopicOperation.Commit(group, member, generation, offsets))
                            .applied())
                    .isTrue();
            long bytes = shard.journalBytes();
            shard.rollBack();
            assertThat(shard.digest()).isEqualTo(digest);
            return bytes;
        }
    }
}
