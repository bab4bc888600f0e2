package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuClock;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import java.time.Clock;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Eviction and RANDOMKEY treat all keys alike, whatever their shards and databases are. */
final class KeySamplingTest {
    private static final long HOUR_MILLIS = 3_600_000;
    private static final int HOT_KEYS = 1_000;
    private static final int COLD_KEYS = 4_000;
    private static final int EVICTIONS = 2_000;

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();
    private final KeyEvictor evictor = new KeyEvictor(node, new SplittableRandom(1), new LongAdder());
    private final OperationBatch batch = new OperationBatch();

    @AfterEach
    void close() {
        engine.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_LRU", "ALLKEYS_LFU", "VOLATILE_LRU", "VOLATILE_LFU", "VOLATILE_TTL"})
    void hotKeysSurviveBesideColdKeysThatShareAHashTag(EvictionPolicy policy) {
        fillAndEvict(policy, "session:", "{pages}:");
        assertThat(engine.keyCount(0)).isGreaterThan(HOT_KEYS * 99 / 100);
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_RANDOM", "VOLATILE_RANDOM"})
    void aRandomPolicyEvictsTheSameShareOfEachShard(EvictionPolicy policy) {
        fillAndEvict(policy, "session:", "{pages}:");
        assertThat(engine.keyCount(0)).isBetween(530L, 670L);
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_RANDOM", "VOLATILE_RANDOM"})
    void aRandomPolicyEvictsTheSameShareOfEachDatabase(EvictionPolicy policy) {
        fillAndEvict(policy, "{k}session:", "{k}page:");
        assertThat(engine.keyCount(0)).isBetween(530L, 670L);
    }

    @Test
    void candidatesOfAnEarlierPolicyAreNotEvicted() {
        fillAndEvict(EvictionPolicy.ALLKEYS_LRU, "session:", "page:");
        for (int i = 0; i < COLD_KEYS; i++) {
            set(2, "soon:" + i, HOUR_MILLIS / 2);
        }
        budget.change(0, EvictionPolicy.VOLATILE_TTL);
        evict(8);
        assertThat(engine.keyCount(2)).isEqualTo(COLD_KEYS - 8);
    }

    @Test
    void randomKeyReturnsKeysThatShareAHashTagAsOftenAsOthers() {
        access.refreshClockAndBudget();
        for (int i = 0; i < 1_000; i++) {
            set(0, i % 5 == 0 ? "k" + i : "{tagged}" + i, HOUR_MILLIS);
        }
        SplittableRandom random = new SplittableRandom(1);
        LongAdder tagged = new LongAdder();
        for (int i = 0; i < 2_000; i++) {
            access.keys()
                    .randomEntry(random.nextLong(), entry -> tagged.add(KeyValueEntry.keyLength(entry) > 4 ? 1 : 0));
        }
        assertThat(tagged.sum()).isBetween(1_500L, 1_700L);
    }

    /** Stores the hot keys in database 0, and the cold keys in database 1. */
    private void fillAndEvict(EvictionPolicy policy, String hotPrefix, String coldPrefix) {
        engine.setAccessTracking(policy.countsFrequency() ? LruLfuMode.LFU : LruLfuMode.LRU);
        budget.change(0, policy);
        access.refreshClockAndBudget();
        for (int i = 0; i < HOT_KEYS; i++) {
            set(0, hotPrefix + i, 1_000 * HOUR_MILLIS);
        }
        for (int i = 0; i < COLD_KEYS; i++) {
            long operation = set(1, coldPrefix + i, HOUR_MILLIS + i);
            long entry =
                    access.openEntry(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
            KeyValueEntry.setAccessStats(
                    entry,
                    policy.countsFrequency()
                            ? LruLfuClock.ofFrequency(1, access.now())
                            : LruLfuClock.ofIdleTime(600, access.now()));
            access.close();
        }
        evict(EVICTIONS);
        assertThat(engine.keyCount()).isEqualTo(HOT_KEYS + COLD_KEYS - EVICTIONS);
    }

    private void evict(int keys) {
        for (int i = 0; i < keys; i++) {
            assertThat(evictor.freeMemory(1, 0, 0, 0, access)).isTrue();
        }
    }

    /** Returns the encoded operation. */
    private long set(int database, String key, long ttlMillis) {
        access.selectDatabase(database);
        batch.clear();
        batch.add(new KvOperation.Set(
                Bytes.utf8(key),
                Bytes.utf8("v"),
                new Expiry.At(access.now() + ttlMillis),
                new Condition.Always(),
                false));
        assertThat(access.write(batch.operation(0), ShardAccessor.noSink()).applied())
                .isTrue();
        return batch.operation(0);
    }
}
