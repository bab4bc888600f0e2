package io.synap.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class OpenLoopGeneratorTest {
    private static final double RATE = 2_000;
    private static final Duration STALL = Duration.ofMillis(300);

    /** A measurement window that records its actual duration, because windows close late on a busy machine. */
    private static final class TimedWindow implements MeasurementWindow {
        private final MeasurementWindow window = MeasurementWindow.of(Duration.ofMillis(500));
        private long beginNanos;
        private long endNanos;

        @Override
        public void begin(long nowNanos) {
            beginNanos = nowNanos;
            window.begin(nowNanos);
        }

        @Override
        public boolean isOpen(long nowNanos) {
            endNanos = nowNanos;
            return window.isOpen(nowNanos);
        }

        long scheduled() {
            return Math.round((endNanos - beginNanos) * RATE / 1e9);
        }
    }

    private final TimedWindow window = new TimedWindow();

    @Test
    void serverStallAddsLatencyToEveryDelayedRequest() throws IOException {
        // The stall starts at request 200 of 1,000.
        try (FakeRespServer server = new FakeRespServer("+OK\r\n", 200, STALL)) {
            OpenLoopGenerator.Outcome outcome = run(server, Duration.ZERO);
            Histogram latency = outcome.latencyNanos();

            assertThat(latency.getTotalCount()).isCloseTo(window.scheduled(), within(2L));
            assertThat(latency.getValueAtPercentile(99.9)).isGreaterThan(STALL.toNanos() * 9 / 10);
            // A closed loop would have counted only one slow request per connection, which is four.
            long slow = latency.getCountBetweenValues(TimeUnit.MILLISECONDS.toNanos(100), Long.MAX_VALUE);
            assertThat(slow).isGreaterThan((long) (RATE * 0.2 * 0.9));
        }
    }

    @Test
    void latencyIsRecordedForEveryRequestScheduledInTheMeasurementWindow() throws IOException {
        try (FakeRespServer server = FakeRespServer.answering("$2\r\nhi\r\n")) {
            OpenLoopGenerator.Outcome outcome = run(server, Duration.ofMillis(100));

            // The 200 requests of the warm-up are sent, but not measured.
            assertThat(outcome.latencyNanos().getTotalCount()).isCloseTo(window.scheduled(), within(2L));
            assertThat(server.commands()).isGreaterThanOrEqualTo(1_200);
            assertThat(outcome.generatorCores()).isLessThan(1);
        }
    }

    @Test
    void benchmarkRunFailsWhenTheServerRepliesWithAnError() throws IOException {
        try (FakeRespServer server = FakeRespServer.answering("-OOM no room\r\n")) {
            assertThatThrownBy(() -> run(server, Duration.ZERO))
                    .isInstanceOf(MeasurementException.class)
                    .hasMessageContaining("OOM no room");
        }
    }

    @Test
    void nilReplyFailsTheMeasurementWithMissingKeyError() throws IOException {
        try (FakeRespServer server = FakeRespServer.answering("$-1\r\n")) {
            assertThatThrownBy(() -> run(server, Duration.ZERO)).hasMessageContaining("missing");
        }
    }

    private OpenLoopGenerator.Outcome run(FakeRespServer server, Duration warmUp) throws IOException {
        return new OpenLoopGenerator(
                        new OpenLoopGenerator.Plan(server.port(), RATE, 4, 1_000, 20, LoadProtocol.KEYS, warmUp))
                .run(window);
    }
}
