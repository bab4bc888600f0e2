package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ReadinessGracePeriodTest {
    private final AtomicLong nanos = new AtomicLong(-5);
    private final ReadinessGracePeriod period = new ReadinessGracePeriod(nanos::get);

    @Test
    void startingNodeBecomesReadyAsSoonAsItFirstSeesARaftLeader() {
        assertThat(period.observe(false)).isFalse();
        assertThat(period.observe(true)).isTrue();
    }

    @Test
    void leaderlessNodeStaysReadyOnlyDuringTheGracePeriod() {
        assertThat(period.observe(true)).isTrue();

        nanos.addAndGet(ReadinessGracePeriod.NANOS - 1);
        assertThat(period.observe(false)).isTrue();

        nanos.incrementAndGet();
        assertThat(period.observe(false)).isFalse();
        assertThat(period.observe(true)).isTrue();
    }
}
