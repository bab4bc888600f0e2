package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.server.core.metrics.ProcessMetrics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** In a container of 512 MiB, the threshold is 480 MiB. */
final class ProcessMemoryGuardTest {
    private static final long MIB = 1 << 20;

    private long dataMib;
    private long processMib;
    private long limitMib = 512;

    private final DataMemoryBudget budget =
            new DataMemoryBudget(() -> dataMib * MIB, 200 * MIB, EvictionPolicy.ALLKEYS_LRU);
    private final ProcessMemoryGuard guard = new ProcessMemoryGuard(() -> processMib * MIB, () -> limitMib * MIB);

    /** Returns the effective maximum. */
    private long check(long data, long process) {
        dataMib = data;
        processMib = process;
        var _ = guard.check(budget, data * MIB);
        return budget.effectiveMaxBytes() / MIB;
    }

    @Test
    void theDataMayGrowByWhatTheProcessHasLeft() {
        assertThat(check(100, 300)).isEqualTo(200);
        assertThat(check(100, 450)).isEqualTo(130);
        assertThat(budget.freeBytes()).isEqualTo(30 * MIB);
        assertThat(check(100, 300)).isEqualTo(200);
    }

    @Test
    void anExcessThatEvictionDoesNotRemoveIsChargedOnce() {
        assertThat(check(150, 490)).isEqualTo(140);
        assertThat(budget.exceedsMax()).isFalse();
        assertThat(check(140, 490)).isEqualTo(140);
        assertThat(check(140, 495)).isEqualTo(135);
        assertThat(check(135, 485)).isEqualTo(135);
        assertThat(check(135, 495)).isEqualTo(135);
        assertThat(check(135, 470)).isEqualTo(145);
    }

    @Test
    void theShareOfMessagesFallsWithTheCeiling() {
        budget.setMessagingPercentMax(50);
        assertThat(check(100, 480)).isEqualTo(100);
        assertThat(budget.effectiveMessagingMaxBytes()).isEqualTo(50 * MIB);
    }

    @Test
    void nothingFitsWhileASnapshotHoldsFlushedKeysAboveTheThreshold() {
        assertThat(check(0, 480)).isZero();
        assertThat(budget.freeBytes()).isLessThan(16);
    }

    @Test
    void growthAfterAFlushAboveTheThresholdIsChargedToTheRemainingData() {
        assertThat(check(150, 482)).isEqualTo(148);
        assertThat(check(0, 482)).isEqualTo(148);
        assertThat(check(5, 487)).isZero();
    }

    @Test
    void excessOfALoweredCeilingIsNoOvercommit() {
        assertThat(check(150, 400)).isEqualTo(200);
        assertThat(budget.overcommitted(0)).isZero();

        assertThat(check(150, 500)).isEqualTo(130);

        assertThat(budget.overcommitted(20 * MIB)).isZero();
        assertThat(budget.overcommitted(21 * MIB)).isEqualTo(MIB);
    }

    @Test
    void theMaximumAppliesAgainWhenTheProcessHasNoLimit() {
        assertThat(check(100, 450)).isEqualTo(130);
        limitMib = 0;
        assertThat(check(100, 450)).isEqualTo(200);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theKernelReportsTheAnonymousMemory() {
        assertThat(ProcessMetrics.anonymousBytes()).isBetween(MIB, ProcessMetrics.residentBytes() + 256 * MIB);
    }
}
