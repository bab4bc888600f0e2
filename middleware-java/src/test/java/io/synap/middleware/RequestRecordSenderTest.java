package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.synap.middleware.RequestMonitor.Stats;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class RequestRecordSenderTest {
    @AutoClose
    private final FakeIngestServer receiver = FakeIngestServer.belowEphemeralPorts();

    private final List<Exception> errors = new CopyOnWriteArrayList<>();
    private final RequestMonitor.Builder options = receiver.monitor()
            .flushEvery(Duration.ofHours(1))
            .timeout(Duration.ofMinutes(1))
            .onError(errors::add);

    RequestRecordSenderTest() throws IOException {}

    private static void record(RequestMonitor monitor, int count) {
        for (int i = 0; i < count; i++) {
            Objects.requireNonNull(
                            monitor.begin("GET", "/" + i, () -> new MonitoredRequest.Head(null, List.of(), null)))
                    .end(() -> new MonitoredRequest.Outcome("/:id", 200, List::of));
        }
    }

    @Test
    void batchIsRetriedOnlyWhenServerMarksRetryAsSafe() {
        RequestMonitor monitor = options.build();
        receiver.answers.addAll(List.of(
                "503 {\"retry_is_safe\":true}",
                "503 {\"retry_is_safe\":false}",
                "502 gateway",
                "403 {\"retry_is_safe\":false}",
                "200 {\"accepted\":0}"));
        for (int i = 0; i < 5; i++) {
            record(monitor, 1);
            monitor.flush();
        }
        record(monitor, 1);
        monitor.close();
        record(monitor, 1);

        assertThat(monitor.stats()).isEqualTo(new Stats(0, 1, 1, 2, 3));
        assertThat(receiver.records).hasSize(1);
        assertThat(errors).singleElement().asString().contains("503");
    }

    @Test
    void timedOutBatchIsNotRetried() {
        receiver.answers.add("0");
        RequestMonitor monitor = options.timeout(Duration.ofMillis(200)).build();
        record(monitor, 2);
        FakeIngestServer.SOON.until(() -> {
            monitor.flush();
            return monitor.stats().waiting() == 0;
        });
        monitor.close();

        assertThat(monitor.stats()).isEqualTo(new Stats(0, 0, 0, 0, 2));
    }

    @Test
    void recordsAreBufferedUpToByteLimitWhileServerIsDown() throws IOException {
        int port = receiver.port();
        receiver.close();
        RequestMonitor monitor = options.bufferBytesMax(1000).build();
        record(monitor, 10);
        monitor.flush();
        long kept = monitor.stats().waiting();

        try (FakeIngestServer later = new FakeIngestServer(port)) {
            monitor.close();
            assertThat(later.records).hasSize((int) kept);
        }
        assertThat(kept).isBetween(1L, 5L);
        assertThat(monitor.stats()).isEqualTo(new Stats(0, kept, 0, 10 - kept, 0));
    }

    @Test
    void fullBatchOfRecordsIsSentImmediatelyOnADaemonThread() {
        List<Boolean> daemons = new CopyOnWriteArrayList<>();
        options.token(() -> String.valueOf(daemons.add(Thread.currentThread().isDaemon())));
        try (RequestMonitor monitor = options.build()) {
            record(monitor, 1000);
            FakeIngestServer.SOON.until(() -> monitor.stats().accepted() == 1000);
        }
        assertThat(daemons).containsExactly(true);
    }

    @Test
    void requestIsStillRecordedIfAUserCallbackThrowsAndErrorsNeverRevealTheApiToken() {
        options.captureWhen(_ -> {
            throw new IllegalStateException("predicate");
        });
        try (RequestMonitor monitor = options.build()) {
            record(monitor, 1);
        }
        try (RequestMonitor monitor =
                options.captureWhen(_ -> false).token("hidden\nkey").build()) {
            record(monitor, 1);
        }
        assertThat(receiver.records).hasSize(1);
        assertThat(errors).hasSize(2).asString().contains("predicate", "token").doesNotContain("hidden");
    }

    @Test
    void builderRejectsInvalidOptions() {
        assertThatIllegalArgumentException().isThrownBy(() -> RequestMonitor.builder("localhost:15500", "shop"));
        assertThatIllegalArgumentException().isThrownBy(() -> RequestMonitor.builder("http://localhost", "a/b"));
        assertThatIllegalArgumentException().isThrownBy(() -> options.sampleRate(Double.NaN));
        assertThatIllegalArgumentException().isThrownBy(() -> options.bodyBytesMax(2 << 20));
        assertThatIllegalArgumentException().isThrownBy(() -> options.flushEvery(Duration.ZERO));
    }
}
