package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.LruLfuMode;
import io.synap.testoutput.TestEffort;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Like Redis, a scan returns every element at least once that exists during the whole scan. */
final class ScanTest {
    @Test
    void scanReturnsEveryUntouchedKeyWhileOtherKeysAreAddedAndDeleted() {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(8, 30); round++) {
            try (EngineFixture store = new EngineFixture(new EngineOptions(random.nextLong(), LruLfuMode.NONE, 1000))) {
                Shard shard = store.shardOf("{k}");
                int kept = random.nextInt(1, 3_000);
                for (int i = 0; i < kept; i++) {
                    store.set("{k}kept" + i, "v");
                }
                int others = random.nextInt(2) * random.nextInt(20_000);
                for (int i = 0; i < others; i++) {
                    store.set("{k}other" + i, "v");
                }
                Set<String> seen = new HashSet<>();
                long cursor = 0;
                do {
                    cursor = shard.scanner()
                            .scan(cursor, random.nextInt(1, 100), store.now, entry -> seen.add(keyOf(entry)));
                    // First the shard shrinks or grows a lot, so that segments merge and split during the scan.
                    for (int i = random.nextInt(1_000); i > 0; i--) {
                        String other = "{k}other" + random.nextInt(20_000);
                        if (others > 0 ? random.nextInt(10) > 0 : random.nextInt(10) == 0) {
                            store.delete(other);
                        } else {
                            store.set(other, "w");
                        }
                    }
                } while (cursor != 0);
                assertThat(IntStream.range(0, kept).mapToObj(i -> "{k}kept" + i).filter(key -> !seen.contains(key)))
                        .isEmpty();
            }
        }
    }

    @Test
    void distinctScanReturnsEachUntouchedKeyOnceWhileTheTableShrinks() {
        try (EngineFixture store = new EngineFixture(new EngineOptions(1, LruLfuMode.NONE, 1000))) {
            List<String> kept =
                    IntStream.range(0, 100).mapToObj(i -> "{k}kept" + i).toList();
            List<String> others =
                    IntStream.range(0, 5_000).mapToObj(i -> "{k}other" + i).toList();
            kept.forEach(key -> store.set(key, "v"));
            Shard shard = store.shardOf("{k}");
            for (int shrinkAfter = 1; shrinkAfter <= 4; shrinkAfter++) {
                others.forEach(key -> store.set(key, "v"));
                List<String> seen = new ArrayList<>();
                long cursor = 0;
                int calls = 0;
                do {
                    cursor = shard.scanner().scanDistinct(cursor, store.now, entry -> seen.add(keyOf(entry)));
                    if (++calls == shrinkAfter) {
                        others.forEach(store::delete);
                    }
                } while (cursor != 0);

                assertThat(seen).doesNotHaveDuplicates().containsAll(kept);
            }
        }
    }

    @Test
    void scanCallDoesBoundedWorkWhenAllKeysAreExpired() {
        try (EngineFixture store = new EngineFixture()) {
            Shard shard = store.shardOf("{k}");
            for (int i = 0; i < 50_000; i++) {
                store.setExpiring("{k}" + i, "v", 10);
            }
            store.now += 10;
            int calls = 0;
            long cursor = 0;
            do {
                cursor = shard.scanner().scan(cursor, 10, store.now, _ -> {});
                calls++;
            } while (cursor != 0);
            assertThat(calls).isGreaterThan(300);
        }
    }

    @Test
    void scanOfUnchangedShardVisitsEachKeyExactlyOnce() {
        try (EngineFixture store = new EngineFixture()) {
            Shard shard = store.shardOf("{k}");
            for (int i = 0; i < 10_000; i++) {
                store.set("{k}" + i, "v");
            }
            Set<String> seen = new HashSet<>();
            long cursor = 0;
            int[] visits = {0};
            do {
                cursor = shard.scanner().scan(cursor, 10, store.now, entry -> {
                    visits[0]++;
                    seen.add(keyOf(entry));
                });
                assertThat(cursor).isBetween(0L, (1L << 43) - 1);
            } while (cursor != 0);
            assertThat(seen).hasSize(10_000);
            assertThat(visits[0]).isEqualTo(10_000);
        }
    }

    private static String keyOf(long entry) {
        return new String(EngineFixture.keyOf(entry), StandardCharsets.UTF_8);
    }
}
