package io.synap.logs.ingest.source;

import io.synap.client.error.SynapClientException;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.Plural;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers log lines until they are committed to the {@link LogSourceSink}, for a source that cannot read them again.
 * Flushing pauses while the backlog (the committed lines that still await analysis) is full. Thread-safe; one thread
 * calls {@link #flush} and {@link #close}.
 */
final class UncommittedLineBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(UncommittedLineBuffer.class);
    private static final long LINGER_MILLIS = 40;
    /** The flush interval grows to this limit while the source is idle. */
    private static final long IDLE_MILLIS_MAX = 200;

    private static final long BACKLOG_PAUSE_MILLIS = 200;
    /** The estimated heap overhead of a line or attribute, excluding its text. */
    private static final int OVERHEAD_BYTES = 128;

    private final LogSourceSink sink;
    private final LogSourceHeapBudget heapBudget;
    private final LogAnalysisCounters counters;
    private final String instanceId = Long.toHexString(System.nanoTime());

    // Guarded by this.
    private List<RawLogLine> buffered = new ArrayList<>();
    private final Map<IngestProblem, Long> problems = new EnumMap<>(IngestProblem.class);
    /** The size of the buffered and in-flight lines. */
    private long bytes;

    private boolean closing;

    // The batch being filled or committed; null after a successful commit. Confined to the flushing thread.
    private LogSourceSink.@Nullable Batch currentBatch;
    /** Whether the commit of {@link #currentBatch} failed with an unknown outcome. */
    private boolean isOutcomeUnknown;

    private long idleMillis = LINGER_MILLIS;
    private long commitCount;
    private long inFlightBytes;
    private int inFlightLines;
    private boolean backlogFull;

    UncommittedLineBuffer(LogSourceSink sink, LogSourceHeapBudget heapBudget, LogAnalysisCounters counters) {
        this.sink = sink;
        this.heapBudget = heapBudget;
        this.counters = counters;
        heapBudget.openBuffers.incrementAndGet();
    }

    /**
     * Adds a line, blocking while the buffer is full. During close, accepts up to twice the limit and drops the rest.
     */
    synchronized void put(RawLogLine line) {
        try {
            while (isFull() && !closing) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        addOrDrop(2 * heapBudget.pendingBytesMax(), line);
    }

    /** Drops the line if the buffer is full. */
    synchronized void offer(RawLogLine line) {
        addOrDrop(heapBudget.pendingBytesMax(), line);
    }

    synchronized void count(IngestProblem problem, long lines) {
        if (lines > 0) {
            problems.merge(problem, lines, Long::sum);
        }
    }

    private boolean isFull() {
        return bytes >= heapBudget.pendingBytesMax();
    }

    private void addOrDrop(long bytesMax, RawLogLine line) {
        if (bytes >= bytesMax) {
            count(IngestProblem.DROPPED, 1);
            return;
        }
        buffered.add(line);
        bytes += OVERHEAD_BYTES + line.text().length() + line.stream().length();
        line.attributes().forEach((key, value) -> bytes += OVERHEAD_BYTES + key.length() + value.length());
    }

    synchronized boolean isEmpty() {
        return bytes == 0 && problems.isEmpty();
    }

    /**
     * Commits the lines, unless the backlog is full. After a failure they stay buffered.
     *
     * @return the milliseconds until the next flush is due
     */
    long flush() {
        if (isOutcomeUnknown && currentBatch != null) {
            // The sink stores the commit id with the lines, so a different id means that the failed commit was not
            // applied.
            if (!sink.position().equals(commitId())) {
                currentBatch.retryCommit();
            }
            onCommitted();
        }
        if (currentBatch == null && isEmpty()) {
            idleMillis = Math.min(IDLE_MILLIS_MAX, idleMillis + 1);
            return idleMillis;
        }
        idleMillis = LINGER_MILLIS;
        LogSourceSink.Batch batch = currentBatch == null ? sink.newBatch() : currentBatch;
        currentBatch = batch;
        backlogFull = batch.isBacklogFull();
        List<RawLogLine> drained;
        synchronized (this) {
            problems.forEach(batch::count);
            problems.clear();
            if (backlogFull && !closing) {
                return BACKLOG_PAUSE_MILLIS;
            }
            drained = buffered;
            buffered = new ArrayList<>();
            inFlightBytes = bytes;
        }
        inFlightLines = drained.size();
        drained.forEach(batch::add);
        boolean isBusy = inFlightBytes > heapBudget.pendingBytesMax() / 4;
        isOutcomeUnknown = true;
        batch.commit(commitId());
        onCommitted();
        return isBusy ? 0 : LINGER_MILLIS;
    }

    /** A unique id of the current commit. It is stored as the position, which makes retries idempotent. */
    private String commitId() {
        return instanceId + "-" + commitCount;
    }

    private synchronized void onCommitted() {
        currentBatch = null;
        isOutcomeUnknown = false;
        commitCount++;
        bytes -= inFlightBytes;
        inFlightLines = 0;
        notifyAll();
    }

    LogSourceStatus status() {
        return backlogFull ? LogSourceStatus.BACKLOG_FULL : LogSourceStatus.RUNNING;
    }

    /**
     * Commits the remaining lines.
     *
     * @param stopProducers returns once all producer threads have stopped; they no longer block on a full buffer
     */
    void close(Runnable stopProducers) {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        try {
            stopProducers.run();
            var _ = flush();
        } catch (SynapException | SynapClientException e) {
            long lost = pendingLines();
            counters.problem(IngestProblem.DROPPED, lost);
            LOG.warn(
                    "a source has stopped with {} that it could not store: {}",
                    Plural.of(lost, "line"),
                    e.getMessage());
        } finally {
            heapBudget.openBuffers.decrementAndGet();
        }
    }

    private synchronized long pendingLines() {
        return (long) inFlightLines + buffered.size();
    }
}
