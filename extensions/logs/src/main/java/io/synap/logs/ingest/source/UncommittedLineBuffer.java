package io.synap.logs.ingest.source;

import io.synap.client.error.SynapClientException;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers lines until their commit, for a source that cannot read them again. Thread-safe; one thread calls
 * {@link #deliver} and {@link #close}.
 */
final class UncommittedLineBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(UncommittedLineBuffer.class);
    private static final long GATHER_MILLIS = 40;
    /** The pause grows to this while nothing arrives. */
    private static final long IDLE_MILLIS_MAX = 200;

    private static final long BACKLOG_PAUSE_MILLIS = 200;
    /** The heap of a line or an attribute beside its text. */
    private static final int OVERHEAD_BYTES = 128;

    private final LogSourceSink to;
    private final LogSourceHeapBudget memory;
    private final LogAnalysisCounters counters;
    private final String name = Long.toHexString(System.nanoTime());

    // Guarded by this.
    private List<RawLogLine> waiting = new ArrayList<>();
    private final Map<IngestProblem, Long> problems = new EnumMap<>(IngestProblem.class);
    /** Also of the lines that are being committed. */
    private long bytes;

    private boolean closing;

    // Confined to the thread that delivers.
    private LogSourceSink.@Nullable Lines next;
    /** Whether the commit of {@link #next} has failed, so that it may be stored or not. */
    private boolean undecided;

    private long idleMillis = GATHER_MILLIS;
    private long commits;
    private long takenBytes;
    private int takenLines;
    private boolean backlogFull;

    UncommittedLineBuffer(LogSourceSink to, LogSourceHeapBudget memory, LogAnalysisCounters counters) {
        this.to = to;
        this.memory = memory;
        this.counters = counters;
        memory.openBuffers.incrementAndGet();
    }

    /** Waits while the buffer is full. While it closes, it takes twice as much and drops the rest. */
    synchronized void put(RawLogLine line) {
        try {
            while (isFull() && !closing) {
                wait();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        addBelow(2 * memory.pendingBytesMax(), line);
    }

    /** Drops the line if the buffer is full. */
    synchronized void offer(RawLogLine line) {
        addBelow(memory.pendingBytesMax(), line);
    }

    synchronized void count(IngestProblem problem, long lines) {
        if (lines > 0) {
            problems.merge(problem, lines, Long::sum);
        }
    }

    private boolean isFull() {
        return bytes >= memory.pendingBytesMax();
    }

    private void addBelow(long bytesMax, RawLogLine line) {
        if (bytes >= bytesMax) {
            count(IngestProblem.DROPPED, 1);
            return;
        }
        waiting.add(line);
        bytes += OVERHEAD_BYTES + line.text().length() + line.stream().length();
        line.attributes().forEach((key, value) -> bytes += OVERHEAD_BYTES + key.length() + value.length());
    }

    synchronized boolean isEmpty() {
        return bytes == 0 && problems.isEmpty();
    }

    /**
     * Commits the lines, unless the backlog is full. After a failure they stay here.
     *
     * @return the milliseconds until it should be called again
     */
    long deliver() {
        if (undecided && next != null) {
            if (!to.position().equals(position())) {
                next.commitAgain();
            }
            committed();
        }
        if (next == null && isEmpty()) {
            idleMillis = Math.min(IDLE_MILLIS_MAX, idleMillis + 1);
            return idleMillis;
        }
        idleMillis = GATHER_MILLIS;
        LogSourceSink.Lines lines = next == null ? to.lines() : next;
        next = lines;
        backlogFull = lines.isBacklogFull();
        List<RawLogLine> taken;
        synchronized (this) {
            problems.forEach(lines::count);
            problems.clear();
            if (backlogFull && !closing) {
                return BACKLOG_PAUSE_MILLIS;
            }
            taken = waiting;
            waiting = new ArrayList<>();
            takenBytes = bytes;
        }
        takenLines = taken.size();
        taken.forEach(lines::add);
        boolean isBusy = takenBytes > memory.pendingBytesMax() / 4;
        undecided = true;
        lines.commit(position());
        committed();
        return isBusy ? 0 : GATHER_MILLIS;
    }

    /** It tells this commit from all others. */
    private String position() {
        return name + "-" + commits;
    }

    private synchronized void committed() {
        next = null;
        undecided = false;
        commits++;
        bytes -= takenBytes;
        takenLines = 0;
        notifyAll();
    }

    LogSourceStatus status() {
        return backlogFull ? LogSourceStatus.BACKLOG_FULL : LogSourceStatus.RUNNING;
    }

    /**
     * Commits the last lines.
     *
     * @param endSenders returns when no thread adds lines; these no longer wait for room
     */
    void close(Runnable endSenders) {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        try {
            endSenders.run();
            var _ = deliver();
        } catch (SynapException | SynapClientException failed) {
            long lost = pendingLines();
            counters.problem(IngestProblem.DROPPED, lost);
            LOG.warn("a source has stopped with {} lines that it could not store: {}", lost, failed.getMessage());
        } finally {
            memory.openBuffers.decrementAndGet();
        }
    }

    private synchronized long pendingLines() {
        return (long) takenLines + waiting.size();
    }
}
