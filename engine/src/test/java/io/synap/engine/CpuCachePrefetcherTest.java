package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.testoutput.TestEffort;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class CpuCachePrefetcherTest {
    private static final int KEYS = 20_000;

    @Test
    void prefetchLeavesStateUnchangedAndHoldsNoLock() {
        try (EngineFixture store = new EngineFixture(new EngineOptions(42, LruLfuMode.LRU, 1 << 20))) {
            SplittableRandom random = RandomTestSeed.random();
            for (int i = 0; i < KEYS; i++) {
                // Values of every kind: empty, small, several lines, in pieces.
                int length = i % 1000 == 0 ? KeyValueEntry.INLINE_VALUE_BYTES_MAX + 1 : random.nextInt(300);
                store.set("key:" + i, "v".repeat(length));
            }
            long digest = digest(store);
            CpuCachePrefetcher ahead = new CpuCachePrefetcher(store.engine);
            for (int round = 0; round < 2_000; round++) {
                int keys = random.nextInt(1, CpuCachePrefetcher.KEYS_MAX + 1);
                look(
                        ahead,
                        random.ints(keys, 0, 2 * KEYS).mapToObj(i -> "key:" + i).toList());
            }
            assertThat(digest(store)).isEqualTo(digest);
            assertThat(freeLocks(store)).isEqualTo(HashSlots.SHARDS);
        }
    }

    @Test
    void prefetchNeitherWaitsForNorReleasesAHeldShardLock() {
        try (EngineFixture store = new EngineFixture()) {
            store.set("a", "1");
            Shard taken = store.shardOf("a");
            taken.lock();
            CpuCachePrefetcher ahead = new CpuCachePrefetcher(store.engine);
            look(ahead, List.of("a", "b", "a", "c"));
            assertThat(taken.shardLock().tryLock()).isFalse();
            taken.unlock();
            assertThat(freeLocks(store)).isEqualTo(HashSlots.SHARDS);
        }
    }

    /** Reading unmapped memory would crash the JVM. */
    @Test
    void prefetchDoesNotCrashWhileAnotherThreadAllocatesAndUnmapsMemory() throws Exception {
        try (EngineFixture store = new EngineFixture();
                ExecutorService readers = Executors.newFixedThreadPool(2)) {
            SplittableRandom random = RandomTestSeed.random();
            AtomicBoolean done = new AtomicBoolean();
            List<Future<?>> running = List.of(
                    lookUntil(done, readers, store, random.split()), lookUntil(done, readers, store, random.split()));
            try {
                for (int round = 0; round < TestEffort.of(3, 12); round++) {
                    for (int i = 0; i < KEYS; i++) {
                        store.set("key:" + i, "v".repeat(random.nextInt(3000)));
                    }
                    long reserved = store.engine.pool.reservedBytes();
                    for (int i = 0; i < HashSlots.SHARDS; i++) {
                        store.engine.shard(i).reset();
                    }
                    while (store.engine.reclaimMemory()) {
                        // The keys are freed in slices.
                    }
                    assertThat(store.engine.pool.reservedBytes()).isLessThan(reserved);
                }
            } finally {
                done.set(true);
            }
            for (Future<?> reader : running) {
                reader.get();
            }
        }
    }

    private static Future<?> lookUntil(
            AtomicBoolean done, ExecutorService threads, EngineFixture store, SplittableRandom random) {
        CpuCachePrefetcher ahead = new CpuCachePrefetcher(store.engine);
        return threads.submit(() -> {
            while (!done.get()) {
                look(
                        ahead,
                        random.ints(CpuCachePrefetcher.KEYS_MAX, 0, KEYS)
                                .mapToObj(i -> "key:" + i)
                                .toList());
            }
        });
    }

    /** A freed segment can contain anything, for example a client's value. */
    @Test
    void prefetchDoesNotFollowAPointerIntoUnmappedMemory() {
        try (EngineFixture store = new EngineFixture(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
                Arena arena = Arena.ofConfined()) {
            store.set("a", "1");
            long hash = KeyHash.hash(arena.allocateFrom("a").address(), 1, store.engine.hashSeed);
            long home =
                    HashTableSegment.homeAddress(store.shardOf("a").keys.table.segment(hash), hash);
            long slot = RawMemory.getLong(home);
            // The same tag, with an address in the first page, which is never mapped.
            RawMemory.putLong(home, slot - (HashTableSegment.entry(slot) >>> 4) + 1);
            look(new CpuCachePrefetcher(store.engine), List.of("a"));
            RawMemory.putLong(home, slot);
            assertThat(store.get("a")).isEqualTo("1");
        }
    }

    private static void look(CpuCachePrefetcher ahead, List<String> keys) {
        try (Arena arena = Arena.ofConfined()) {
            for (String key : keys) {
                byte[] bytes = key.getBytes(StandardCharsets.US_ASCII);
                long address = arena.allocate(bytes.length).address();
                RawMemory.copy(bytes, 0, address, bytes.length);
                ahead.add(address, bytes.length);
            }
            ahead.load(0);
        }
    }

    private static long digest(EngineFixture store) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(i -> store.engine.shard(i).digest())
                .sum();
    }

    private static long freeLocks(EngineFixture store) {
        return IntStream.range(0, HashSlots.SHARDS)
                .filter(i -> {
                    Shard shard = store.engine.shard(i);
                    boolean free = shard.shardLock().tryLock();
                    if (free) {
                        shard.unlock();
                    }
                    return free;
                })
                .count();
    }
}
