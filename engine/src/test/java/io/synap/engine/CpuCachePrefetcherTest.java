package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class CpuCachePrefetcherTest {
    private static final int KEYS = 20_000;

    @Test
    void lookaheadChangesNothingAndReleasesAllLocks() {
        try (EngineFixture store = new EngineFixture(new EngineOptions(42, LruLfuMode.LRU, 1 << 20))) {
            SplittableRandom random = RandomTestSeed.random("CpuCachePrefetcherTest");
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
    void aTakenLockIsNeitherWaitedForNorReleased() {
        try (EngineFixture store = new EngineFixture()) {
            store.set("a", "1");
            Shard taken = store.shardOf("a");
            taken.lock();
            CpuCachePrefetcher ahead = new CpuCachePrefetcher(store.engine);
            look(ahead, List.of("a", "b", "a", "c"));
            assertThat(taken.locking().tryLock()).isFalse();
            taken.unlock();
            assertThat(freeLocks(store)).isEqualTo(HashSlots.SHARDS);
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
                    boolean free = shard.locking().tryLock();
                    if (free) {
                        shard.unlock();
                    }
                    return free;
                })
                .count();
    }
}
