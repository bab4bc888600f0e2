package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ShardBusyExceptionTest {
    private static final long SHARDS = 1;

    private final LongScriptLocks locks = new LongScriptLocks();
    private final AtomicInteger attempts = new AtomicInteger();

    @Test
    void requestLeaksNoMemoryAfterItTimesOutWaitingForALongScript() {
        locks.setBusyTimeoutMillis(0);
        locks.hold(SHARDS, true);
        WeakReference<Runnable> attempt;
        // Closing waits for the timer.
        try (ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor()) {
            attempt = retry(loop);
        }

        System.gc();

        assertThat(attempt.get()).isNull();
        locks.release(SHARDS, () -> {});
        assertThat(attempts).hasValue(1);
    }

    private WeakReference<Runnable> retry(ScheduledExecutorService loop) {
        Runnable attempt = attempts::incrementAndGet;
        locks.busy().retry(loop, attempt);
        return new WeakReference<>(attempt);
    }
}
