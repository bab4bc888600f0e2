package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Random histories with sessions: no operation is executed twice, and execution, replay and images give the same state.
 */
final class SessionDeterminismTest {
    private record Logged(Operation operation, long time) {}

    private enum Kind {
        EXECUTED,
        REPEATED,
        REFUSED,
        NOTHING
    }

    private final SessionReferenceModel sessions = new SessionReferenceModel();
    private final KeyspaceReferenceModel keys = new KeyspaceReferenceModel(1 << 20);
    private final Map<Kind, Integer> met = new EnumMap<>(Kind.class);

    @Test
    void retriedOperationsOfIdempotentClientsAreExecutedAtMostOnce() {
        SplittableRandom random = RandomTestSeed.random();
        RandomSessionOperations history = new RandomSessionOperations(random, 60);
        try (EngineFixture store = store(random.nextLong())) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            for (int i = 0; i < TestEffort.of(30_000, 60_000); i++) {
                Operation operation = history.next();
                store.now = history.keys.now;
                OperationOutcome outcome = store.apply(shard, operation);
                int step = i;
                Supplier<String> context = () -> step + ": " + operation;
                switch (operation) {
                    case IdempotentOperation idempotent -> check(context, idempotent, store, outcome);
                    case ShardControlOperation.ExpireDueItems advance -> check(context, advance, store, outcome);
                    default -> {
                        keys.apply(operation, store.now);
                        assertThat(outcome.applied()).as(context).isEqualTo(keys.applied);
                    }
                }
                assertThat(shard.sequence()).as(context).isEqualTo(keys.sequence);
                assertThat(shard.sessions().count()).as(context).isEqualTo(sessions.count());
            }
            assertThat(KeyDeterminismTest.contents(shard)).isEqualTo(keys.items);
        }
        for (Kind kind : Kind.values()) {
            assertThat(met.getOrDefault(kind, 0)).as(kind.name()).isGreaterThan(500);
        }
    }

    private void check(
            Supplier<String> context, IdempotentOperation idempotent, EngineFixture store, OperationOutcome outcome) {
        SessionReferenceModel.@Nullable Result known = sessions.result(idempotent.stamp());
        assertThat(outcome.deduplicated())
                .as(context)
                .isEqualTo(known != null && sessions.refusal(idempotent.stamp()) == null);
        if (sessions.refusal(idempotent.stamp()) != null) {
            assertThat(outcome.rejection()).as(context).isEqualTo(sessions.refusal(idempotent.stamp()));
            assertThat(outcome.done()).as(context).isFalse();
            met.merge(Kind.REFUSED, 1, Integer::sum);
        } else if (known != null) {
            assertThat(new SessionReferenceModel.Result(outcome.number(), outcome.version(), store.reported))
                    .as(context)
                    .isEqualTo(known);
            met.merge(Kind.REPEATED, 1, Integer::sum);
        } else {
            keys.apply(idempotent.operation(), store.now);
            assertThat(outcome.applied()).as(context).isEqualTo(keys.applied);
            assertThat(outcome.rejection()).as(context).isEqualTo(keys.rejection);
            assertThat(outcome.number()).as(context).isEqualTo(keys.number);
            if (outcome.applied()) {
                SessionReferenceModel.Result result =
                        new SessionReferenceModel.Result(outcome.number(), outcome.version(), store.reported);
                sessions.executed(idempotent.stamp(), result, keys.sequence, keys.time);
            }
            met.merge(outcome.applied() ? Kind.EXECUTED : Kind.NOTHING, 1, Integer::sum);
        }
    }

    private void check(
            Supplier<String> context,
            ShardControlOperation.ExpireDueItems advance,
            EngineFixture store,
            OperationOutcome outcome) {
        long now = Math.max(store.now, keys.time);
        keys.apply(advance, store.now);
        long ended = sessions.advance(Math.max(0, advance.itemsMax() - keys.number), now);
        assertThat(outcome.number()).as(context).isEqualTo(keys.number + ended);
        if (!keys.applied && ended > 0) {
            keys.sequence++;
            keys.time = now;
        }
    }

    @Test
    void operationsRoundTripThroughCodecByteForByte() {
        SplittableRandom random = RandomTestSeed.random();
        RandomSessionOperations history = new RandomSessionOperations(random, 100);
        for (int i = 0; i < TestEffort.of(5_000, 20_000); i++) {
            Operation operation = history.next();
            Operation decoded = EngineFixture.withEncoded(operation, OperationCodec::decode);
            assertThat(decoded).isEqualTo(operation);
            assertThat(EngineFixture.withEncoded(decoded, KeyDeterminismTest::encoded))
                    .isEqualTo(EngineFixture.withEncoded(operation, KeyDeterminismTest::encoded));
        }
    }

    @Test
    void replayingIdempotentWritesWithADifferentHashSeedProducesTheSameShardState() {
        SplittableRandom random = RandomTestSeed.random();
        RandomSessionOperations history = new RandomSessionOperations(random, 500);
        try (EngineFixture store = store(1);
                EngineFixture copy = store(2)) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            List<Logged> log = run(store, shard, history, TestEffort.of(10_000, 40_000));
            replay(copy.engine, shard.index(), log);
            assertSame(shard, copy.engine.shard(shard.index()));
        }
    }

    @Test
    void snapshotPlusLogReplayReproducesLiveState() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(3, 12); round++) {
            RandomSessionOperations history = new RandomSessionOperations(random, 500);
            try (EngineFixture store = store(random.nextLong());
                    EngineFixture copy = store(random.nextLong())) {
                Shard shard = store.shardOf(RandomKeyOperations.shardKey());
                run(store, shard, history, random.nextInt(20_000));
                ByteArrayOutputStream image = new ByteArrayOutputStream();
                List<Logged> suffix = new ArrayList<>();
                try (ShardImage source = store.engine.openImage(shard.index())) {
                    long digest = shard.digest();
                    do {
                        suffix.addAll(run(store, shard, history, random.nextInt(1_000)));
                    } while (source.next((address, length) -> KeyDeterminismTest.append(image, address, length)));
                    KeyDeterminismTest.restore(copy.engine, shard.index(), image, source);
                    assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
                }
                suffix.addAll(run(store, shard, history, 2_000));
                replay(copy.engine, shard.index(), suffix);
                assertSame(shard, copy.engine.shard(shard.index()));
            }
        }
    }

    private static EngineFixture store(long hashSeed) {
        return new EngineFixture(new EngineOptions(hashSeed, LruLfuMode.NONE, 1 << 20));
    }

    private static List<Logged> run(EngineFixture store, Shard shard, RandomSessionOperations history, int operations) {
        List<Logged> log = new ArrayList<>();
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            store.now = history.keys.now;
            if (store.apply(shard, operation).applied()) {
                log.add(new Logged(operation, history.keys.now));
            }
        }
        return log;
    }

    private static void replay(StorageEngine engine, int shard, List<Logged> log) {
        for (Logged each : log) {
            var _ = EngineFixture.withEncoded(each.operation(), address -> {
                long sequence = EncodedOperation.sequenceAfter(engine.sequence(shard), address);
                engine.replay(shard, sequence, each.time(), address);
                return true;
            });
        }
    }

    private static void assertSame(Shard left, Shard right) {
        assertThat(right.sequence()).isEqualTo(left.sequence());
        assertThat(right.digest()).isEqualTo(left.digest());
        assertThat(right.usedBytes()).isEqualTo(left.usedBytes());
        assertThat(right.sessions().count()).isEqualTo(left.sessions().count());
        assertThat(right.sessions().usedBytes()).isEqualTo(left.sessions().usedBytes());
        assertThat(right.nextDeadline()).isEqualTo(left.nextDeadline());
    }
}
