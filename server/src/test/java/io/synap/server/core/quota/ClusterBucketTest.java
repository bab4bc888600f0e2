package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.bucket4j.TimeMeter;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests one client's cluster-wide quota on one of two nodes, with a manual clock. */
final class ClusterBucketTest {
    private static final long CLIENT = 7;
    private static final Rate RATE = new Rate(40, 1, 10);

    /** The burst, and a headroom of 250 ms. */
    private static final int CAPACITY = 20;

    private long nanos;

    private final TimeMeter clock = new TimeMeter() {
        @Override
        public long currentTimeNanos() {
            return nanos;
        }

        @Override
        public boolean isWallClockBased() {
            return false;
        }
    };

    private final QuotaLedger ledger = new QuotaLedger(RATE, 1, () -> 1, clock);
    private final ClientQuota quota = new ClientQuota(RATE, clock, ledger, CLIENT);

    @Test
    void remoteUsageCountsAfterTheBucketWasEvicted() {
        assertThat(quota.remaining()).isEqualTo(RATE.burst());
        lookUpAnotherClient();

        spendOnTheOtherNode(CAPACITY);

        assertThat(quota.tryConsume(1)).isFalse();
    }

    @Test
    void requestThatTheClusterBucketRefusesCostsNoLocalTokens() {
        spendOnTheOtherNode(CAPACITY);

        assertThat(quota.tryConsume(1)).isFalse();
        assertThat(quota.isFull()).isTrue();
    }

    @Test
    void refundRestoresTheBucketAndLeavesNothingToReport() {
        assertThat(quota.tryConsume(3)).isTrue();

        quota.refund(3);

        assertThat(ledger.of(CLIENT).available()).isEqualTo(CAPACITY);
        assertThat(ledger.report()).isEmpty();
    }

    @Test
    void refilledBucketIsEvictedOnlyAfterItsReport() {
        assertThat(quota.tryConsume(3)).isTrue();
        ClusterBucket bucket = ledger.of(CLIENT);
        advanceMillis(1000);

        lookUpAnotherClient();
        assertThat(ledger.report()).isEqualTo(report(3));

        lookUpAnotherClient();
        assertThat(bucket.isEvicted()).isTrue();
    }

    @Test
    void chargeIsReportedIfTheBucketWasEvictedAfterItsLookup() {
        ClusterBucket bucket = ledger.of(CLIENT);
        lookUpAnotherClient();
        assertThat(bucket.isEvicted()).isTrue();

        assertThat(bucket.tryConsume(1)).isTrue();

        assertThat(ledger.report()).isEqualTo(report(1));
    }

    @Test
    void bucketThatAnotherNodeHasEmptiedIsNotEvicted() {
        spendOnTheOtherNode(CAPACITY);
        spendOnTheOtherNode(0);

        lookUpAnotherClient();

        assertThat(quota.remaining()).isZero();
    }

    @Test
    void guaranteedShareSavesOnlyItsPartOfTheHeadroom() {
        spendOnTheOtherNode(1000);
        assertThat(quota.tryConsume(1)).isFalse();

        advanceMillis(1000);

        assertThat(IntStream.range(0, 10).filter(_ -> quota.tryConsume(1))).hasSize(5);
    }

    @Test
    void guaranteedShareIsDroppedWhenTheBucketHasRecoveredItsBurst() {
        spendOnTheOtherNode(CAPACITY);
        assertThat(quota.tryConsume(1)).isFalse();
        advanceMillis(250);

        spendOnTheOtherNode(10);

        assertThat(quota.tryConsume(1)).isFalse();
    }

    @Test
    void onlyALimiterWithALedgerIsClusterWide() {
        RateLimitSettings settings = new RateLimitSettings(RATE, 1, RATE);

        assertThat(new RateLimiterRegistry(settings).of("ann").isClusterWide()).isFalse();
        assertThat(new ClusterQuotas(settings, _ -> CLIENT, () -> 1)
                        .limiter("ann")
                        .isClusterWide())
                .isTrue();
    }

    private void advanceMillis(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** Each lookup evicts the full buckets of other clients. */
    private void lookUpAnotherClient() {
        var _ = ledger.of(CLIENT + 1);
    }

    private void spendOnTheOtherNode(int tokens) {
        assertThat(ledger.settle(report(tokens))).isTrue();
    }

    private static byte[] report(int tokens) {
        return ByteBuffer.allocate(QuotaLedger.ENTRY_BYTES)
                .putLong(CLIENT)
                .putInt(tokens)
                .array();
    }
}
