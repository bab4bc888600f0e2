package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Physical memory follows the data when values have many sizes. */
final class ValueSizeMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int KEYS = 8_000;

    /** Each database of each shard has at least one segment of the index. */
    private static final int EMPTY_DATABASE_BYTES = 64 * 8192;

    private final EngineFixture store = new EngineFixture();
    private final SplittableRandom random = RandomTestSeed.random();

    @AfterEach
    void close() {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 16})
    void logNormalValuesTakeLittleMoreThanTheirBytesAlsoAfterTheSizesShift(int databases) {
        for (double logMedian : new double[] {6.5, 8, 5}) {
            long valueBytes = 0;
            for (int i = 0; i < KEYS; i++) {
                int size = (int) Math.min(60_000, Math.exp(random.nextGaussian(logMedian, 1.5)));
                valueBytes += size;
                set(i % databases, "page:" + i, size, new KvOperation.Expiry.At(store.now + 1_000 + i));
            }
            assertThat(slabBytesAfterReclaim())
                    .isLessThan(valueBytes * 6 / 5 + (long) databases * EMPTY_DATABASE_BYTES + 14 * MIB);
        }
    }

    @Test
    void sizeClassesThatHaveShrunkGiveUpTheirPages() {
        for (int size = 500; size < 5_000; size += 500) {
            for (int i = 0; i < MIB / size; i++) {
                set(0, "{k}" + size + ":" + i, size, EngineFixture.NO_EXPIRY);
            }
            for (int i = 0; i < MIB / size - 1; i++) {
                store.delete("{k}" + size + ":" + i);
            }
        }
        var _ = slabBytesAfterReclaim();
        assertThat(store.shardOf("{k}").databases().slabBytes()).isLessThanOrEqualTo(2 * 65_536);
    }

    @Test
    void aValueThatGrowsInSmallStepsIsSeldomCopied() {
        int moves = 0;
        Long entry = null;
        for (int size = 8_000; size < 16_000; size += 8) {
            set(0, "k", size, EngineFixture.NO_EXPIRY);
            Long current = store.withEntry("k", address -> address);
            moves += current == null || current.equals(entry) ? 0 : 1;
            entry = current;
        }
        assertThat(moves).isBetween(1, 10);
    }

    @Test
    void logicalSizesAreThoseOfEarlierVersions() {
        assertThat(KeyValueEntry.bytes(4, false, 10_000)).isEqualTo(10_912 + 16);
        assertThat(KeyValueEntry.bytes(4, false, 20_000)).isEqualTo(32 + 16 + 64 + 21_824);
        assertThat(KeyValueEntry.bytes(4, false, 40_000)).isEqualTo(32 + 16 + 64 + 65_536);
    }

    private void set(int database, String key, int size, KvOperation.Expiry expiry) {
        Operation set =
                new KvOperation.Set(Bytes.utf8(key), Bytes.utf8("x".repeat(size)), expiry, EngineFixture.ALWAYS, false);
        boolean applied = EngineFixture.withEncoded(set, address -> {
            EncodedOperation.setDatabase(address, database);
            return store.applyEncoded(store.shardOf(key), address).applied();
        });
        assertThat(applied).isTrue();
    }

    private long slabBytesAfterReclaim() {
        while (store.engine.reclaimMemory()) {
            // Each step is short.
        }
        long bytes = 0;
        for (int shard = 0; shard < 64; shard++) {
            bytes += store.engine.shard(shard).databases().slabBytes();
        }
        return bytes;
    }
}
