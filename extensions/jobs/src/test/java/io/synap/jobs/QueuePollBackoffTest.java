package io.synap.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class QueuePollBackoffTest {
    private long now;
    private final QueuePollBackoff pollBackoff = new QueuePollBackoff(() -> now);

    private int looksInAMinute(boolean changes, boolean isEmpty) {
        int looks = 0;
        for (long end = now + 60_000; now < end; now += 100) {
            if (pollBackoff.isDue("t")) {
                pollBackoff.recordPoll("t", changes, isEmpty);
                looks++;
            }
        }
        return looks;
    }

    @Test
    void anIdleQueueIsPolledRarelyUntilAJobIsPublished() {
        assertThat(looksInAMinute(true, false)).isEqualTo(600);
        assertThat(pollBackoff.markDue("t")).isFalse();
        assertThat(looksInAMinute(false, false)).isLessThan(100);
        assertThat(looksInAMinute(false, false)).isEqualTo(60);
        assertThat(looksInAMinute(false, true)).isEqualTo(12);
        assertThat(pollBackoff.shortestPauseMillis(Set.of("t"))).isEqualTo(5000);

        assertThat(pollBackoff.markDue("t")).isTrue();
        assertThat(pollBackoff.isDue("t")).isTrue();
        assertThat(pollBackoff.shortestPauseMillis(Set.of("t"))).isEqualTo(100);
        assertThat(pollBackoff.shortestPauseMillis(Set.of())).isEqualTo(Long.MAX_VALUE);
    }
}
