package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests defragmentation after random deletes, which leave a few entries in almost every page. */
final class SparsePagesTest {
    private static final int KEYS = 60_000;
    private static final EngineOptions OPTIONS = new EngineOptions(11, LruLfuMode.NONE, 1 << 20);

    private final EngineFixture store = new EngineFixture(OPTIONS);
    private final Shard shard = store.shardOf("{k}");

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void defragmentationFreesMemoryAfterRandomDeletesWithoutChangingTheData() {
        SplittableRandom random = RandomTestSeed.random();
        fill();
        long full = shard.databases().slabBytes();
        int kept = thinOut(random);
        assertThat(shard.databases().slabBytes()).isGreaterThan(full / 2);
        long digest = shard.digest();
        long sequence = shard.sequence();
        long usedBytes = shard.usedBytes();
        int slices = 1;
        while (shard.reclaimMemory()) {
            slices++;
        }
        assertThat(shard.databases().slabBytes()).isLessThan((long) (full * 0.3));
        assertThat(shard.digest()).isEqualTo(digest);
        assertThat(shard.sequence()).isEqualTo(sequence);
        assertThat(shard.usedBytes()).isEqualTo(usedBytes);
        assertThat(shard.keyCount()).isEqualTo(kept);
        // Each step is short and moves only a few entries.
        assertThat(slices).isGreaterThan(kept / 2 / 16);
    }

    @Test
    void deletingAllKeysDuringDefragmentationFreesAllPages() {
        SplittableRandom random = RandomTestSeed.random();
        long empty = shard.databases().slabBytes();
        fill();
        thinOut(random);
        for (int i = 0; i < KEYS; i++) {
            store.delete(key(i));
            if (i % 3 == 0) {
                shard.reclaimMemory();
            }
        }
        store.delete("{k}");
        tidy();
        assertThat(shard.databases().slabBytes()).isEqualTo(empty);
    }

    @Test
    void keysStayReadableDuringDefragmentation() {
        SplittableRandom random = RandomTestSeed.random();
        fill();
        thinOut(random);
        boolean[] present = new boolean[KEYS];
        for (int i = 0; i < KEYS; i++) {
            present[i] = store.get(key(i)) != null;
        }
        for (int i = 0; i < 20_000; i++) {
            shard.reclaimMemory();
            int which = random.nextInt(KEYS);
            if (random.nextInt(4) > 0) {
                assertThat(store.get(key(which))).isEqualTo(present[which] ? value(which) : null);
            } else if (random.nextBoolean()) {
                store.delete(key(which));
                present[which] = false;
            } else {
                store.setExpiring(key(which), value(which), 1_000);
                present[which] = true;
            }
        }
        for (int i = 0; i < KEYS; i++) {
            assertThat(store.get(key(i))).isEqualTo(present[i] ? value(i) : null);
        }
    }

    @Test
    void snapshotIsConsistentDuringDefragmentation() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        fill();
        thinOut(random);
        try (EngineFixture copy = new EngineFixture(new EngineOptions(12, LruLfuMode.NONE, 1 << 20));
                ShardImage image = store.engine.openImage(shard.index())) {
            long digest = shard.digest();
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            do {
                for (int i = 0; i < 50; i++) {
                    shard.reclaimMemory();
                }
                store.set(key(random.nextInt(KEYS)), "changed");
            } while (image.next((address, length) -> KeyDeterminismTest.append(bytes, address, length)));
            KeyDeterminismTest.restore(copy.engine, shard.index(), bytes, image);
            assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
        }
    }

    private void fill() {
        for (int i = 0; i < KEYS; i++) {
            store.set(key(i), value(i));
        }
        // This entry looks most like a free block.
        store.set("{k}", "");
    }

    /** Deletes nine of ten keys; returns how many remain. */
    private int thinOut(SplittableRandom random) {
        int kept = KEYS + 1;
        for (int i = 0; i < KEYS; i++) {
            if (random.nextInt(10) > 0) {
                store.delete(key(i));
                kept--;
            }
        }
        return kept;
    }

    private void tidy() {
        while (shard.reclaimMemory()) {
            // repeated in small steps
        }
    }

    private static String key(int i) {
        return "{k}" + i;
    }

    private static String value(int i) {
        return Integer.toString(i).repeat(i % 2_000 == 0 ? 2_000 : 1 + i % 40);
    }
}
