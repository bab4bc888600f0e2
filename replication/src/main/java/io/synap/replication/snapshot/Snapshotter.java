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
import io.synap.replication.tiering.FileRunStore;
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
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots while the server is running. Thread-safe; a separate thread does the work.
 *
 * <p>The shards are written one after another, each as of one sequence, to a file that gets its name only when it is
 * complete and durable. A snapshot is valid when the manifest lists it. It is listed only after the log is durable at
 * least as far, so a start never finds a snapshot that is ahead of the log. Its history files are durable too, or it has their content. The previous snapshot is kept, with the log
 * after it. If a snapshot fails, for example because the disk is full, it is cancelled and reported, and the server
 * continues.
 */
public final class Snapshotter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);
    private static final long POLL_MILLIS = 1000;
    private static final long FULL_PAUSE_NANOS = 3_000_000_000L;
    private static final long SMALL_LOG_BYTES = 1 << 20;
    /** The delay before the next attempt after a failure; it doubles with each further failure. */
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final int RETRY_PAUSES_MAX = 30;

    /** Work that must not run during a snapshot or while the log is trimmed. */
    private record Task(Callable<?> work, CompletableFuture<Object> done) {}

    // Immutable.
    private final FileStore files;
    private final Path directory;
    private volatile SnapshotOptions options;
    private final StateMachine machine;
    private final OperationLog log;
    private final FileRunStore runs;
    private final ManifestStore manifest;
    private final Clock clock;
    private final RandomGenerator random;
    private final Thread thread;
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong polls = new AtomicLong();
    private final SnapshotLogBarrier logBarrier;

    // Guarded by this.
    private final Queue<Task> tasks = new ArrayDeque<>();
    private boolean stopped;

    // Owned by the snapshotter's thread.
    private long logBytesBefore;
    private long appendedBefore;
    private long lastNanos;
    private long nextNumber;
    private long lastBytes;

    // Written by the snapshotter's thread.
    private volatile @Nullable Throwable lastFailure;
    private volatile int failuresInARow;
    private volatile boolean running;
    private volatile long lastDurationNanos;

    /** {@code logBytes} is the size of the log after the newest snapshot, as found by recovery. */
    public Snapshotter(
            FileStore files,
            Path directory,
            SnapshotOptions options,
            StateMachine machine,
            OperationLog log,
            FileRunStore runs,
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
        this.runs = runs;
        this.manifest = manifest;
        this.clock = clock;
        this.random = random;
        this.logBytesBefore = log.storedBytes() - logBytes;
        // The log found at the start has waited for a snapshot since the last one, whatever the number of restarts.
        this.appendedBefore = logBytes > 0 ? -1 : log.appended();
        StorageManifest found = manifest.manifest();
        long sinceMillis = found.snapshots().isEmpty()
                ? found.histories().getFirst().startedMillis()
                : found.snapshots().getFirst().takenMillis();
        long waitedMillis = Math.clamp(clock.millis() - sinceMillis, 0, options.intervalMillis());
        this.lastNanos = nanos() - TimeUnit.MILLISECONDS.toNanos(waitedMillis);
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
        if (!log.isStepped()) {
            thread.start();
        }
    }

    /** Does what is due, if anything is; only for a log without threads. */
    public void step() {
        var _ = runs.step();
        Task task;
        synchronized (this) {
            task = tasks.poll();
        }
        if (task != null || isDue()) {
            execute(task == null ? new Task(this::take, new CompletableFuture<>()) : task);
        }
    }

    /** Uses other options from the next snapshot on. */
    public void change(SnapshotOptions changed) {
        options = changed;
    }

    /** Takes a snapshot that includes at least everything applied so far. */
    public CompletableFuture<SnapshotInfo> snapshotNow() {
        return between(this::take);
    }

    /** Runs work on the thread that takes snapshots and trims the log, so that neither happens meanwhile. */
    @SuppressWarnings("unchecked") // The task completes with what its own work returned.
    public <T> CompletableFuture<T> between(Callable<T> work) {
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
    public long taken() {
        return taken.get();
    }

    /** The number of snapshots that failed since the start. */
    public long failures() {
        return failed.get();
    }

    /** The number of checks whether an automatic snapshot is due. */
    long polls() {
        return polls.get();
    }

    public @Nullable Throwable lastFailure() {
        return lastFailure;
    }

    /** Whether several snapshots in a row have failed. Until one succeeds, the log is not trimmed and grows. */
    public boolean isFailing() {
        return failuresInARow > 1;
    }

    /** The last snapshot's duration; 0 before the first one. */
    public long lastDurationNanos() {
        return lastDurationNanos;
    }

    public boolean isRunning() {
        return running;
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
     * Sets whether the log contains everything up to these sequences. Otherwise it is taken to contain what the state
     * does; but in a cluster the state can be ahead of the commit index, and no snapshot may show that.
     */
    public void setCommitCheck(Predicate<ShardSequenceVector> contained) {
        logBarrier.setCommitCheck(contained);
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

    /** The next task or automatic snapshot; none when the thread must stop. */
    private synchronized @Nullable Task awaitTask() {
        while (!stopped) {
            Task next = tasks.poll();
            if (next != null) {
                return next;
            }
            boolean due = isDue();
            polls.incrementAndGet();
            if (due) {
                return new Task(this::take, new CompletableFuture<>());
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

    /** Without threads, only the given clock decides what happens. */
    private long nanos() {
        return log.isStepped() ? TimeUnit.MILLISECONDS.toNanos(clock.millis()) : System.nanoTime();
    }

    private boolean isDue() {
        long grown = log.storedBytes() - logBytesBefore;
        long retryNanos = RETRY_NANOS * Math.min(failuresInARow, RETRY_PAUSES_MAX);
        long free = freeBytes();
        List<SnapshotInfo> listed = manifest.manifest().snapshots();
        runs.observeDisk(free, listed.isEmpty() ? 0 : listed.getFirst().bytes());
        return grown >= options.logBytes()
                || freesDiskSpace(grown, free)
                || (retryNanos == 0
                        && HistoryReclaimPolicy.isDue(
                                runs, listed, trimmableLogBytes(listed), nanos() - lastNanos, clock.millis()))
                || (retryNanos > 0 && nanos() - lastNanos >= retryNanos)
                || (options.intervalMillis() > 0
                        && log.appended() != appendedBefore
                        && TimeUnit.NANOSECONDS.toMillis(nanos() - lastNanos) >= options.intervalMillis());
    }

    /**
     * Whether a snapshot is worth it to free disk space used by the log. On a small disk, the log could use the space
     * that a snapshot needs before it reaches the normal size. On a full disk, snapshots free space after data was
     * deleted. This takes two of them, because the log after the previous snapshot is kept.
     */
    private boolean freesDiskSpace(long grown, long free) {
        if (log.capacity() != LogCapacity.ENOUGH) {
            boolean changed = lastFailure == null || log.appended() != appendedBefore;
            return changed && nanos() - lastNanos >= FULL_PAUSE_NANOS;
        }
        return grown >= SMALL_LOG_BYTES && grown > free / 2 && lastBytes < free;
    }

    /** The size of the log that the listed snapshots keep; 0 if that is one segment. */
    private long trimmableLogBytes(List<SnapshotInfo> listed) {
        List<Long> segments = log.segmentsFrom(logStart(listed));
        return segments.size() < 2 ? 0 : log.bytesAfter(new WalPosition(segments.getFirst(), 0));
    }

    /** If there is only one snapshot, the alternative is an empty state and the whole log. */
    private static ShardSequenceVector logStart(List<SnapshotInfo> listed) {
        return listed.size() < 2 ? ShardSequenceVector.ZERO : listed.getLast().sequences();
    }

    private long freeBytes() {
        try {
            return files.freeBytes(directory);
        } catch (IOException e) {
            LOG.debug("the free space of {} is not known", directory, e);
            return Long.MAX_VALUE;
        }
    }

    private SnapshotInfo take() throws IOException {
        running = true;
        long startNanos = System.nanoTime();
        long bytesNow = log.storedBytes();
        long appendedNow = log.appended();
        try {
            SnapshotInfo info = write();
            taken.incrementAndGet();
            lastDurationNanos = System.nanoTime() - startNanos;
            lastBytes = info.bytes();
            lastFailure = null;
            failuresInARow = 0;
            LOG.info("snapshot {} taken, {} bytes", info.number(), info.bytes());
            return info;
        } catch (IOException | RuntimeException | Error e) {
            // This includes errors, for example if there is no native memory: no caller waits for an automatic
            // snapshot, so this is the only report.
            if (!isStopped()) {
                report(e);
            }
            throw e;
        } finally {
            // Also after a failure, so that the next attempt does not follow at once.
            logBytesBefore = bytesNow;
            appendedBefore = appendedNow;
            lastNanos = nanos();
            running = false;
        }
    }

    /** Logs the first failure with its cause, and a warning if further ones follow. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the snapshotter's thread updates it.
    private void report(Throwable failure) {
        failed.incrementAndGet();
        lastFailure = failure;
        failuresInARow++;
        if (failuresInARow == 2) {
            LOG.warn("snapshots keep failing; until one succeeds the log grows: {}", failure.getMessage());
        } else if (failuresInARow > 2) {
            LOG.debug("the snapshot was cancelled, like {} before it", failuresInARow - 1, failure);
        } else if (FileErrors.isFull(failure)) {
            LOG.warn("the snapshot was cancelled because the disk is full: {}", failure.getMessage());
        } else {
            LOG.error("the snapshot was cancelled; the server continues", failure);
        }
    }

    private SnapshotInfo write() throws IOException {
        long number = nextNumber++;
        long takenMillis = clock.millis();
        Path aside = directory.resolve(number + SnapshotFormat.WRITING_SUFFIX);
        if (runs.reclaimableBytes() > 0) {
            // The present segment can contain removed events too, and only a finished one can be trimmed.
            log.requestSegment();
        }
        long ticket = runs.beginSnapshot();
        SnapshotInfo info;
        try {
            info = writeTemporary(aside, number, takenMillis, ticket);
            files.rename(aside, info.path(directory));
            files.syncDirectory(directory);
        } catch (IOException | RuntimeException | Error e) {
            deleteQuietly(aside);
            throw e;
        }
        StorageManifest listed = list(info);
        runs.snapshotListed(ticket);
        retire(listed);
        return info;
    }

    private StorageManifest list(SnapshotInfo info) throws IOException {
        long segment = log.storedSynced().segment();
        try {
            return manifest.change(m -> m.withSnapshot(info).withSegmentAtLeast(segment));
        } catch (IOException e) {
            // If the new manifest is in place, it is unknown which one is on the disk, so all snapshots are kept.
            if (!ManifestFile.read(files, directory).snapshots().contains(info)) {
                deleteQuietly(info.path(directory));
            }
            throw e;
        }
    }

    private SnapshotInfo writeTemporary(Path aside, long number, long takenMillis, long ticket) throws IOException {
        if (files.exists(aside)) {
            files.delete(aside);
        }
        try (FileHandle file = files.create(aside);
                SnapshotWriter writer = new SnapshotWriter(file, random.nextInt(), throttle())) {
            var history = manifest.manifest().history().id();
            writer.begin(number, history, takenMillis);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                writeShard(writer, shard);
            }
            logBarrier.await(writer.sequences());
            runs.awaitDurable(ticket, this::isStopped, writer::writeRun);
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

    private SnapshotThrottle throttle() {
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
    private void retire(StorageManifest now) throws IOException {
        SnapshotFiles.retire(files, directory, now);
        int trimmed = log.trim(logStart(now.snapshots()));
        LOG.debug("{} log segments deleted", trimmed);
    }

    private void deleteQuietly(Path aside) {
        try {
            if (files.exists(aside)) {
                files.delete(aside);
            }
        } catch (IOException e) {
            LOG.warn("{} could not be deleted", aside, e);
        }
    }
}
