package io.synap.server.core.quota;

import static io.synap.server.core.quota.SimulatedQuotaCluster.CLIENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import io.synap.server.testkit.TestSeed;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The settlement of quotas between nodes, on a simulated clock and network. */
final class QuotaSimulationTest {
    private static final long SEED = TestSeed.get();
    private static final Rate DEFAULT = new Rate(1_000, 1, 100);
    private static final Rate PUBLIC = new Rate(100, 900, 100);
    private static final int SECONDS = 10;

    private SimulatedQuotaCluster cluster = new SimulatedQuotaCluster(3, DEFAULT, SEED);

    private static double[] rates(String perNode) {
        return Arrays.stream(perNode.split(" ", -1))
                .mapToDouble(Double::parseDouble)
                .toArray();
    }

    private long admittedPerSecond(double... offered) {
        return Arrays.stream(cluster.run(SECONDS * 1_000L, offered)).sum() / SECONDS;
    }

    private static byte[] report(int tokens) {
        return ByteBuffer.allocate(QuotaLedger.ENTRY_BYTES)
                .putLong(CLIENT.hashCode())
                .putInt(tokens)
                .array();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "400 400 400",
                "3000 3000 3000",
                "3000 0 0",
                "3000 3000 0",
                "3000 200 20",
                "2000 2000 2000 2000 2000 2000 2000 2000 2000",
                "3000 500 500 20 20 20 0 0 0"
            })
    void clusterWideRateIsEnforcedForEveryLoadDistribution(String offered) {
        cluster = new SimulatedQuotaCluster(rates(offered).length, DEFAULT, SEED);
        var _ = cluster.run(3_000, rates(offered));

        assertThat(admittedPerSecond(rates(offered))).isBetween(900L, 1_100L);
    }

    @Test
    void clientSwitchingBetweenNodesStillGetsItsFullRateLimit() {
        long admitted = 0;
        for (int turn = 0; turn < 30; turn++) {
            double[] offered = new double[3];
            offered[turn % 3] = 3_000;
            admitted += Arrays.stream(cluster.run(1_000, offered)).sum();
        }
        assertThat(admitted / 30).isBetween(950L, 1_050L);
    }

    /** At the second rate, one report exceeds the burst many times. */
    @ParameterizedTest
    @CsvSource({"1000, 300 300 300", "1000, 850 40 10", "20000, 17000 1000 100", "20000, 9000 9000 0"})
    void clientBelowItsClusterWideRateLimitIsNeverThrottled(int rate, String offered) {
        cluster = new SimulatedQuotaCluster(3, new Rate(rate, 1, 100), SEED);

        var _ = cluster.run(5_000, rates(offered));

        assertThat(cluster.refused).isZero();
    }

    @Test
    void clusterNodeAdmitsNoLargerBurstThanAStandaloneServer() {
        assertThat(cluster.send(0, 1_000)).isEqualTo(100);
    }

    @Test
    void slowlyRefillingQuotaIsSharedAcrossNodes() {
        cluster = new SimulatedQuotaCluster(3, PUBLIC, SEED);
        assertThat(cluster.send(0, 60)).isEqualTo(60);
        cluster.idle(200);
        assertThat(cluster.limiter(1, CLIENT).stateHeader(RateLimitClass.GENERAL))
                .startsWith("\"default\";r=40;");
        assertThat(cluster.send(1, 60)).isEqualTo(40);
        cluster.idle(200);

        assertThat(cluster.send(0, 60) + cluster.send(1, 60) + cluster.send(2, 60))
                .isZero();
        assertThat(cluster.limiter(2, "bob").tryAcquire(RateLimitClass.GENERAL)).isTrue();
    }

    @Test
    void clientSendingToAllNodesDoesNotMultiplyItsSlowlyRefillingQuota() {
        cluster = new SimulatedQuotaCluster(3, PUBLIC, SEED);
        var _ = cluster.send(0, 100);
        cluster.idle(200);

        assertThat(Arrays.stream(cluster.run(450_000, 50, 50, 50)).sum()).isBetween(47L, 56L);
    }

    @Test
    void overdrawnQuotaReportsZeroRemainingAndASufficientRetryDelay() {
        cluster = new SimulatedQuotaCluster(3, PUBLIC, SEED);
        assertThat(cluster.send(0, 100) + cluster.send(1, 100)).isEqualTo(200);
        cluster.idle(200);
        ClientRateLimiter limiter = cluster.limiter(2, CLIENT);

        assertThat(cluster.send(2, 1)).isZero();
        assertThat(limiter.stateHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";r=0;t=900");
        long wait = limiter.quota(RateLimitClass.GENERAL).waitNanos(1);
        assertThat(TimeUnit.NANOSECONDS.toSeconds(wait)).isEqualTo(3 * 9);
        cluster.idle(TimeUnit.NANOSECONDS.toMillis(wait));
        assertThat(cluster.send(2, 2)).isEqualTo(1);
    }

    @Test
    void eachSideOfANetworkPartitionAllowsTheFullRateUntilThePartitionHeals() {
        cluster.split(0, 0, 1);
        long[] admitted = cluster.run(SECONDS * 1_000L, 3_000, 3_000, 3_000);
        assertThat((admitted[0] + admitted[1]) / SECONDS).isBetween(950L, 1_100L);
        assertThat(admitted[2] / SECONDS).isBetween(950L, 1_050L);

        cluster.split(0, 0, 0);
        assertThat(admittedPerSecond(3_000, 3_000, 3_000)).isBetween(950L, 1_200L);
    }

    @Test
    void withLostUsageReportsEachNodeStillEnforcesTheRateLimitLocally() {
        cluster.loss = 0.05;
        assertThat(admittedPerSecond(3_000, 3_000, 3_000)).isBetween(950L, 1_200L);
        cluster.loss = 1;
        assertThat(admittedPerSecond(3_000, 3_000, 3_000)).isBetween(2_500L, 3_050L);
    }

    @ParameterizedTest
    @CsvSource({"1, 3000", "5, 50", "5, 3000"})
    void delayedOrDuplicateUsageReportsDoNotThrottleANodeBelowItsFairShareOfTheRate(int copies, int delayMillisMax) {
        cluster.copies = copies;
        cluster.delayMillisMax = delayMillisMax;

        for (int second = 0; second < SECONDS; second++) {
            for (long admitted : cluster.run(1_000, 3_000, 3_000, 3_000)) {
                assertThat(admitted).isGreaterThan(300);
            }
        }
    }

    @Test
    void nodeStillAdmitsItsShareOfTheRateLimitWhenAPeerReportsInflatedUsage() {
        long admitted = 0;
        for (int i = 0; i < 300; i++) {
            assertThat(cluster.ledger(0).settle(report(Integer.MAX_VALUE))).isTrue();
            admitted += cluster.run(10, 3_000)[0];
        }
        assertThat(admitted / 3).isBetween(330L, 334L);

        var _ = cluster.run(2_000, 3_000);
        assertThat(cluster.run(1_000, 3_000)[0]).isBetween(990L, 1_100L);
    }

    @Test
    void nodeWithNegativeTokenBalanceIsNotStarvedOfItsRateShareByABusyPeer() {
        var _ = cluster.run(1_000, 3_000);
        assertThat(cluster.ledger(1).settle(report(Integer.MAX_VALUE))).isTrue();

        long[] admitted = cluster.run(SECONDS * 1_000L, 3_000, 3_000);

        assertThat(admitted[1] / SECONDS).isGreaterThan(325);
        assertThat((admitted[0] + admitted[1]) / SECONDS).isBetween(950L, 1_100L);
    }

    @Test
    void truncatedUsageReportFromPeerIsIgnored() {
        assertThat(cluster.ledger(0).settle(Arrays.copyOf(report(5_000), 13))).isFalse();
        assertThat(cluster.ledger(0).size()).isZero();
    }

    @Test
    void idleNodesSendNoUsageReportsAndReceivedReportsAreNotRebroadcast() {
        cluster.idle(1_000);
        assertThat(cluster.reports).isZero();

        var _ = cluster.send(0, 5);
        cluster.idle(10_000);
        assertThat(cluster.reports).isEqualTo(1);
    }

    @Test
    void usageReportedToPeersEqualsTokensChargedMinusTokensRefunded() {
        ClientRateLimiter limiter = cluster.limiter(0, CLIENT);
        QuotaCharge forwarded = new QuotaCharge(limiter);
        for (RateLimitClass limitClass : RateLimitClass.values()) {
            assertThat(limiter.tryAcquire(limitClass)).isTrue();
            assertThat(limiter.tryAcquire(limitClass)).isTrue();
            forwarded.add(limitClass);
        }
        forwarded.refund();
        forwarded.refund();

        assertThat(cluster.ledger(0).report()).isEqualTo(report(11));
        assertThat(cluster.aiLedger(0).report()).isEqualTo(report(1));
        assertThat(cluster.send(0, 100)).isEqualTo(89);
    }

    @Test
    void rateLimitTokensRefundedOnOneNodeBecomeAvailableAgainOnOtherNodes() {
        cluster = new SimulatedQuotaCluster(3, PUBLIC, SEED);
        ClientRateLimiter limiter = cluster.limiter(0, CLIENT);
        QuotaCharge longPoll = new QuotaCharge(limiter);
        assertThat(limiter.tryAcquire(RateLimitClass.EXPENSIVE)).isTrue();
        longPoll.add(RateLimitClass.EXPENSIVE);
        cluster.idle(200);

        longPoll.refund();
        cluster.idle(200);

        assertThat(cluster.send(1, 200)).isEqualTo(100);
    }

    @Test
    void hugeTokenRefundFromPeerDoesNotRefillLocallyExhaustedBucket() {
        assertThat(cluster.send(0, 200)).isEqualTo(100);
        assertThat(cluster.ledger(0).settle(report(Integer.MIN_VALUE))).isTrue();
        assertThat(cluster.send(0, 1)).isZero();
    }

    @Test
    void trackedClientCountAndUsageReportSizeStayBoundedWithManyClients() {
        for (int i = 0; i < 3 * QuotaLedger.CLIENTS_MAX; i++) {
            assertThat(cluster.limiter(0, "client" + i).tryAcquire(RateLimitClass.GENERAL))
                    .isTrue();
        }
        int reported = 0;
        for (byte[] report = cluster.ledger(0).report();
                report.length > 0;
                report = cluster.ledger(0).report()) {
            assertThat(report.length).isLessThanOrEqualTo(24 * 1024);
            reported += report.length / QuotaLedger.ENTRY_BYTES;
        }
        assertThat(reported).isEqualTo(cluster.ledger(0).size()).isEqualTo(QuotaLedger.CLIENTS_MAX);
    }

    @Test
    void throttledClientStaysThrottledWhenPeersReportMoreClientsThanCanBeTracked() {
        assertThat(cluster.send(0, 101)).isEqualTo(100);
        ByteBuffer others = ByteBuffer.allocate(3 * QuotaLedger.CLIENTS_MAX * QuotaLedger.ENTRY_BYTES);
        while (others.hasRemaining()) {
            others.putLong(-others.position()).putInt(1);
        }

        assertThat(cluster.ledger(0).settle(others.array())).isTrue();

        assertThat(cluster.ledger(0).size()).isEqualTo(QuotaLedger.CLIENTS_MAX);
        assertThat(cluster.send(0, 1)).isZero();
    }
}
