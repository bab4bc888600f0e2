package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.EvictionPool;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import java.lang.foreign.Arena;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The functions of a shard other than operations: memory, samples, statistics, replay, locking. */
final class ShardTest {
    private static final EngineOptions OPTIONS = new EngineOptions(7, LruLfuMode.LRU, 1 << 20);

    private final EngineFixture store = new EngineFixture(OPTIONS);

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void setAndGetAllocateNothingOnTheHeap() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Shard shard = store.shardOf("k");
        Operation set = new KvOperation.Set(
                Bytes.utf8("k"),
                Bytes.utf8("v".repeat(64)),
                new Expiry.At(store.now + 1_000),
                EngineFixture.ALWAYS,
                false);
        long allocated = EngineFixture.withEncoded(set, operation -> {
            setAndGet(shard, operation, 300_000);
            long before = threads.getCurrentThreadAllocatedBytes();
            setAndGet(shard, operation, 20_000);
            return threads.getCurrentThreadAllocatedBytes() - before;
        });
        assertThat(allocated).isLessThan(20_000);
    }

    private void setAndGet(Shard shard, long operation, int times) {
        OperationOutcome outcome = store.outcome;
        long key = EncodedOperation.keyAddress(operation);
        for (int i = 0; i < times; i++) {
            shard.lock();
            shard.apply(operation, store.now + i % 500, outcome, OperationResultSink.NONE);
            long entry = shard.find(key, 1, store.now);
            shard.unlock();
            if (entry == 0) {
                throw new AssertionError("the key is gone");
            }
        }
    }

    @Test
    void deletingAndExpiringAllKeysFreesAllMemory() {
        SplittableRandom random = RandomTestSeed.random();
        Shard shard = store.shardOf("{k}");
        long empty = shard.databases().slabBytes();
        for (int i = 0; i < 5_000; i++) {
            int length = random.nextInt(10) == 0 ? random.nextInt(100_000) : random.nextInt(300);
            store.setExpiring("{k}" + i, "v".repeat(length), 1 + random.nextInt(1_000));
        }
        long used = 0;
        for (int i = 0; i < 5_000; i++) {
            Long bytes = store.withEntry("{k}" + i, KeyValueEntry::bytes);
            used += bytes == null ? 0 : bytes;
        }
        assertThat(shard.usedBytes()).isEqualTo(used);
        assertThat(store.engine.usedBytes()).isEqualTo(used);
        for (int i = 0; i < 5_000; i += 2) {
            store.delete("{k}" + i);
        }
        store.now += 1_000;
        assertThat(store.advance(shard, 10_000).number()).isEqualTo(2_500);
        tidy(shard);
        assertThat(shard.usedBytes()).isZero();
        assertThat(shard.databases().slabBytes()).isEqualTo(empty);
    }

    @Test
    void flushdbFreesAllMemoryOnceOngoingReadsHaveFinished() {
        Shard shard = store.shardOf("{k}");
        long empty = shard.databases().slabBytes();
        for (int i = 0; i < 2_000; i++) {
            store.setExpiring("{k}" + i, "v".repeat(i * 11), 1_000);
        }
        LargeValueHandle held = retained("{k}1999");
        store.apply(shard, new KvOperation.Flush());
        tidy(shard);
        assertThat(shard.usedBytes()).isZero();
        assertThat(shard.databases().slabBytes()).isGreaterThan(empty);
        held.close();
        tidy(shard);
        assertThat(shard.databases().slabBytes()).isEqualTo(empty);
    }

    @Test
    void flushReclaimsMemoryIncrementally() {
        Shard shard = store.shardOf("{k}");
        long empty = shard.databases().slabBytes();
        for (int i = 0; i < 20_000; i++) {
            store.setExpiring("{k}" + i, "v".repeat(i % 500), 1_000);
        }
        long full = shard.databases().slabBytes();
        store.apply(shard, new KvOperation.Flush());
        assertThat(shard.usedBytes()).isZero();
        assertThat(shard.databases().slabBytes()).isGreaterThanOrEqualTo(full);
        int slices = 1;
        while (shard.reclaimMemory()) {
            slices++;
        }
        assertThat(slices).isGreaterThan((int) (full >> 16) / 32);
        assertThat(shard.databases().slabBytes()).isEqualTo(empty);
    }

    @Test
    void repeatedFillAndFlushDoesNotLeakMemory() {
        Shard shard = store.shardOf("{k}");
        long first = 0;
        for (int round = 0; round < 10; round++) {
            for (int i = 0; i < 2_000; i++) {
                store.set("{k}" + i, "v".repeat(i * 11));
            }
            store.apply(shard, new KvOperation.Flush());
            first = round == 0 ? store.engine.reservedBytes() : first;
        }
        assertThat(store.engine.reservedBytes()).isLessThan(3 * first);
    }

    @Test
    void readerHoldingALargeValueIsUnaffectedByLaterWritesAndDelete() {
        String value = "0123456789".repeat(20_000);
        store.set("k", value);
        try (LargeValueHandle held = retained("k")) {
            store.apply(new KvOperation.SetRange(Bytes.utf8("k"), 5, Bytes.utf8("xxx")));
            store.apply(new KvOperation.Append(Bytes.utf8("k"), Bytes.utf8("tail")));
            assertThat(textOf(held)).isEqualTo(value);
            store.delete("k");
            for (int i = 0; i < 10; i++) {
                store.set("{k}" + i, "y".repeat(200_000));
            }
            assertThat(textOf(held)).isEqualTo(value);
        }
    }

    @Test
    void largeValueHasTheExpectedContentAfterManyAppendsSetRangesAndTtlChanges() {
        StringBuilder expected = new StringBuilder();
        Bytes key = Bytes.utf8("k");
        for (int i = 0; i < 300; i++) {
            String part = Integer.toString(i).repeat(i);
            store.apply(new KvOperation.Append(key, Bytes.utf8(part)));
            expected.append(part);
            if (i % 7 == 0) {
                int at = expected.length() / 3;
                store.apply(new KvOperation.SetRange(key, at, Bytes.utf8("**")));
                expected.replace(at, at + 2, "**");
            }
            if (i % 50 == 3) {
                store.apply(new KvOperation.Expire(key, store.now + 10_000, KvOperation.ExpireRule.ALWAYS));
            }
            if (i % 50 == 30) {
                store.apply(new KvOperation.Persist(key));
            }
        }
        assertThat(store.get("k")).isEqualTo(expected.toString());
    }

    /** The best of two rounds of samples; 0 if there is none. */
    private static long entryToEvict(Shard shard, EvictionPolicy policy, long random, long excludedEntry, long now) {
        EvictionPool pool = new EvictionPool();
        shard.scanner().sampleForEviction(policy, random, excludedEntry, now, pool);
        shard.scanner().sampleForEviction(policy, ~random, excludedEntry, now, pool);
        return pool.isEmpty() ? 0 : shard.scanner().entryToEvict(policy, pool.takeBest(), excludedEntry, now);
    }

    @Test
    void aCandidateThatWasReadOrWrittenSinceItsSampleIsNotEvicted() {
        Shard shard = store.shardOf("{k}");
        List.of("{k}read", "{k}written", "{k}idle").forEach(key -> store.set(key, "v"));
        store.now += 60_000;
        EvictionPool pool = new EvictionPool();
        for (int random = 0; random < 2; random++) {
            shard.scanner().sampleForEviction(EvictionPolicy.ALLKEYS_LRU, random, 0, store.now, pool);
        }
        assertThat(store.get("{k}read")).isEqualTo("v");
        store.set("{k}written", "w");
        List<String> evicted = new ArrayList<>();
        while (!pool.isEmpty()) {
            long entry = shard.scanner().entryToEvict(EvictionPolicy.ALLKEYS_LRU, pool.takeBest(), 0, store.now);
            if (entry != 0) {
                evicted.add(new String(EngineFixture.keyOf(entry), StandardCharsets.UTF_8));
            }
        }
        assertThat(evicted).containsExactly("{k}idle");
    }

    @Test
    void lruPolicySelectsTheLeastRecentlyUsedKeyForEviction() {
        Shard shard = store.shardOf("{k}");
        store.set("{k}cold", "v");
        store.now += 60_000;
        for (int i = 0; i < 3; i++) {
            store.set("{k}" + i, "v");
        }
        long entry = entryToEvict(shard, EvictionPolicy.ALLKEYS_LRU, 5, 0, store.now);
        assertThat(EngineFixture.keyOf(entry)).asString().isEqualTo("{k}cold");
        assertThat(KeyValueEntry.idleMillis(entry, store.now)).isEqualTo(60_000);
        assertThat(store.get("{k}cold")).isEqualTo("v");
        Long idle = store.withEntry("{k}cold", e -> KeyValueEntry.idleMillis(e, store.now));
        assertThat(idle).isZero();
    }

    @Test
    void readsResetIdleTimeOnlyAfterLruTrackingIsEnabled() {
        try (EngineFixture tracked = new EngineFixture(new EngineOptions(7, LruLfuMode.NONE, 1000))) {
            tracked.set("k", "v");
            tracked.now += 60_000;
            Long untracked = tracked.withEntry("k", e -> KeyValueEntry.idleMillis(e, tracked.now));
            assertThat(untracked).isEqualTo(60_000);
            tracked.engine.setAccessTracking(LruLfuMode.LRU);
            Long used = tracked.withEntry("k", e -> KeyValueEntry.idleMillis(e, tracked.now));
            assertThat(used).isZero();
        }
    }

    @Test
    void lfuPolicySelectsTheLeastFrequentlyUsedKeyForEviction() {
        try (EngineFixture lfu = new EngineFixture(new EngineOptions(7, LruLfuMode.LFU, 1000))) {
            for (int i = 0; i < 4; i++) {
                lfu.set("{k}" + i, "v");
                for (int n = 0; n < 100 && i != 2; n++) {
                    assertThat(lfu.get("{k}" + i)).isEqualTo("v");
                }
            }
            Shard shard = lfu.shardOf("{k}");
            long entry = entryToEvict(shard, EvictionPolicy.ALLKEYS_LFU, 5, 0, lfu.now);
            assertThat(EngineFixture.keyOf(entry)).asString().isEqualTo("{k}2");
            Integer frequency = lfu.withEntry("{k}1", KeyValueEntry::accessFrequency);
            assertThat(frequency).isGreaterThan(5);
        }
    }

    @Test
    void volatileTtlEvictsTheKeyThatExpiresFirst() {
        Shard shard = store.shardOf("{k}");
        store.set("{k}stays", "v");
        assertThat(entryToEvict(shard, EvictionPolicy.VOLATILE_TTL, 1, 0, store.now))
                .isZero();
        store.setExpiring("{k}late", "v", 200);
        store.setExpiring("{k}soon", "v", 100);
        long entry = entryToEvict(shard, EvictionPolicy.VOLATILE_TTL, 1, 0, store.now);
        assertThat(EngineFixture.keyOf(entry)).asString().isEqualTo("{k}soon");
        assertThat(entryToEvict(shard, EvictionPolicy.NOEVICTION, 1, 0, store.now))
                .isZero();
    }

    @Test
    void volatileEvictionFindsAKeyWithTtlAmongThousandsWithoutTtl() {
        Shard shard = store.shardOf("{k}");
        for (int i = 0; i < 5000; i++) {
            store.set("{k}" + i, "v");
        }
        assertThat(entryToEvict(shard, EvictionPolicy.VOLATILE_LRU, 1, 0, store.now))
                .isZero();
        store.setExpiring("{k}a", "v", 100);
        store.setExpiring("{k}b", "v", 200);
        long spared = entryToEvict(shard, EvictionPolicy.VOLATILE_TTL, 1, 0, store.now);
        for (EvictionPolicy policy :
                List.of(EvictionPolicy.VOLATILE_LRU, EvictionPolicy.VOLATILE_LFU, EvictionPolicy.VOLATILE_RANDOM)) {
            for (int random = 0; random < 100; random++) {
                assertThat(EngineFixture.keyOf(entryToEvict(shard, policy, random, spared, store.now)))
                        .asString()
                        .isEqualTo("{k}b");
            }
        }
    }

    @Test
    void volatileLruPrefersIdleKeysRegardlessOfTtl() {
        try (EngineFixture lru = new EngineFixture(new EngineOptions(7, LruLfuMode.LRU, 1000))) {
            for (int i = 0; i < 1000; i++) {
                lru.setExpiring("{k}idle" + i, "v", 2_000_000);
            }
            lru.now += 60_000;
            for (int i = 0; i < 1000; i++) {
                lru.setExpiring("{k}used" + i, "v", 1_000_000);
            }
            Shard shard = lru.shardOf("{k}");
            List<String> chosen = new ArrayList<>();
            for (int random = 0; random < 200; random++) {
                long entry = entryToEvict(shard, EvictionPolicy.VOLATILE_LRU, random, 0, lru.now);
                chosen.add(new String(EngineFixture.keyOf(entry), StandardCharsets.UTF_8));
            }
            assertThat(chosen).filteredOn(key -> key.contains("idle")).hasSizeGreaterThan(190);
            assertThat(new HashSet<>(chosen)).hasSizeGreaterThan(150);
        }
    }

    @Test
    void randomKeySamplingReachesEveryUnexpiredKey() {
        Shard shard = store.shardOf("{k}");
        assertThat(shard.scanner().randomEntry(1, store.now)).isZero();
        store.setExpiring("{k}expired", "v", 1);
        store.now += 1;
        assertThat(shard.scanner().randomEntry(1, store.now)).isZero();
        for (int i = 0; i < 20; i++) {
            store.set("{k}" + i, "v");
        }
        Set<String> drawn = new HashSet<>();
        for (int i = 0; i < 5_000; i++) {
            byte[] key = EngineFixture.keyOf(shard.scanner().randomEntry(i, store.now));
            drawn.add(new String(key, StandardCharsets.US_ASCII));
        }
        assertThat(drawn).hasSize(20).doesNotContain("{k}expired");
    }

    @Test
    void logReplayFailsIfARecordIsMissingOrChangesNothing() {
        Shard shard = store.shardOf("k");
        Operation delete = new KvOperation.Delete(Bytes.utf8("k"), EngineFixture.ALWAYS, false, false);
        assertThatThrownBy(() -> replay(shard, 2, delete))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("at sequence 0")
                .hasMessageContaining("operation 2");
        assertThatThrownBy(() -> replay(shard, 1, delete))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("changes nothing");
    }

    @Test
    void shardLockSerializesConcurrentIncrements() throws InterruptedException {
        Shard shard = store.shardOf("k");
        Operation increment = new KvOperation.Increment(Bytes.utf8("k"), 1);
        Thread[] threads = new Thread[6];
        for (int i = 0; i < threads.length; i++) {
            threads[i] = new Thread(() -> {
                OperationOutcome outcome = new OperationOutcome();
                int _ = EngineFixture.withEncoded(increment, at -> applyOften(shard, at, outcome));
            });
            threads[i].start();
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(store.get("k")).isEqualTo("300000");
        assertThat(shard.shardLock().tryLock()).isTrue();
        assertThat(shard.shardLock().tryLock()).isFalse();
        shard.unlock();
    }

    private int applyOften(Shard shard, long operation, OperationOutcome outcome) {
        for (int i = 0; i < 50_000; i++) {
            shard.lock();
            shard.apply(operation, store.now, outcome, OperationResultSink.NONE);
            shard.unlock();
        }
        return 0;
    }

    private void replay(Shard shard, long sequence, Operation operation) {
        var _ = EngineFixture.withEncoded(operation, at -> {
            store.engine.replay(shard.index(), sequence, store.now, at);
            return true;
        });
    }

    private LargeValueHandle retained(String key) {
        LargeValueHandle held = store.withEntry(key, store.shardOf(key)::retainLarge);
        if (held == null) {
            throw new AssertionError("no such key");
        }
        return held;
    }

    private static String textOf(LargeValueHandle value) {
        try (Arena arena = Arena.ofConfined()) {
            long at = arena.allocate(value.length()).address();
            value.copy(0, value.length(), at);
            byte[] bytes = RawMemory.toArray(at, value.length());
            return new String(bytes, StandardCharsets.US_ASCII);
        }
    }

    private static void tidy(Shard shard) {
        while (shard.reclaimMemory()) {
            // repeated in small steps
        }
    }
}
