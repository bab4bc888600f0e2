package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background threads that write history files (immutable files of older stream events). The first thread also
 * deletes files, retries failed writes, verifies all files once a day, and rechecks unreadable files once a minute.
 * Thread-safe.
 *
 * <p>The threads start lazily. In stepped mode, used by deterministic simulations, there are none, and the owner calls
 * {@link #step} instead.
 */
final class HistoryFileFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryFileFlusher.class);
    /** The idle poll interval. It is also the delay after a failed write, and between two steps of the scan. */
    private static final long POLL_MILLIS = 1000;

    /**
     * Several threads write, because each write waits for two fsyncs. Meanwhile the other threads compress, and the
     * file system commits their files together.
     */
    private static final int THREADS = 3;

    /** Merges release a file for each one that is written, so a step deletes more than all threads write meanwhile. */
    private static final int DELETIONS_PER_STEP = 256;

    /** A step of the scan verifies this fraction of the remaining files, so a million files take about a day. */
    private static final int SCAN_DIVISOR = 16_384;

    private static final long SCAN_NANOS = TimeUnit.DAYS.toNanos(1);
    private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** A thread whose disk hangs must not delay the shutdown. */
    private static final Duration STOP_TIME_MAX = Duration.ofSeconds(2);

    private final HistoryFolder folder;
    private final HistoryFileTable table;
    private final HistoryFileOperations files;
    private final HistoryFileBufferPool buffers;
    private final Runnable onProgress;
    private final boolean stepped;
    private final LongSupplier nanoClock;
    private final AtomicBoolean started = new AtomicBoolean();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private volatile long freeBytes = Long.MAX_VALUE;
    private volatile long totalBytes;

    // Owned by the first thread.
    /** The files that the daily checksum scan has yet to verify. */
    private final Queue<HistoryFileId> scanQueue = new ArrayDeque<>();

    /** The missing or damaged files to verify again, in case they were restored. */
    private final Queue<HistoryFileId> recheckQueue = new ArrayDeque<>();

    private long scanDueNanos;
    private long recheckDueNanos;
    private long tickDueNanos;
    private long writesAtTick;
    private boolean hasUnsyncedDeletions;

    HistoryFileFlusher(
            HistoryFolder folder,
            HistoryFileTable table,
            HistoryFileOperations files,
            HistoryFileBufferPool buffers,
            Runnable onProgress,
            boolean stepped,
            LongSupplier nanoClock) {
        this.folder = folder;
        this.table = table;
        this.files = files;
        this.buffers = buffers;
        this.onProgress = onProgress;
        this.stepped = stepped;
        this.nanoClock = nanoClock;
        this.tickDueNanos = nanoClock.getAsLong();
        this.scanDueNanos = tickDueNanos + RECHECK_NANOS;
        this.recheckDueNanos = scanDueNanos;
    }

    void start() {
        if (!started.get() && started.compareAndSet(false, true) && !stepped) {
            Thread.Builder builder =
                    Thread.ofPlatform().name("synap-history-writer-", 0).daemon();
            threads.add(builder.start(() -> run(this::step)));
            for (int i = 1; i < THREADS; i++) {
                threads.add(builder.start(() -> run(this::writeUnlessFailing)));
            }
        }
    }

    /** The size of the disk; 0 while it is unknown. */
    long totalBytes() {
        return totalBytes;
    }

    long freeBytes() {
        return freeBytes;
    }

    /** Uses the free space of the data directory until the threads start and measure that of the history folder. */
    void observeFreeBytes(long bytes) {
        if (!started.get()) {
            freeBytes = bytes;
        }
    }

    /** Deletes at most one batch of files, and writes at most one batch; returns whether anything was done. */
    boolean step() {
        if (!started.get()) {
            return false;
        }
        int deletions = 0;
        while (deletions < DELETIONS_PER_STEP && deleteNext()) {
            deletions++;
        }
        boolean deleted = deletions > 0;
        boolean wrote = writeNext();
        if (deleted || wrote) {
            measureDisk();
            onProgress.run();
        }
        tick();
        return deleted || wrote;
    }

    /** The work of all threads but the first. They pause while writes fail, so that only one thread retries. */
    private boolean writeUnlessFailing() {
        if (table.isFailing() || !writeNext()) {
            return false;
        }
        measureDisk();
        onProgress.run();
        return true;
    }

    /** Waits briefly for the threads to end. The table must already be closed. */
    void awaitStop() {
        try {
            for (Thread thread : threads) {
                if (!thread.join(STOP_TIME_MAX)) {
                    LOG.warn(
                            "the disk of {} does not respond; the log has the events that were not written",
                            folder.path());
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run(BooleanSupplier work) {
        while (!table.isClosed()) {
            // Read the signal counter before working, so that a signal in between is not missed.
            long signals = table.signals();
            boolean worked = false;
            try {
                worked = work.getAsBoolean();
            } catch (RuntimeException | Error e) {
                // The thread must continue: without it, no snapshot could be taken.
                LOG.error("the history writer failed, and continues", e);
            }
            try {
                if (!worked) {
                    table.awaitSignal(signals, POLL_MILLIS);
                }
            } catch (InterruptedException e) {
                LOG.warn("the history writer was interrupted, and continues", e);
            }
        }
    }

    private boolean writeNext() {
        List<HistoryFileState> batch = table.claimNextUnwritten();
        if (batch.isEmpty()) {
            return false;
        }
        boolean wasFailing = table.isFailing();
        try {
            files.write(batch);
            if (wasFailing) {
                LOG.info("history files can be written again");
            }
            return true;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            // The other files of the batch stay queued, and are retried one at a time.
            HistoryFileState state = batch.getFirst();
            IOException failure =
                    folder.withFileName(state.id, e instanceof IOException ioFailure ? ioFailure : new IOException(e));
            if (!wasFailing && !table.isClosed()) {
                LOG.error(
                        "a history file cannot be written; its events stay in memory and in the log: {}",
                        failure.getMessage());
            }
            table.recordWriteFailure(state, failure);
            onProgress.run();
            return false;
        } finally {
            batch.forEach(table::unclaim);
        }
    }

    /** Deletes one unneeded file. When none is left, it fsyncs the folder once and returns false. */
    private boolean deleteNext() {
        if (files.deleteNext()) {
            hasUnsyncedDeletions = true;
            return true;
        }
        if (hasUnsyncedDeletions) {
            hasUnsyncedDeletions = false;
            try {
                folder.sync();
            } catch (IOException e) {
                LOG.warn("deleted files in {} can return after a power cut", folder.path(), e);
            }
        }
        return false;
    }

    /** Periodic maintenance, once a second. */
    private void tick() {
        long now = nanoClock.getAsLong();
        if (now - tickDueNanos < 0) {
            return;
        }
        tickDueNanos = now + TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS);
        measureDisk();
        // Free the pooled buffers if nothing was written since the last tick.
        if (writesAtTick == table.finishedWrites()) {
            buffers.clear();
        }
        writesAtTick = table.finishedWrites();
        if (recheckQueue.isEmpty() && now - recheckDueNanos >= 0) {
            recheckDueNanos = now + RECHECK_NANOS;
            recheckQueue.addAll(table.unreadableFiles());
        }
        if (scanQueue.isEmpty() && now - scanDueNanos >= 0) {
            scanDueNanos = now + SCAN_NANOS;
            scanQueue.addAll(table.select(state -> state.hasFile && state.references > 0));
        }
        for (Queue<HistoryFileId> queue : List.of(recheckQueue, scanQueue)) {
            for (int left = Math.ceilDiv(queue.size(), SCAN_DIVISOR); left > 0; left--) {
                files.verifyIfReferenced(queue.remove());
            }
        }
        // The pause starts after the scan. Otherwise a slow scan would run again after each single deletion.
        tickDueNanos = nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS);
    }

    private void measureDisk() {
        try {
            freeBytes = folder.freeBytes();
            totalBytes = folder.totalBytes();
        } catch (IOException e) {
            LOG.debug("the free space of {} is not known", folder.path(), e);
        }
    }
}
