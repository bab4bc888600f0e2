package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.data.topic.TopicService;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the memory admission of writes and the evictions that they cause. */
final class WriteAdmissionControlTest {
    private static final int VALUE_BYTES_MAX = 1 << 20;
    private static final int BIG = 500_000;
    private static final Bytes QUEUE = Bytes.utf8("jobs");
    private static final Bytes ROOM = Bytes.utf8("room");
    private static final Bytes GROUP = Bytes.utf8("group");

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, VALUE_BYTES_MAX));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();

    @AfterEach
    void close() {
        engine.close();
    }

    private static Bytes zeros(int length) {
        return Bytes.of(new byte[length]);
    }

    private static Operation set(String key, int length) {
        return new KvOperation.Set(Bytes.utf8(key), zeros(length), new Expiry.None(), new Condition.Always(), false);
    }

    private static Operation publish(int length) {
        return new QueueOperation.Publish(
                QUEUE,
                List.of(new QueueOperation.Message(zeros(length), -1, 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of())));
    }

    private static Operation append(int length) {
        return new StreamOperation.Append(
                ROOM,
                false,
                Trim.NONE,
                List.of(new NewEvent(
                        new EventId(EventId.Kind.AUTOMATIC, 0, 0),
                        List.of(new Field(Bytes.utf8("data"), zeros(length))))));
    }

    /** Applies the operation and returns its error code, or null on success. */
    private @Nullable ErrorCode write(Operation operation) {
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        try {
            OperationOutcome outcome = access.write(batch.operation(0), ShardAccessor.noSink());
            return outcome.rejection();
        } catch (SynapException e) {
            return e.code();
        }
    }

    private @Nullable ErrorCode writeAll(Operation... operations) {
        OperationBatch batch = new OperationBatch();
        for (Operation operation : operations) {
            batch.add(operation);
        }
        try {
            var _ = access.batches().writeAll(batch, 0);
            return null;
        } catch (SynapException e) {
            return e.code();
        }
    }

    @Test
    void writesAreRefusedOrEvictBeforeTheProcessReachesItsLimit() {
        long mebibyte = 1 << 20;
        // Beside the pool, the process takes 48 of its 64 MiB.
        ProcessMemoryGuard guard =
                new ProcessMemoryGuard(() -> 48 * mebibyte + engine.reservedBytes(), () -> 64 * mebibyte);
        for (EvictionPolicy policy : List.of(EvictionPolicy.NOEVICTION, EvictionPolicy.ALLKEYS_LRU)) {
            budget.change(1_000 * mebibyte, policy);
            int refused = 0;
            for (int i = 0; i < 3_000; i++) {
                if (i % 100 == 0) {
                    var _ = guard.check(budget, engine.reservedBytes());
                }
                access.refreshClockAndBudget();
                refused += write(set(policy + ":" + i, 10_000)) == ErrorCode.OUT_OF_MEMORY ? 1 : 0;
            }
            assertThat(refused > 0).isEqualTo(policy == EvictionPolicy.NOEVICTION);
            assertThat(engine.reservedBytes()).isLessThanOrEqualTo(16 * mebibyte);
            assertThat(engine.usedBytes()).isGreaterThan(4 * mebibyte);
        }
    }

    /** Random eviction leaves some of the small values in each page, and the guard does not check again. */
    @Test
    void shiftToLargeValuesDoesNotOutgrowTheProcessBetweenTwoChecks() {
        long mebibyte = 1 << 20;
        budget.change(1_000 * mebibyte, EvictionPolicy.ALLKEYS_RANDOM);
        // The data and its pages may have 62 MiB.
        var _ = new ProcessMemoryGuard(() -> 58 * mebibyte, () -> 128 * mebibyte).check(budget, 0);
        for (int i = 0; i < 70_000; i++) {
            access.refreshClockAndBudget();
            assertThat(write(set("small:" + i, 900))).isNull();
        }
        int refused = 0;
        for (int i = 0; i < 300; i++) {
            access.refreshClockAndBudget();
            refused += write(set("large:" + i, 200_000)) == ErrorCode.OUT_OF_MEMORY ? 1 : 0;
            assertThat(engine.pagePool().allocatedBytes()).isLessThan(63 * mebibyte);
        }
        assertThat(refused).isLessThan(5);
        assertThat(engine.usedBytes()).isGreaterThan(40 * mebibyte);
    }

    /** Stores one large value and 1,000 small values, and sets a memory limit that leaves {@code free} bytes. */
    private void fill(EvictionPolicy policy, long free) {
        write(set("big", BIG));
        for (int i = 0; i < 1000; i++) {
            write(set("k" + i, 100));
        }
        bound(policy, free);
    }

    private void bound(EvictionPolicy policy, long free) {
        budget.change(engine.usedBytes() + free, policy);
        access.refreshClockAndBudget();
    }

    @Test
    void overwritingValueWithSameSizeSucceedsWhenMemoryIsNearlyFull() {
        fill(EvictionPolicy.NOEVICTION, 1000);
        assertThat(write(set("big", BIG))).isNull();
        assertThat(write(new KvOperation.SetRange(Bytes.utf8("big"), BIG - 1, zeros(1))))
                .isNull();
        assertThat(write(new KvOperation.Append(Bytes.utf8("big"), zeros(10)))).isNull();
        assertThat(writeAll(set("big", BIG), set("k1", 100))).isNull();
        assertThat(write(set("other", BIG))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
        assertThat(writeAll(set("big", BIG), set("other", BIG))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
    }

    @Test
    void rejectedWriteEvictsNoKeys() {
        fill(EvictionPolicy.ALLKEYS_LRU, 1000);
        assertThat(write(new KvOperation.SetRange(Bytes.utf8("x"), VALUE_BYTES_MAX, zeros(1))))
                .isEqualTo(ErrorCode.VALUE_TOO_LARGE);
        assertThat(write(new KvOperation.SetRange(Bytes.utf8("x"), Long.MAX_VALUE, zeros(1))))
                .isEqualTo(ErrorCode.VALUE_TOO_LARGE);
        assertThat(write(set("x", VALUE_BYTES_MAX + 1))).isEqualTo(ErrorCode.VALUE_TOO_LARGE);
        assertThat(write(new KvOperation.Set(
                        Bytes.utf8("big"), zeros(BIG * 2), new Expiry.None(), new Condition.IfAbsent(), false)))
                .isNull();
        assertThat(write(set("x", 2 * BIG))).as("all keys together are smaller").isEqualTo(ErrorCode.OUT_OF_MEMORY);
        assertThat(write(append(2000))).isEqualTo(ErrorCode.ROOM_NOT_FOUND);
        assertThat(write(publish(2000))).isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
        assertThat(engine.keyCount()).isEqualTo(1001);
    }

    @Test
    void multiKeyWriteWhoseNxOrXxConditionFailsEvictsNoKeysWhenMemoryIsFull() {
        fill(EvictionPolicy.ALLKEYS_LRU, 1000);
        OperationBatch batch = new OperationBatch();
        batch.add(set("k1", BIG / 10));
        batch.add(set("absent", BIG / 10));
        assertThat(access.batches().writeAll(batch, OperationFlags.IF_PRESENT)).isFalse();
        assertThat(access.batches().writeAll(batch, OperationFlags.IF_ABSENT)).isFalse();
        assertThat(engine.keyCount()).isEqualTo(1001);
    }

    @Test
    void creatingAnExistingResourceEvictsNoKeys() {
        List<Operation> creations = List.of(
                new StreamOperation.Configure(ROOM, StreamOperation.Mode.CREATE, new Settings(null, null, null, null)),
                new SharedGroupOperation.Create(
                        ROOM,
                        GROUP,
                        new SharedGroupOperation.Config(0, 0, 0, 0, false, 0, 100),
                        new SharedGroupOperation.Start.First(),
                        -1,
                        false,
                        10),
                new SharedGroupOperation.CreateConsumer(ROOM, GROUP, Bytes.utf8("consumer"), 10),
                new QueueOperation.Configure(QUEUE, QueueOperation.ConfigureMode.CREATE, Map.of()),
                new TopicOperation.CreateTopic(ROOM, 4),
                new TopicOperation.CreateGroup(
                        GROUP, TopicOperation.Source.TOPIC, ROOM, 4, TopicOperation.Strategy.RANGE, 60_000));
        creations.forEach(this::write);
        fill(EvictionPolicy.ALLKEYS_LRU, 0);
        creations.forEach(this::write);
        assertThat(engine.keyCount()).isEqualTo(1001);
    }

    @Test
    void duplicateGroupCreationReportsGroupExistsEvenWhenMemoryIsFull() {
        TopicService topics = new TopicService(access, new TopicLimits(64, 200, 40, 5));
        topics.createTopic(ROOM, 1, new Settings(null, null, null, null));
        Runnable create = () -> topics.consumerGroups()
                .create(GROUP, TopicOperation.Source.TOPIC, ROOM, 0, TopicOperation.Strategy.RANGE, 60_000);
        create.run();
        fill(EvictionPolicy.NOEVICTION, 0);

        assertThatThrownBy(create::run)
                .isInstanceOfSatisfying(
                        SynapException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.GROUP_EXISTS));
    }

    @Test
    void writeWaitsIfEvictionNeedsAShardLockedByAScript() {
        fill(EvictionPolicy.ALLKEYS_LRU, 0);
        int held = HashSlots.shardOf(Bytes.utf8("big").toArray());
        assertThat(HashSlots.shardOf(Bytes.utf8("x").toArray())).isNotEqualTo(held);
        ShardAccessor script = node.newAccessor();
        script.begin(1L << held);
        ShardTransaction paused = script.pause();
        try {
            assertThat(write(set("x", BIG))).isEqualTo(ErrorCode.OVERLOADED);
            assertThatThrownBy(() -> access.admitEntry(BIG, 0, 0)).isInstanceOf(ShardBusyException.class);
            assertThat(write(set("x", 2 * BIG))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
            assertThat(node.evictedKeys()).isZero();
            assertThat(write(set("x", BIG / 10))).isNull();
        } finally {
            script.resume(paused);
            script.commit();
        }
        assertThat(write(set("x", BIG))).isNull();
    }

    @Test
    void appendDoesNotEvictItsOwnKey() {
        fill(EvictionPolicy.ALLKEYS_LRU, 0);
        assertThat(write(new KvOperation.Append(Bytes.utf8("big"), zeros(60_000))))
                .isNull();
        assertThat(node.evictedKeys()).isBetween(200L, 700L);
        assertThat(write(new KvOperation.Append(Bytes.utf8("big"), zeros(1)))).isNull();
        long key = access.scratch(3);
        RawMemory.copy(Bytes.utf8("big").toArray(), 0, key, 3);
        long entry = access.openEntryWithoutTouch(key, 3);
        try {
            assertThat(KeyValueEntry.valueLength(entry)).isEqualTo(BIG + 60_001);
        } finally {
            access.close();
        }
    }

    @Test
    void loweringMaxmemorySpreadsEvictionsOverSeveralWrites() {
        for (int i = 0; i < 2000; i++) {
            write(set("k" + i, 100));
        }
        long half = engine.usedBytes() / 2;
        budget.change(half, EvictionPolicy.ALLKEYS_LRU);
        access.refreshClockAndBudget();
        assertThat(write(set("k1", 100))).isNull();
        assertThat(node.evictedKeys()).isBetween(400L, 501L);
        assertThat(write(set("k1", 100))).isNull();
        assertThat(write(set("k1", 100))).isNull();
        assertThat(engine.usedBytes()).isLessThan(half + 1000);
    }

    @Test
    void queueOrStreamThatDropsItsOldestEntriesStillAcceptsWritesAtMaxmemory() {
        write(new QueueOperation.Configure(
                QUEUE,
                QueueOperation.ConfigureMode.CREATE,
                Map.of(QueueSetting.MAX_DEPTH, 10L, QueueSetting.OVERFLOW, 1L, QueueSetting.DEAD_LETTERS_MAX, 0L)));
        write(new StreamOperation.Configure(ROOM, StreamOperation.Mode.CREATE, new Settings(10L, null, null, null)));
        for (int i = 0; i < 20; i++) {
            write(publish(2000));
            write(append(2000));
        }
        bound(EvictionPolicy.NOEVICTION, 500);
        for (int i = 0; i < 20; i++) {
            assertThat(write(publish(2000))).isNull();
            assertThat(write(append(2000))).isNull();
        }
        assertThat(write(publish(4000))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
        assertThat(write(set("x", 2000))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
    }

    @Test
    void publishingStopsEvictingKeysOnceQueuesReachTheirShareOfMaxmemory() {
        write(new QueueOperation.Configure(QUEUE, QueueOperation.ConfigureMode.CREATE, Map.of()));
        fill(EvictionPolicy.ALLKEYS_LRU, 0);
        budget.setMessagingPercentMax(50);
        access.refreshClockAndBudget();
        int published = 0;
        while (write(publish(1000)) == null) {
            published++;
            access.refreshClockAndBudget();
        }
        assertThat(published).isBetween(200, 350);
        assertThat(engine.nonKeyBytes()).isBetween(budget.maxBytes() / 2 - 2000, budget.maxBytes() / 2);
        assertThat(write(set("x", 1000))).isNull();
        budget.setMessagingPercentMax(100);
        access.refreshClockAndBudget();
        while (write(publish(1000)) == null) {
            published++;
            access.refreshClockAndBudget();
        }
        // Together the last ones are smaller than a message.
        assertThat(engine.keyCount()).isLessThan(10);
        assertThat(write(set("y", 4000))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
    }
}
