package io.synap.server.core.metrics;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills the {@link ChartHistory} from the sources of metrics. Thread-safe. It has its own thread, because a source can
 * wait for another shard group.
 */
public final class ChartSampler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ChartSampler.class);
    /** A sample visits each room and queue. With very many, samples are skipped so that they take 1 % of a core. */
    private static final int PAUSE_FACTOR = 100;
    /** The console does not join points that are more than a minute apart. */
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(45);

    private final MetricSourceRegistry sources;
    private final ChartHistory history;
    private final LongSupplier nanoTime;
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-charts").daemon().factory());

    // Confined to the executor.
    private @Nullable ChartSample previous;
    private long previousTookNanos;
    private long pauseEndNanos;
    /** Only the first of consecutive failures is logged. */
    private boolean isFailing;

    public ChartSampler(MetricSourceRegistry sources, ChartHistory history, LongSupplier nanoTime) {
        this.sources = sources;
        this.history = history;
        this.nanoTime = nanoTime;
        this.pauseEndNanos = nanoTime.getAsLong();
    }

    /** Starts sampling after one interval, so that it does not slow down the server's start. */
    public void start(long intervalMillis) {
        var _ = executor.scheduleWithFixedDelay(this::sample, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
    }

    void sample() {
        long startNanos = nanoTime.getAsLong();
        if (startNanos - pauseEndNanos < 0) {
            return;
        }
        ChartSample sample = new ChartSample(startNanos);
        boolean wasFailing = isFailing;
        isFailing = false;
        sources.forEach(source -> {
            try {
                source.collect(sample);
            } catch (RuntimeException | LinkageError e) {
                if (!wasFailing) {
                    LOG.warn(
                            "the charts lack the metrics of {}",
                            source.getClass().getSimpleName(),
                            e);
                }
                isFailing = true;
            }
        });
        history.add(sample.valuesSince(previous));
        previous = sample;
        // A single slow sample has only loaded classes, or met a pause of the process.
        long tookNanos = nanoTime.getAsLong() - startNanos;
        pauseEndNanos = startNanos + Math.min(PAUSE_NANOS_MAX, PAUSE_FACTOR * Math.min(tookNanos, previousTookNanos));
        previousTookNanos = tookNanos;
    }

    /** Waits for a running sample, because it reads the engine, whose memory is freed afterwards. */
    @Override
    public void close() {
        executor.close();
    }
}
