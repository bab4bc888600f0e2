package io.synap.server.lifecycle.extension;

import io.synap.extension.http.AccessRecordSink;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.monitoring.ApiMonitorSettings;
import io.synap.monitoring.ApiMonitoringService;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import io.synap.monitoring.geo.GeoLocationParser;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.monitoring.request.RequestRecordEncoder;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of this server's own HTTP requests. Event loops fill batches, and one thread appends them.
 * Thread-safe.
 */
final class HttpAccessLogWriter {
    private static final Logger LOG = LoggerFactory.getLogger(HttpAccessLogWriter.class);

    /** Those that wait for the thread. */
    private static final int BATCHES_MAX = 64;

    /** Each append wakes several threads, which costs as much as encoding thousands of records. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** So many batches end the pause. */
    private static final int BATCHES_URGENT = BATCHES_MAX / 4;

    private final ExtensionHost service;
    private final ApiMonitorSettings settings;
    private final RequestIngestCounters counters;
    private final AccessRecordSink.Options options;
    private final BlockingQueue<RequestRecordEncoder> waiting = new ArrayBlockingQueue<>(BATCHES_MAX);
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().name("synap-monitor-edge").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    private volatile long pauseEndNanos = System.nanoTime();

    /** Whether the last append has failed. Only the first of a series is logged. */
    private volatile boolean isFailing;

    HttpAccessLogWriter(
            ExtensionHost service, ApiMonitorSettings settings, RequestIngestCounters counters, Clock clock) {
        this.service = service;
        this.settings = settings;
        this.counters = counters;
        this.options = new AccessRecordSink.Options(
                settings.paths(),
                // A server that exports its spans to itself would record each export.
                List.of(RequestRecordDescriptors.PUSH.name(), RequestRecordDescriptors.OTLP.name()),
                Stream.concat(GeoLocationParser.HEADERS.stream(), Stream.of(settings.geoHeader()))
                        .filter(name -> !name.isEmpty())
                        .toList(),
                clock);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    AccessRecordSink newSink() {
        return new LoopSink();
    }

    private final class LoopSink implements AccessRecordSink {
        private RequestRecordEncoder batch = new RequestRecordEncoder();

        @Override
        public AccessRecordSink.Options options() {
            return options;
        }

        @Override
        public GeoLocation locate(UnaryOperator<String> headers) {
            return GeoLocationParser.ofHeaders(headers, settings.geoHeader());
        }

        @Override
        public boolean isEmpty() {
            return batch.count() == 0;
        }

        @Override
        public void add(HttpRequestRecord record) {
            batch.add(record);
            if (batch.isFull()) {
                flush();
            }
        }

        @Override
        public void flush() {
            if (!isEmpty()) {
                submit(batch);
                batch = new RequestRecordEncoder();
            }
        }
    }

    /** Takes a batch, or counts its records as dropped. It never waits. */
    private void submit(RequestRecordEncoder batch) {
        if (!service.mayRun()) {
            counters.notWritable.add(batch.count());
        } else if (!waiting.offer(batch)) {
            counters.overflowed.add(batch.count());
        } else if (isScheduled.compareAndSet(false, true)) {
            var _ = thread.schedule(this::store, pauseEndNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } else if (waiting.size() == BATCHES_URGENT) {
            thread.execute(this::store);
        }
    }

    private void store() {
        pauseEndNanos = System.nanoTime() + PAUSE_NANOS;
        isScheduled.set(false);
        List<RequestRecordEncoder> batches = new ArrayList<>();
        if (waiting.drainTo(batches) == 0) {
            return;
        }
        long count = batches.stream().mapToLong(RequestRecordEncoder::count).sum();
        try {
            service.runtime().get(ApiMonitoringService.class).appendAccessRecords(batches);
            counters.received("edge", count);
            isFailing = false;
        } catch (RuntimeException failed) {
            counters.failed.add(count);
            if (!isFailing && !thread.isShutdown()) {
                LOG.warn("the records of monitor.paths cannot be stored: {}", failed.toString());
            }
            isFailing = true;
        }
    }

    /** Stores what the loops have handed over, within this time. */
    void close(Duration grace) {
        thread.execute(this::store);
        thread.shutdown();
        if (!ExtensionThreadPools.awaitEnd(thread, grace)) {
            thread.shutdownNow();
        }
    }
}
