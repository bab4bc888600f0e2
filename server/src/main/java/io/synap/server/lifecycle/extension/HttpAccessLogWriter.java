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
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.RemoteCommandClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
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
 * The leaders of other shard groups send theirs to the group that runs the extensions. Thread-safe.
 */
final class HttpAccessLogWriter {
    private static final Logger LOG = LoggerFactory.getLogger(HttpAccessLogWriter.class);

    /** The maximum number of queued batches. */
    private static final int BATCHES_MAX = 64;

    /**
     * The interval between appends. Each append wakes several threads, which costs as much as encoding thousands of
     * records.
     */
    private static final long APPEND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The number of queued batches that triggers an immediate append. */
    private static final int BATCHES_URGENT = BATCHES_MAX / 4;

    private final ExtensionHost host;
    private final DataNode node;
    private final ApiMonitorSettings settings;
    private final RequestIngestCounters counters;
    private final AccessRecordSink.Options options;
    private final BlockingQueue<RequestRecordEncoder> queue = new ArrayBlockingQueue<>(BATCHES_MAX);
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().name("synap-monitor-edge").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    private volatile long nextAppendNanos = System.nanoTime();

    /** Whether the last append has failed. Only the first of a series is logged. */
    private volatile boolean isFailing;

    HttpAccessLogWriter(
            ExtensionHost host, ApiMonitorSettings settings, RequestIngestCounters counters, DataNode node) {
        this.node = node;
        this.host = host;
        this.settings = settings;
        this.counters = counters;
        this.options = new AccessRecordSink.Options(
                settings.paths(),
                // These ingestion commands are excluded, because a server that exports its spans to itself would record
                // each export.
                List.of(RequestRecordDescriptors.PUSH.name(), RequestRecordDescriptors.OTLP.name()),
                Stream.concat(GeoLocationParser.HEADERS.stream(), Stream.of(settings.geoHeader()))
                        .filter(name -> !name.isEmpty())
                        .toList(),
                node.wallClock());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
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

    /** Queues the batches of another shard group. */
    void receive(List<Bytes> batches) {
        if (!host.isWritable()) {
            throw new SynapException(ErrorCode.SHARD_MOVING);
        }
        batches.forEach(rows -> submit(RequestRecordEncoder.ofRows(rows.toArray())));
    }

    private boolean canForward() {
        return node.role() == ReplicationRole.PRIMARY && new RemoteCommandClient(node.groups()).isAvailable();
    }

    /** Queues a batch, or counts its records as dropped. Never blocks. */
    private void submit(RequestRecordEncoder batch) {
        if (!host.isWritable() && !canForward()) {
            counters.notWritable.add(batch.count());
        } else if (!queue.offer(batch)) {
            counters.overflowed.add(batch.count());
        } else if (isScheduled.compareAndSet(false, true)) {
            var _ = executor.schedule(this::appendQueued, nextAppendNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } else if (queue.size() == BATCHES_URGENT) {
            executor.execute(this::appendQueued);
        }
    }

    private void appendQueued() {
        nextAppendNanos = System.nanoTime() + APPEND_INTERVAL_NANOS;
        isScheduled.set(false);
        List<RequestRecordEncoder> batches = new ArrayList<>();
        if (queue.drainTo(batches) == 0) {
            return;
        }
        long count = batches.stream().mapToLong(RequestRecordEncoder::count).sum();
        try {
            if (!host.isWritable() && canForward()) {
                List<Bytes> rows = batches.stream()
                        .map(batch -> Bytes.of(batch.toEvent().data()))
                        .toList();
                var _ = node.groups()
                        .scatterGather()
                        .callOwner(ExtensionHost.EXTENSION_SHARD, AccessLogRpcs.APPEND, () -> rows);
            } else {
                host.getOrStartRuntime().get(ApiMonitoringService.class).appendAccessRecords(batches);
                counters.addReceived("edge", count);
            }
            isFailing = false;
        } catch (InterruptedException e) {
            counters.failed.add(count);
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            counters.failed.add(count);
            if (!isFailing && !executor.isShutdown()) {
                LOG.warn("the records of monitor.paths cannot be stored: {}", e.toString());
            }
            isFailing = true;
        }
    }

    /** Appends the queued batches, waiting at most for the grace period. */
    void close(Duration grace) {
        executor.execute(this::appendQueued);
        executor.shutdown();
        if (!ExtensionThreadPools.awaitTermination(executor, grace)) {
            executor.shutdownNow();
        }
    }
}
