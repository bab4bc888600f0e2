package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Random histories of groups, compared with a simple model. Execution, replay and images give the same state. */
final class TopicDeterminismTest {
    private record Logged(Operation operation, long time) {}

    private final Map<Bytes, ExclusiveGroupReferenceModel> groups = new HashMap<>();
    private final Map<Bytes, Integer> topics = new HashMap<>();

    @Test
    void randomConsumerGroupOperationsMatchReferenceModel() {
        SplittableRandom random = RandomTestSeed.random();
        RandomTopicOperations history = new RandomTopicOperations(random);
        int committed = 0;
        try (EngineFixture store = new EngineFixture()) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            for (int i = 0; i < 60_000; i++) {
                Operation operation = history.next(someGeneration(random));
                store.now = history.now;
                OperationOutcome outcome = store.apply(shard, operation);
                int step = i;
                Supplier<String> context = () -> step + ": " + operation;
                if (operation instanceof ShardControlOperation.ExpireDueItems advance) {
                    expire(store, advance, outcome, context);
                } else if (operation instanceof TopicOperation.ResumeSessions) {
                    boolean any = false;
                    for (ExclusiveGroupReferenceModel each : groups.values()) {
                        any |= each.resume(history.now);
                    }
                    assertThat(outcome.applied()).as(context).isEqualTo(any);
                } else {
                    ErrorCode expected = apply((TopicOperation) operation, history.now);
                    assertThat(outcome.rejection()).as(context).isEqualTo(expected);
                    assertThat(outcome.applied()).as(context).isEqualTo(expected == null);
                    committed += expected == null && operation instanceof TopicOperation.Commit ? 1 : 0;
                }
                check(store);
            }
        }
        assertThat(committed).as("commits that counted, some 560 of 60,000").isGreaterThan(200);
    }

    private long someGeneration(SplittableRandom random) {
        List<ExclusiveGroupReferenceModel> all = List.copyOf(groups.values());
        return all.isEmpty() ? 0 : all.get(random.nextInt(all.size())).generation();
    }

    private @Nullable ErrorCode apply(TopicOperation operation, long now) {
        return switch (operation) {
            case TopicOperation.CreateTopic create ->
                topics.putIfAbsent(create.topic(), create.partitions()) == null ? null : ErrorCode.TOPIC_EXISTS;
            case TopicOperation.GrowTopic grow -> growTopic(grow);
            case TopicOperation.GrowGroup grow -> on(grow.group(), group -> group.grow(grow.partitions()));
            case TopicOperation.DeleteTopic delete ->
                topics.remove(delete.topic()) == null ? ErrorCode.TOPIC_NOT_FOUND : null;
            case TopicOperation.CreateGroup create ->
                groups.putIfAbsent(create.group(), new ExclusiveGroupReferenceModel(create)) == null
                        ? null
                        : ErrorCode.GROUP_EXISTS;
            case TopicOperation.DeleteGroup delete ->
                groups.remove(delete.group()) == null ? ErrorCode.GROUP_NOT_FOUND : null;
            case TopicOperation.Join join -> on(join.group(), group -> group.join(join, now));
            case TopicOperation.Leave leave -> on(leave.group(), group -> group.leave(leave.member()));
            case TopicOperation.Heartbeat heartbeat ->
                on(heartbeat.group(), group -> group.heartbeat(heartbeat.member(), now));
            case TopicOperation.Commit commit -> on(commit.group(), group -> group.commit(commit, now));
            case TopicOperation.ResetOffsets reset -> on(reset.group(), group -> group.reset(reset.offsets()));
            case TopicOperation.ResumeSessions ignored -> throw new AssertionError("concerns all groups");
        };
    }

    private @Nullable ErrorCode growTopic(TopicOperation.GrowTopic grow) {
        Integer before = topics.get(grow.topic());
        if (before == null) {
            return ErrorCode.TOPIC_NOT_FOUND;
        }
        topics.put(grow.topic(), Math.max(before, grow.partitions()));
        return grow.partitions() > before ? null : ErrorCode.INVALID_ARGUMENT;
    }

    private interface Action {
        @Nullable
        ErrorCode on(ExclusiveGroupReferenceModel group);
    }

    private @Nullable ErrorCode on(Bytes name, Action action) {
        ExclusiveGroupReferenceModel group = groups.get(name);
        return group == null ? ErrorCode.GROUP_NOT_FOUND : action.on(group);
    }

    /** Removes as many expired members as allowed, the earliest first. */
    private void expire(
            EngineFixture store,
            ShardControlOperation.ExpireDueItems advance,
            OperationOutcome outcome,
            Supplier<String> context) {
        List<Long> due = new ArrayList<>();
        groups.values().forEach(each -> due.addAll(each.due(store.now)));
        long expected = Math.min(advance.itemsMax(), due.size());
        assertThat(outcome.applied()).as(context).isEqualTo(expected > 0);
        assertThat(outcome.number()).as(context).isEqualTo(expected);
        List<Long> left = new ArrayList<>();
        for (Map.Entry<Bytes, ExclusiveGroupReferenceModel> each : groups.entrySet()) {
            Set<Bytes> gone = each.getValue().members();
            group(store, each.getKey()).members().forEach(member -> gone.remove(member.id()));
            each.getValue().expired(new HashSet<>(gone), store.now);
            left.addAll(each.getValue().due(store.now));
        }
        assertThat(left).as(context).hasSize((int) (due.size() - expected));
        due.sort(null);
        left.sort(null);
        assertThat(left).as(context).isEqualTo(due.subList((int) expected, due.size()));
    }

    private void check(EngineFixture store) {
        for (Bytes name : RandomTopicOperations.groups()) {
            ExclusiveGroupReferenceModel model = groups.get(name);
            if (model == null) {
                assertThat(new ExclusiveGroupFixture(store, name.toString()).stateOrNull())
                        .isNull();
            } else {
                model.check(group(store, name));
            }
        }
    }

    private static ExclusiveGroupState group(EngineFixture store, Bytes name) {
        return new ExclusiveGroupFixture(store, name.toString()).state();
    }

    @Test
    void operationsRoundTripThroughCodec() {
        SplittableRandom random = RandomTestSeed.random();
        RandomTopicOperations history = new RandomTopicOperations(random);
        for (int i = 0; i < 20_000; i++) {
            Operation operation = history.next(random.nextLong());
            assertThat(EngineFixture.withEncoded(operation, OperationCodec::decode))
                    .isEqualTo(operation);
        }
    }

    @Test
    void snapshotPlusLogReplayReproducesLiveState() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < 30; round++) {
            RandomTopicOperations history = new RandomTopicOperations(random);
            try (EngineFixture store = new EngineFixture();
                    EngineFixture copy =
                            new EngineFixture(new EngineOptions(random.nextLong(), LruLfuMode.NONE, 1 << 20))) {
                Shard shard = store.shardOf(RandomKeyOperations.shardKey());
                List<Logged> log = new ArrayList<>();
                run(store, shard, history, random.nextInt(1_000), log);
                ByteArrayOutputStream image = new ByteArrayOutputStream();
                log.clear();
                long sequence;
                try (ShardImage source = store.engine.openImage(shard.index())) {
                    sequence = source.sequence();
                    long digest = shard.digest();
                    do {
                        run(store, shard, history, random.nextInt(50), log);
                    } while (source.next((address, length) -> KeyDeterminismTest.append(image, address, length)));
                    KeyDeterminismTest.restore(copy.engine, shard.index(), image, source);
                    assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
                }
                run(store, shard, history, 300, log);
                replay(copy.engine, shard.index(), sequence + 1, log);
                assertSame(shard, copy.engine.shard(shard.index()));
            }
        }
    }

    private static void run(
            EngineFixture store, Shard shard, RandomTopicOperations history, int operations, List<Logged> log) {
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next(i / 20);
            store.now = history.now;
            if (store.apply(shard, operation).applied()) {
                log.add(new Logged(operation, history.now));
            }
        }
    }

    private static void replay(StorageEngine engine, int shard, long first, List<Logged> log) {
        long sequence = first;
        for (Logged each : log) {
            long at = sequence++;
            var _ = EngineFixture.withEncoded(each.operation(), address -> {
                engine.replay(shard, at, each.time(), address);
                return true;
            });
        }
    }

    private static void assertSame(Shard left, Shard right) {
        assertThat(right.sequence()).isEqualTo(left.sequence());
        assertThat(right.digest()).isEqualTo(left.digest());
        assertThat(right.usedBytes()).isEqualTo(left.usedBytes());
        assertThat(right.nextDeadline()).isEqualTo(left.nextDeadline());
        assertThat(right.topics().topicCount()).isEqualTo(left.topics().topicCount());
        assertThat(right.topics().groupCount()).isEqualTo(left.topics().groupCount());
    }
}
