package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader with the followers b and c. All times are ticks of 100 ms. */
final class MemberDiskLatenciesTest {
    private static final int FAST = 0;
    private static final int SLOW = 15;
    private static final int HUNG = Integer.MAX_VALUE;

    /** A flush covers the entries that existed at its start. */
    private static final class Disk {
        private long flushed;
        private long flushing;
        private int waited;

        long tick(long last, int flushTicks) {
            if (flushing == flushed) {
                flushing = last;
                waited = 0;
            }
            if (waited++ >= flushTicks) {
                flushed = flushing;
            }
            return flushed;
        }
    }

    private final MemberDiskLatencies latencies = new MemberDiskLatencies();
    private final Disk own = new Disk();
    private final Disk b = new Disk();
    private final Disk c = new Disk();
    private int ticksPerEntry = 1;
    private long now;

    /** Returns whether the leader would have transferred leadership at any of these ticks. */
    private boolean run(int ticks, int ownTicks, int bTicks, int cTicks) {
        boolean handsOver = false;
        for (int i = 0; i < ticks; i++) {
            long last = ++now / ticksPerEntry;
            latencies.tick(
                    last, own.tick(last, ownTicks), Map.of("b", b.tick(last, bTicks), "c", c.tick(last, cTicks)));
            handsOver |= !latencies.fasterQuorum().isEmpty();
        }
        return handsOver;
    }

    @ParameterizedTest
    @ValueSource(ints = {5, SLOW, HUNG})
    void lightlyLoadedLeaderTransfersLeadershipWhenOnlyItsOwnDiskIsSlow(int flushTicks) {
        ticksPerEntry = 9;
        assertThat(run(100, FAST, FAST, FAST)).isFalse();

        assertThat(run(45, flushTicks, FAST, FAST)).isTrue();
        assertThat(latencies.fasterQuorum()).containsExactly("b", "c");

        run(20, FAST, FAST, FAST);
        assertThat(latencies.isOwnDiskSlow()).isFalse();
    }

    @Test
    void isolatedSlowFlushesCauseNoLeadershipTransfer() {
        for (int i = 0; i < 10; i++) {
            assertThat(run(60, FAST, FAST, FAST)).isFalse();
            assertThat(run(20, HUNG, FAST, FAST)).isFalse();
        }
    }

    @Test
    void equallySlowDisksCauseNoLeadershipTransfer() {
        assertThat(run(100, FAST, FAST, FAST)).isFalse();
        assertThat(run(10, SLOW, FAST, FAST)).isFalse();
        assertThat(run(1_000, SLOW, SLOW - 1, SLOW - 4)).isFalse();
        assertThat(run(10, SLOW, FAST, FAST)).isFalse();
        assertThat(run(100, FAST, FAST, FAST)).isFalse();
    }

    @Test
    void leadershipIsNotTransferredToFollowersWhoseDiskLatencyIsStillUnknown() {
        while (++now < 100) {
            latencies.tick(now, own.tick(now, SLOW), Map.of());
        }
        assertThat(latencies.isOwnDiskSlow()).isTrue();

        assertThat(run(1, SLOW, SLOW, SLOW)).isFalse();
        assertThat(latencies.isFast("b")).isFalse();
        assertThat(run(200, SLOW, SLOW, SLOW)).isFalse();
    }

    @Test
    void leaderWithSlowDiskKeepsLeadershipIfOnlyOneOfTwoFollowersHasAFastDisk() {
        assertThat(run(200, SLOW, FAST, HUNG)).isFalse();

        assertThat(latencies.isFast("b")).isTrue();
        assertThat(latencies.isSlow("c")).isTrue();
    }

    /** A leader that is short of CPU finds an unflushed entry at each of its rare ticks, however long they are apart. */
    @Test
    void cpuStarvationOfTheLeaderIsNotMistakenForASlowDisk() {
        for (long last = 1; last < 200; last++) {
            latencies.tick(last, last - 2, Map.of("b", last, "c", last));
            assertThat(latencies.fasterQuorum()).isEmpty();
        }
    }

    @Test
    void truncatedEntryDoesNotCountTowardsFlushLatency() {
        latencies.tick(9, 5, Map.of());
        for (int i = 0; i < 100; i++) {
            latencies.tick(6, 6, Map.of());
        }
        assertThat(latencies.ownMillis()).isZero();
    }
}
