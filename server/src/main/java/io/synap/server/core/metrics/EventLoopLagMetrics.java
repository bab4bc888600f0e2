package io.synap.server.core.metrics;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Event loop lag: how late timers fire because a loop was busy or had no CPU. Thread-safe.
 *
 * <p>Timers that a blocked loop has missed fire after it, each with its own delay. So a long pause counts as many
 * delays, as it would for clients.
 */
public final class EventLoopLagMetrics implements MetricSource {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final List<Histogram> byLoop = new ArrayList<>();

    /** Starts a timer on each event loop. It stops with the loop. */
    public EventLoopLagMetrics(Iterable<EventExecutor> loops) {
        for (EventExecutor loop : loops) {
            Histogram delays = Histogram.ofRequests();
            byLoop.add(delays);
            var _ = loop.scheduleAtFixedRate(new Timer(delays), INTERVAL_NANOS, INTERVAL_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void collect(MetricFamilies families) {
        families.histogram(
                "event_loop_delay_seconds", "How late a timer of an event loop fires, ten times a second.", points -> {
                    for (int loop = 0; loop < byLoop.size(); loop++) {
                        points.add(byLoop.get(loop), "loop", Integer.toString(loop));
                    }
                });
    }

    /** Confined to its event loop. */
    private static final class Timer implements Runnable {
        private final Histogram delays;
        private long dueNanos = System.nanoTime() + INTERVAL_NANOS;

        Timer(Histogram delays) {
            this.delays = delays;
        }

        @Override
        public void run() {
            delays.recordOwned(1, Math.max(0, System.nanoTime() - dueNanos));
            dueNanos += INTERVAL_NANOS;
        }
    }
}
