package io.synap.replication.snapshot;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.state.StateMachine;
import io.synap.protocol.thread.Threads;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots while the server is running, and trims the log. Thread-safe; a dedicated thread does the work. A
 * snapshot is taken on request, when the log has grown enough, periodically, or to reclaim disk space.
 *
 * <ol>
 *   <li>The shards are written one after another to a temporary file. Each is a copy-on-write image as of its own
 *       sequence, so writes continue, and only the log makes the shards consistent with each other.
 *   <li>The thread waits until the log is durable up to those sequences, so that recovery never finds a snapshot that
 *       is ahead of the log.
 *   <li>It waits until the referenced history files are durable, or embeds their content in the snapshot.
 *   <li>The file is fsynced, renamed and added to the manifest. Only a snapshot in the manifest is valid.
 *   <li>The previous snapshot is kept as a fallback, with the log after it. Older snapshots and segments are
 *       {@linkplain FileStore#retire retired}.
 * </ol>
 *
 * <p>If a snapshot fails, for example because the disk is full, it is cancelled, logged and retried later. The server
 * continues, but the log grows until a snapshot succeeds.
 */
public final class Snapshotter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);
    private static final long POLL_MILLIS = 1000;
    private static final long DISK_FULL_PAUSE_NANOS = 3_000_000_000L;

    /** The minimum log growth for a snapshot that is taken because disk space is running low. */
    private static final long SMALL_LOG_BYTES = 1 << 20;
    /** The delay before the next attempt after a failure. It is multiplied by the number of consecutive failures. */
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final int RETRY_FACTOR_MAX = 30;

    /**
     * Work for the snapshotter's thread: a snapshot, or an action that must not overlap with a snapshot or with log
     * trimming.
     */
    private record Task(Callable<?> work, CompletableFuture<Object> done) {}

    // Immutable.
    private final FileStore files;
    private final Path directory;
    private volatile SnapshotOptions options;
    private final StateMachine machine;
    private final OperationLog log;

    /**
     * The files of older stream events. A file that is no longer referenced can be deleted only after two more
     * snapshots.
     */
    private final DiskHistoryFileStore historyFiles;

    private final ManifestStore manifest;
    private final Clock clock;
    private final RandomGenerator random;
    private final Thread thread;
    private final AtomicLong completedCount = new AtomicLong();
    private final AtomicLong failedCount = new AtomicLong();
    private final AtomicLong dueCheckCount = new AtomicLong();

    /** Waits until the log has committed and synced every operation that a snapshot contains. */
    private final SnapshotLogBarrier logBarrier;

    private volatile BooleanSupplier isFallbackNeeded = () -> false;

    // Guarded by this.
    private final Queue<Task> tasks = new ArrayDeque<>();
    private boolean stopped;

    // Owned by the snapshotter's thread.
    private long logBytesAtLastAttempt;

    /** The log position when the last attempt began. A different position means that the data has changed. */
    private long appendedAtLastAttempt;

    private long lastAttemptNanos;
    private long nextNumber;
    private long lastSnapshotBytes;

    // Written by the snapshotter's thread.
    private volatile @Nullable Throwable lastFailure;
    private volatile int consecutiveFailures;
    private volatile boolean snapshotInProgress;
    private volatile long lastDurationNanos;

    /**
     * Creates a snapshotter.
     *
     * @param logBytes the size of the log after the newest snapshot, as found by recovery
     */
    public Snapshotter(
            FileStore files,
            Path directory,
            SnapshotOptions options,
            StateMachine machine,
            OperationLog log,
            DiskHistoryFileStore historyFiles,
            ManifestStore manifest,
            Clock clock,
            RandomGenerator random,
            long logBytes) {
        this.files = files;
        this.directory = directory;
        this.options = options;
        this.machine = machine;
        this.log = log;
        this.logBarrier = new SnapshotLogBarrier(log, this::isStopped);
        this.historyFiles = historyFiles;
        this.manifest = manifest;
        this.clock = clock;
        this.random = random;
        this.logBytesAtLastAttempt = log.storedBytes() - logBytes;
        // If recovery found operations after the last snapshot, -1 marks the data as changed. The interval is measured
        // from that snapshot, so that restarts do not postpone the next one.
        this.appendedAtLastAttempt = logBytes > 0 ? -1 : log.appended();
        StorageManifest initialManifest = manifest.manifest();
        long sinceMillis = initialManifest.snapshots().isEmpty()
                ? initialManifest.histories().getFirst().startedMillis()
                : initialManifest.snapshots().getFirst().takenMillis();
        long waitedMillis = Math.clamp(clock.millis() - sinceMillis, 0, options.intervalMillis());
        this.lastAttemptNanos = nowNanos() - TimeUnit.MILLISECONDS.toNanos(waitedMillis);
        this.nextNumber = manifest.manifest().snapshots().stream()
                        .mapToLong(SnapshotInfo::number)
                        .max()
                        .orElse(0)
                + 1;
        this.thread = Thread.ofPlatform().name("synap-snapshot").unstarted(this::run);
    }

    public void start() {
        log.onSynced(position -> logBarrier.wake());
        log.onFailure(failure -> logBarrier.wake());
        log.retentionHolds().setSpareDiskBytes(historyFiles::spareDiskBytes);
        if (!log.isStepped()) {
            thread.start();
        }
    }

    /**
     * Runs one queued task or a due snapshot on the calling thread. Only for stepped mode, in which a deterministic
     * simulation drives all work and no background threads run.
     */
    public void step() {
        var _ = historyFiles.step();
        Task task;
        synchronized (this) {
            task = tasks.poll();
        }
        if (task != null || observeDiskAndCheckDue()) {
            execute(task == null ? new Task(this::takeSnapshot, new CompletableFuture<>()) : task);
        }
    }

    /** Sets the options for subsequent snapshots. */
    public void setOptions(SnapshotOptions newOptions) {
        options = newOptions;
    }

    /**
     * Keeps every earlier state recoverable while a condition holds, unless the disk is full. A snapshot then replaces the
     * newest one, so that the fallback and its log stay, and none is taken periodically or to delete history files.
     *
     * @param condition replaces the previous one; must not block
     */
    public void keepFallbackWhile(BooleanSupplier condition) {
        isFallbackNeeded = condition;
    }

    /** Takes a snapshot that includes at least everything applied so far. */
    public CompletableFuture<SnapshotInfo> requestSnapshot() {
        return runExclusive(this::takeSnapshot);
    }

    /** Deletes the files that were retained at the last snapshot and no longer are. Returns the oldest remaining segment. */
    public CompletableFuture<Long> trimLog() {
        return runExclusive(() -> {
            deleteObsoleteFiles(manifest.manifest());
            return log.firstSegment();
        });
    }

    /** Runs work on the thread that takes snapshots and trims the log, so that neither happens meanwhile. */
    @SuppressWarnings("unchecked") // The task completes with what its own work returned.
    public <T> CompletableFuture<T> runExclusive(Callable<T> work) {
        CompletableFuture<Object> done = new CompletableFuture<>();
        synchronized (this) {
            if (stopped) {
                done.completeExceptionally(new IllegalStateException("the server is closing"));
            } else {
                tasks.add(new Task(work, done));
                notifyAll();
            }
        }
        return done.thenApply(result -> (T) result);
    }

    /** The number of snapshots taken since the start. */
    public long completedCount() {
        return completedCount.get();
    }

    /** The number of snapshots that failed since the start. */
    public long failedCount() {
        return failedCount.get();
    }

    /** The number of checks whether an automatic snapshot is due. */
    public long dueCheckCount() {
        return dueCheckCount.get();
    }

    public @Nullable Throwable lastFailure() {
        return lastFailure;
    }

    /** Whether several snapshots in a row have failed. Until one succeeds, the log is not trimmed and grows. */
    public boolean isFailing() {
        return consecutiveFailures > 1;
    }

    /** The last snapshot's duration; 0 before the first one. */
    public long lastDurationNanos() {
        return lastDurationNanos;
    }

    public boolean isSnapshotInProgress() {
        return snapshotInProgress;
    }

    /** Stops the thread; a snapshot in progress is cancelled. */
    @Override
    public void close() {
        synchronized (this) {
            stopped = true;
            notifyAll();
        }
        logBarrier.wake();
        Threads.join(thread);
    }

    /**
     * Sets the check whether the log contains everything up to given sequences. By default it is always true. In a
     * cluster, however, the state can be ahead of the commit index, and a snapshot must not contain uncommitted
     * operations.
     */
    public void setCommitCheck(Predicate<ShardSequenceVector> commitCheck) {
        logBarrier.setCommitCheck(commitCheck);
    }

    // --- The snapshotter's thread ---

    private void run() {
        Task task = awaitTask();
        while (task != null) {
            execute(task);
            task = awaitTask();
        }
    }

    private static void execute(Task task) {
        try {
            task.done().complete(task.work().call());
        } catch (Throwable e) {
            task.done().completeExceptionally(e);
        }
    }

    /** Blocks until a task is queued or an automatic snapshot is due. Returns null when the thread must stop. */
    private synchronized @Nullable Task awaitTask() {
        while (!stopped) {
            Task next = tasks.poll();
            if (next != null) {
                return next;
            }
            boolean due = observeDiskAndCheckDue();
            dueCheckCount.incrementAndGet();
            if (due) {
                return new Task(this::takeSnapshot, new CompletableFuture<>());
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                LOG.warn("the snapshot thread was interrupted; no more snapshots are taken", e);
                stopped = true;
            }
        }
        tasks.forEach(task -> task.done().completeExceptionally(new IllegalStateException("the server is closing")));
        tasks.clear();
        return null;
    }

    /** Returns the current time. Stepped mode uses only the injected clock, so that it is deterministic. */
    private long nowNanos() {
        return log.isStepped() ? TimeUnit.MILLISECONDS.toNanos(clock.millis()) : System.nanoTime();
    }

    /** Reports the free disk space to the history file store, and returns whether an automatic snapshot is due. */
    private boolean observeDiskAndCheckDue() {
        long logGrowthBytes = log.storedBytes() - logBytesAtLastAttempt;
        long retryNanos = RETRY_NANOS * Math.min(consecutiveFailures, RETRY_FACTOR_MAX);
        long freeDiskBytes = freeBytes();
        List<SnapshotInfo> snapshots = manifest.manifest().snapshots();
        historyFiles.observeDisk(
                freeDiskBytes, snapshots.isEmpty() ? 0 : snapshots.getFirst().bytes());
        if (releaseLogOfAbsentReplicas(snapshots)) {
            return true;
        }
        boolean keepsFallback = keepsFallback();
        // The triggers, in order: log growth, low disk space, reclaimable history files, the retry of a failure, and
        // the periodic interval if anything was written.
        return logGrowthBytes >= options.logBytes()
                || isDueForDiskSpace(logGrowthBytes, freeDiskBytes)
                || (retryNanos == 0
                        && !keepsFallback
                        && HistoryReclaimPolicy.isDue(
                                historyFiles,
                                snapshots,
                                trimmableLogBytes(snapshots),
                                nowNanos() - lastAttemptNanos,
                                clock.millis()))
                || (retryNanos > 0 && nowNanos() - lastAttemptNanos >= retryNanos)
                || (options.intervalMillis() > 0
                        && log.appended() != appendedAtLastAttempt
                        && !isFallbackNeeded.getAsBoolean()
                        && TimeUnit.NANOSECONDS.toMillis(nowNanos() - lastAttemptNanos) >= options.intervalMillis());
    }

    /**
     * Whether a snapshot should be taken to free the log's disk space. On a small disk, the log could use the space
     * that a snapshot needs before it reaches its normal size. On a full disk, snapshots free space after data was
     * deleted. That takes two snapshots, because the log after the previous snapshot is kept.
     */
    private boolean isDueForDiskSpace(long logGrowthBytes, long freeDiskBytes) {
        if (log.capacity() != LogCapacity.ENOUGH) {
            boolean isWorthRetrying = lastFailure == null || log.appended() != appendedAtLastAttempt;
            return isWorthRetrying && nowNanos() - lastAttemptNanos >= DISK_FULL_PAUSE_NANOS;
        }
        // The log has grown by more than half of the remaining space, and a snapshot is still likely to fit.
        return logGrowthBytes >= SMALL_LOG_BYTES
                && logGrowthBytes > freeDiskBytes / 2
                && lastSnapshotBytes < freeDiskBytes;
    }

    /**
     * On a full disk, stops retaining the log for absent replicas, and returns whether there were any. Their holds would
     * never reach the size limit, because writes are refused.
     */
    private boolean releaseLogOfAbsentReplicas(List<SnapshotInfo> snapshots) {
        if (hasDiskSpace()) {
            return false;
        }
        List<String> replicas = log.retentionHolds()
                .releaseAbsent(log.segmentsFrom(logRetentionStart(snapshots)).getFirst());
        replicas.forEach(name -> LOG.warn(
                "the disk is full, so the log is no longer kept for the disconnected replica {}; it will need a full"
                        + " sync",
                name));
        return !replicas.isEmpty();
    }

    private boolean hasDiskSpace() {
        return log.capacity() == LogCapacity.ENOUGH && (historyFiles.hasDiskSpace() || !historyFiles.isInUse());
    }

    private boolean keepsFallback() {
        return isFallbackNeeded.getAsBoolean() && hasDiskSpace();
    }

    /** The size of the log that is retained for these snapshots; 0 if it is a single segment. */
    private long trimmableLogBytes(List<SnapshotInfo> snapshots) {
        List<Long> segments = log.segmentsFrom(logRetentionStart(snapshots));
        return segments.size() < 2 ? 0 : log.bytesAfter(new WalPosition(segments.getFirst(), 0));
    }

    /**
     * Returns the sequences after which the log must be retained. With only one snapshot, the fallback is an empty
     * state and the whole log.
     */
    private static ShardSequenceVector logRetentionStart(List<SnapshotInfo> snapshots) {
        return snapshots.size() < 2
                ? ShardSequenceVector.ZERO
                : snapshots.getLast().sequences();
    }

    private long freeBytes() {
        try {
            return files.freeBytes(directory);
        } catch (IOException e) {
            LOG.debug("the free space of {} is not known", directory, e);
            return Long.MAX_VALUE;
        }
    }

    private SnapshotInfo takeSnapshot() throws IOException {
        snapshotInProgress = true;
        historyFiles.onSnapshotAttemptStarted();
        long startNanos = System.nanoTime();
        long logBytesAtStart = log.storedBytes();
        long appendedAtStart = log.appended();
        try {
            SnapshotInfo info = writeAndPublishSnapshot();
            completedCount.incrementAndGet();
            lastDurationNanos = System.nanoTime() - startNanos;
            lastSnapshotBytes = info.bytes();
            lastFailure = null;
            consecutiveFailures = 0;
            LOG.info("snapshot {} taken, {} bytes", info.number(), info.bytes());
            return info;
        } catch (IOException | RuntimeException | Error e) {
            // This includes errors, for example if there is no native memory: no caller waits for an automatic
            // snapshot, so this is the only report.
            if (!isStopped()) {
                reportFailure(e);
            }
            throw e;
        } finally {
            // Update these even after a failure, so that the next attempt does not follow at once.
            logBytesAtLastAttempt = logBytesAtStart;
            appendedAtLastAttempt = appendedAtStart;
            lastAttemptNanos = nowNanos();
            snapshotInProgress = false;
            historyFiles.onSnapshotAttemptEnded(/* hasFailed= */ consecutiveFailures > 0);
        }
    }

    /** Logs the first failure with its cause, and a warning if further ones follow. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the snapshotter's thread updates it.
    private void reportFailure(Throwable failure) {
        failedCount.incrementAndGet();
        lastFailure = failure;
        consecutiveFailures++;
        if (consecutiveFailures == 2) {
            LOG.warn("snapshots keep failing; until one succeeds the log grows: {}", failure.getMessage());
        } else if (consecutiveFailures > 2) {
            LOG.debug("the snapshot was cancelled, like {} before it", consecutiveFailures - 1, failure);
        } else if (FileErrors.isFull(failure)) {
            LOG.warn("the snapshot was cancelled because the disk is full: {}", failure.getMessage());
        } else {
            LOG.error("the snapshot was cancelled; the server continues", failure);
        }
    }

    private SnapshotInfo writeAndPublishSnapshot() throws IOException {
        long number = nextNumber++;
        long takenMillis = clock.millis();
        Path temporary = directory.resolve(number + SnapshotFormat.WRITING_SUFFIX);
        if (historyFiles.reclaimableBytes() > 0) {
            // Roll the log segment, because it may contain copies of the deleted stream events, and only a closed
            // segment can be trimmed.
            log.requestSegmentRoll();
        }
        long snapshotSerial = historyFiles.beginSnapshot();
        SnapshotInfo info;
        try {
            info = writeTemporary(temporary, number, takenMillis, snapshotSerial);
            files.rename(temporary, info.path(directory));
            files.syncDirectory(directory);
        } catch (IOException | RuntimeException | Error e) {
            deleteQuietly(temporary);
            throw e;
        }
        // The only snapshot is itself the fallback, unless the log still has every operation.
        boolean replacesNewest = keepsFallback()
                && (manifest.manifest().snapshots().size() > 1
                        || log.oldestSequences().total() == 0);
        StorageManifest updatedManifest = addToManifest(info, replacesNewest);
        historyFiles.onSnapshotAddedToManifest(snapshotSerial, replacesNewest);
        deleteObsoleteFiles(updatedManifest);
        return info;
    }

    private StorageManifest addToManifest(SnapshotInfo info, boolean replacesNewest) throws IOException {
        long segment = log.syncedFilePosition().segment();
        try {
            return manifest.change(m -> (replacesNewest ? m.withoutNewestSnapshot() : m)
                    .withSnapshot(info)
                    .withSegmentAtLeast(segment));
        } catch (IOException e) {
            // The write may have failed after the manifest was replaced. A restart could then find either version, so
            // delete the snapshot only if the manifest on disk does not list it.
            if (!ManifestFile.read(files, directory).snapshots().contains(info)) {
                deleteQuietly(info.path(directory));
            }
            throw e;
        }
    }

    private SnapshotInfo writeTemporary(Path temporary, long number, long takenMillis, long snapshotSerial)
            throws IOException {
        if (files.exists(temporary)) {
            files.delete(temporary);
        }
        try (FileHandle file = files.create(temporary);
                SnapshotWriter writer = new SnapshotWriter(file, random.nextInt(), newThrottle())) {
            var history = manifest.manifest().history().id();
            writer.begin(number, history, takenMillis);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                writeShard(writer, shard);
            }
            logBarrier.await(writer.sequences());
            historyFiles.awaitDurableOrEmbed(snapshotSerial, this::isStopped, writer::writeHistoryFile);
            long bytes = writer.end();
            return new SnapshotInfo(number, history, takenMillis, bytes, writer.sequences());
        }
    }

    /** Writes a shard. Its image is started again if it was cancelled because the shard changed too fast. */
    private void writeShard(SnapshotWriter writer, int shard) throws IOException {
        for (int attempt = 1; ; attempt++) {
            failIfStopped();
            try (ShardImage image = machine.openImage(shard)) {
                writer.writeShard(image);
                return;
            } catch (ShardImageOverrunException e) {
                if (attempt == options.attemptsPerShard()) {
                    throw e;
                }
                LOG.info("the image of shard {} is started again: {}", shard, e.getMessage());
            }
        }
    }

    private SnapshotThrottle newThrottle() {
        return new SnapshotThrottle(options.bytesPerSecond(), this::isStopped);
    }

    private synchronized boolean isStopped() {
        return stopped;
    }

    private void failIfStopped() throws IOException {
        if (isStopped()) {
            throw new IOException("the server is closing");
        }
    }

    /** Deletes snapshots that are not in the manifest, and log segments that no snapshot needs. */
    private void deleteObsoleteFiles(StorageManifest currentManifest) throws IOException {
        SnapshotFiles.deleteUnlisted(files, directory, currentManifest);
        int trimmed = log.trim(logRetentionStart(currentManifest.snapshots()));
        LOG.debug("{} log segments deleted", trimmed);
    }

    private void deleteQuietly(Path temporary) {
        try {
            if (files.exists(temporary)) {
                files.delete(temporary);
            }
        } catch (IOException e) {
            LOG.warn("{} could not be deleted", temporary, e);
        }
    }
}
