package io.synap.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class SnapshotThrottleTest {
    @Test
    void shutdownAbortsThrottleWait() {
        AtomicInteger asked = new AtomicInteger();
        // With this rate the pause would take twelve days.
        SnapshotThrottle throttle = new SnapshotThrottle(1, () -> asked.incrementAndGet() > 3);
        assertThatThrownBy(() -> throttle.recordWritten(1 << 20))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("closing");
    }

    @Test
    void throttleDelaysWritesAccordingToByteRate() throws IOException {
        long began = System.nanoTime();
        SnapshotThrottle throttle = new SnapshotThrottle(10 << 20, () -> false);
        throttle.recordWritten(1 << 20);
        // Parking may sometimes end slightly too early.
        assertThat(System.nanoTime() - began).isGreaterThan(50_000_000);
    }
}
