package io.synap.replication.history;

import static io.synap.protocol.oplog.EpochSequenceNumbers.SKIPPED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ShardSequenceVectorTest {
    private static ShardSequenceVector at(long first, long second) {
        return ShardSequenceVector.of(shard -> shard == 0 ? first : shard == 1 ? second : 0);
    }

    @Test
    void operationCounterKeepsIncreasingAcrossSequenceOverflows() {
        AtomicLong sequence = new AtomicLong(SKIPPED - 1);
        AppliedOperationCounter counter = new AppliedOperationCounter(() -> at(sequence.get(), 0));
        for (long step = 1; step <= 3; step++) {
            sequence.addAndGet(3_000_000_000L);
            assertThat(counter.count()).isEqualTo(step * 3_000_000_000L);
        }
    }

    @Test
    void distanceBetweenLogPositionsExcludesSequenceNumbersSkippedByCrashRecovery() {
        assertThat(at(SKIPPED - 2, 10).countUntil(at(SKIPPED + 3, SKIPPED + 12)))
                .isEqualTo(7);
        assertThat(at(5, 10).countUntil(at(4, 11))).isOne();
        assertThat(at(0, 0).countUntil(at(SKIPPED - 1, 0))).isEqualTo(SKIPPED - 1);
    }
}
