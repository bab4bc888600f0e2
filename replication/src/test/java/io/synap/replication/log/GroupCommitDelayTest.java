package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class GroupCommitDelayTest {
    private final GroupCommitDelay delay = new GroupCommitDelay();

    @Test
    void manyConcurrentWritersPauseForHalfAnFsyncUpToTheLimit() {
        assertThat(delay.pauseNanos(200_000, 8, true)).isEqualTo(100_000);
        assertThat(delay.pauseNanos(10_000_000, 8, true)).isEqualTo(300_000);
    }

    @Test
    void fewWritersAreNotDelayed() {
        assertThat(delay.pauseNanos(200_000, 7, true)).isZero();
    }

    @Test
    void clientThatWaitsForEachPipelineIsNotDelayed() {
        assertThat(delay.pauseNanos(200_000, 100, false)).isZero();
    }

    @Test
    void pausesContinueForOneFsyncThatAllWritersShared() {
        assertThat(delay.pauseNanos(200_000, 25, true)).isPositive();
        assertThat(delay.pauseNanos(200_000, 50, false)).isPositive();
        assertThat(delay.pauseNanos(200_000, 50, false)).isZero();
    }
}
