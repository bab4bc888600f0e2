package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the conditions under which a stalled leader steps down. */
final class LeaderStallWatchdogTest {

    private final LeaderStallWatchdog readiness = new LeaderStallWatchdog();

    /**
     * Returns the first second in which the check gives a reason to step down, or 0 if it gives none within a minute.
     */
    private static int first(IntFunction<@Nullable String> check) {
        return IntStream.rangeClosed(1, 60)
                .filter(second -> check.apply(second) != null)
                .findFirst()
                .orElse(0);
    }

    @Test
    void leaderDiskCountsAsStalledOnlyIfAFollowerHasPersistedMoreEntries() {
        assertThat(LeaderStallWatchdog.isAnyAhead(List.of(7L, 7L), 7)).isFalse();
        assertThat(LeaderStallWatchdog.isAnyAhead(List.of(2L, 8L), 7))
                .as("while the other follower catches up")
                .isTrue();
    }

    @Test
    void leaderStepsDownFiveSecondsAfterDiskStalls() {
        assertThat(first(second -> readiness.tick(true, Math.min(second, 20), true)))
                .isEqualTo(25);
    }

    @Test
    void leaderStepsDownIfNotReadyToServeTenSecondsAfterElection() {
        assertThat(first(second -> readiness.tick(false, second, true))).isEqualTo(10);
    }

    @Test
    void leaderDoesNotStepDownWhileProgressingOrWaitingForFollowers() {
        assertThat(first(second -> readiness.tick(true, second / 4, true))).isZero();
        assertThat(first(second -> readiness.tick(true, 7, false))).isZero();
    }
}
