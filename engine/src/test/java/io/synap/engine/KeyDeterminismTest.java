package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Random histories: direct execution, replay and images give the same state. */
final class KeyDeterminismTest {
    private static final int VALUE_BYTES_MAX = 400_000;

    /** One applied operation. */
    private record Logged(Operation operation, long time) {}

    @Test
    void randomKeyOperationsMatchReferenceModel() {
        SplittableRandom random = RandomTestSeed.random();
        for (int keys : new int[] {3, 100, 3_000, 3_000}) {
            RandomKeyOperations history = new RandomKeyOperations(random, keys, keys == 3 ? 50 : 20_000);
            KeyspaceReferenceModel model = new KeyspaceReferenceModel(VALUE_BYTES_MAX);
            try (EngineFixture store = store(random.nextLong())) {
                Shard shard = store.shardOf(RandomKeyOperations.shardKey());
                for (int i = 0; i < TestEffort.of(5_000, 20_000); i++) {
                    Operation operation = history.next();
                    model.apply(operation, history.now);
                    store.now = history.now;
                    OperationOutcome outcome = store.apply(shard, operation);
                    String context = i + ": " + operation.getClass().getSimpleName();
                    assertThat(outcome.applied()).as(context).isEqualTo(model.applied);
                    assertThat(outcome.rejection()).as(context).isEqualTo(model.rejection);
                    assertThat(outcome.number()).as(context).isEqualTo(model.number);
                    assertThat(shard.sequence()).as(context).isEqualTo(model.sequence);
                    assertThat(shard.time()).as(context).isEqualTo(model.time);
                    if (i % 2_000 == 0) {
                        assertThat(contents(shard)).isEqualTo(model.items);
                    }
                }
                assertThat(contents(shard)).isEqualTo(model.items);
                assertThat(shard.keyCount()).isEqualTo(model.items.size());
                assertThat(shard.databases().expiringKeyCount())
                        .isEqualTo(model.items.values().stream()
                                .filter(item -> item.deadline() != 0)
                                .count());
            }
        }
    }

    @Test
    void replayingKeyOperationsWithADifferentHashSeedProducesTheSameShardState() {
        SplittableRandom random = RandomTestSeed.random();
        RandomKeyOperations history = new RandomKeyOperations(random, 2_000, 30_000);
        try (EngineFixture store = store(1);
                EngineFixture copy = store(2)) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            List<Logged> log = run(store, shard, history, TestEffort.of(10_000, 40_000));
            replay(copy.engine, shard.index(), log);
            assertSame(shard, copy.engine.shard(shard.index()));
        }
    }

    @Test
    void operationsRoundTripThroughCodecByteForByte() {
        SplittableRandom random = RandomTestSeed.random();
        RandomKeyOperations history = new RandomKeyOperations(random, 100, 100);
        for (int i = 0; i < 20_000; i++) {
            Operation operation = history.next();
            Operation decoded = EngineFixture.withEncoded(operation, OperationCodec::decode);
            assertThat(decoded).isEqualTo(operation);
            assertThat(EngineFixture.withEncoded(decoded, KeyDeterminismTest::encoded))
                    .isEqualTo(EngineFixture.withEncoded(operation, KeyDeterminismTest::encoded));
        }
    }

    @Test
    void snapshotPlusLogReplayReproducesLiveState() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(2, 8); round++) {
            RandomKeyOperations history = new RandomKeyOperations(random, 4_000, 10_000);
            try (EngineFixture store = store(random.nextLong());
                    EngineFixture copy = store(random.nextLong())) {
                Shard shard = store.shardOf(RandomKeyOperations.shardKey());
                run(store, shard, history, random.nextInt(20_000));
                ByteArrayOutputStream image = new ByteArrayOutputStream();
                List<Logged> suffix = new ArrayList<>();
                try (ShardImage source = store.engine.openImage(shard.index())) {
                    long digest = shard.digest();
                    do {
                        suffix.addAll(run(store, shard, history, random.nextInt(2_000)));
                    } while (source.next((address, length) -> append(image, address, length)));
                    restore(copy.engine, shard.index(), image, source);
                    assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
                }
                suffix.addAll(run(store, shard, history, 1_000));
                replay(copy.engine, shard.index(), suffix);
                assertSame(shard, copy.engine.shard(shard.index()));
            }
        }
    }

    static void append(ByteArrayOutputStream image, long address, long length) {
        image.writeBytes(RawMemory.toArray(address, (int) length));
    }

    static void restore(StorageEngine target, int shard, ByteArrayOutputStream image, ShardImage source) {
        byte[] bytes = image.toByteArray();
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, bytes.length)).address();
            RawMemory.copy(bytes, 0, address, bytes.length);
            target.restoreItems(shard, address, bytes.length);
        }
        target.completeRestore(shard, source.sequence(), source.time());
    }

    private static EngineFixture store(long hashSeed) {
        return new EngineFixture(new EngineOptions(hashSeed, LruLfuMode.LRU, VALUE_BYTES_MAX));
    }

    private static List<Logged> run(EngineFixture store, Shard shard, RandomKeyOperations history, int operations) {
        List<Logged> log = new ArrayList<>();
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            store.now = history.now;
            if (store.apply(shard, operation).applied()) {
                log.add(new Logged(operation, history.now));
            }
            // Housekeeping may come at any time and is no part of the state.
            shard.reclaimMemory();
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
        assertThat(right.time()).isEqualTo(left.time());
        assertThat(right.digest()).isEqualTo(left.digest());
        for (long round = 0; round < 8; round++) {
            // The seed of one of them.
            ShardDigestRange range = new ShardDigestRange(1, 3, round);
            assertThat(right.digest(range)).isEqualTo(left.digest(range));
        }
        assertThat(right.usedBytes()).isEqualTo(left.usedBytes());
        assertThat(right.keyCount()).isEqualTo(left.keyCount());
        assertThat(right.nextDeadline()).isEqualTo(left.nextDeadline());
    }

    static Bytes encoded(long operation) {
        int length = EncodedOperation.length(operation);
        return Bytes.of(RawMemory.toArray(operation, length));
    }

    /** All entries, expired or not, found by a scan at time 0. */
    static Map<Bytes, KeyspaceReferenceModel.Item> contents(Shard shard) {
        Map<Bytes, KeyspaceReferenceModel.Item> contents = new HashMap<>();
        long cursor = 0;
        do {
            cursor = shard.scanner()
                    .scan(
                            cursor,
                            1_000,
                            Long.MIN_VALUE,
                            entry -> contents.put(
                                    Bytes.of(EngineFixture.keyOf(entry)),
                                    new KeyspaceReferenceModel.Item(
                                            Bytes.of(EngineFixture.valueOf(entry)),
                                            KeyValueEntry.deadline(entry),
                                            KeyValueEntry.version(entry))));
        } while (cursor != 0);
        return contents;
    }
}
