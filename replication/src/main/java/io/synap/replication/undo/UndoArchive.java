package io.synap.replication.undo;

import io.synap.protocol.thread.Threads;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.files.FileStore;
import io.synap.replication.snapshot.ManifestStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files that a server no longer needs, so that a restore can reach back to any moment of a window.
 * Thread-safe; all methods but {@link #status} and {@link #setOptions} may wait for the disk.
 *
 * <p>The server does its file I/O through {@link #files}, which moves retired files here. Once a second, a dedicated
 * thread records changes of the wall clock, and deletes the files that {@link UndoRetention} does not keep.
 *
 * <p>The archive never fails the server. If it cannot take a file, the file is deleted and the window gets shorter.
 */
public final class UndoArchive implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(UndoArchive.class);
    private static final long POLL_MILLIS = 1000;

    /** The headers are read again after this many polls, in case a file was damaged or removed. */
    private static final int POLLS_PER_SCAN = 60;

    /** An archive whose maintenance keeps failing would exceed its limits, so it is deleted after this many attempts. */
    private static final int FAILURES_MAX = 60;

    // Immutable.
    private final FileStore disk;
    private final Path directory;
    private final FileStore archivingFiles;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final AtomicBoolean hasUnsyncedHistory = new AtomicBoolean();

    private volatile UndoOptions options;
    private volatile OptionalLong earliestWallMillis = OptionalLong.empty();
    private volatile long bytes;
    private volatile @Nullable Thread thread;

    // Guarded by this.
    private final ArchivedFiles archived;
    private @Nullable ManifestStore manifest;

    /** Bases with a lower number may lack their history files, and are never kept again. */
    private long oldestBaseNumber;

    private long earliestStateMillis;

    /** The latest state time that is certain to have passed. */
    private long passedMillis;

    /** The state time until which the offsets are known. A later change of the offset can reach back to it. */
    private long offsetsKnownMillis;

    private ClockOffsets offsets;
    private ClockOffsets storedOffsets;
    private int pollsSinceScan;
    private int consecutiveFailures;

    /** Opens the archive of a locked data directory, before its recovery. It changes no file yet. */
    public UndoArchive(FileStore disk, Path directory, UndoOptions options) {
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.archived = new ArchivedFiles(disk, directory);
        this.offsets = ClockOffsets.read(disk, directory);
        this.storedOffsets = offsets;
        this.archivingFiles = new ArchivingFileStore(disk, directory, this);
    }

    /** The store through which the server must use the data directory. */
    public FileStore files() {
        return archivingFiles;
    }

    /**
     * Ends the recovery.
     *
     * @param latestDataMillis the latest state time in the recovered data
     */
    public synchronized void onRecovered(ManifestStore liveManifest, long latestDataMillis) {
        manifest = liveManifest;
        passedMillis = latestDataMillis;
        offsetsKnownMillis = latestDataMillis;
    }

    /** Runs {@link #maintain(long, ClusterTime)} now, and then once a second until the archive is closed. */
    public void start(LongSupplier confirmedMillis, Supplier<ClusterTime> clock) {
        maintainOrLog(confirmedMillis, clock);
        thread = Thread.ofPlatform().name("synap-undo").start(() -> run(confirmedMillis, clock));
    }

    /** Sets the limits for the next maintenance. */
    public void setOptions(UndoOptions newOptions) {
        options = newOptions;
    }

    /** Returns the state as of the last maintenance. */
    public UndoStatus status() {
        UndoOptions current = options;
        return new UndoStatus(
                current.isOff() ? OptionalLong.empty() : earliestWallMillis, bytes, current.windowMillis());
    }

    /** Maintains the archive of a server that determines the offset of the wall clock itself. */
    public void maintain(ClusterTime now) throws IOException {
        maintain(now.stateMillis(), now);
    }

    /**
     * Records the offset of the wall clock, and enforces the limits. An estimated time can be far ahead, so it is ignored.
     *
     * @param confirmedMillis the state time at which the leader or the primary has last confirmed the offset
     */
    public synchronized void maintain(long confirmedMillis, ClusterTime now) throws IOException {
        if (!now.estimated()) {
            passedMillis = now.stateMillis();
            offsets =
                    offsets.withReading(offsetsKnownMillis, passedMillis, now.shownAheadMillis(), earliestStateMillis);
            offsetsKnownMillis = Math.min(Math.max(offsetsKnownMillis, confirmedMillis), passedMillis);
        }
        if (++pollsSinceScan >= POLLS_PER_SCAN) {
            archived.invalidate();
            pollsSinceScan = 0;
        }
        prune();
        if (!offsets.equals(storedOffsets)) {
            offsets.write(disk, archived.path());
            storedOffsets = offsets;
        }
    }

    /** Durably deletes all archived data. The window then begins at the live snapshots, and grows again. */
    public synchronized void clear() throws IOException {
        var _ = deleteAll();
        prune();
    }

    @Override
    public void close() {
        closed.countDown();
        Thread running = thread;
        if (running != null) {
            Threads.join(running);
        }
    }

    // --- Called through the file store ---

    /** Takes a snapshot, a segment or a history file that the server no longer needs. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the holder of the lock updates it.
    synchronized void retire(Path file, long usedBytes) throws IOException {
        HistoryFileId historyId = HistoryFileId.parse(String.valueOf(file.getFileName()));
        // A history file is retired when neither live snapshot needs it.
        long liveNumber = oldestLiveNumber();
        try {
            if (!options.isOff() && historyId == null) {
                bytes += archived.add(file, usedBytes);
            } else if (!options.isOff() && historyId != null && oldestBaseNumber < liveNumber) {
                bytes += archived.addHistoryFile(file, historyId, liveNumber);
                hasUnsyncedHistory.set(true);
            }
        } catch (IOException e) {
            LOG.warn("{} cannot be archived, which shortens the undo window: {}", file, e.toString());
            // The next scan notices a missing snapshot or segment, but not a missing history file.
            oldestBaseNumber = historyId == null ? oldestBaseNumber : liveNumber;
        }
        if (disk.exists(file)) {
            disk.delete(file);
        }
    }

    /** Makes the moves of history files durable. It takes no lock, because new history files wait for it. */
    void syncHistory() {
        try {
            if (hasUnsyncedHistory.getAndSet(false)) {
                disk.syncDirectory(new UndoFolder(disk, directory).historyPath());
            }
        } catch (IOException e) {
            LOG.warn("history files in {} can be missing after a power cut: {}", archived.path(), e.toString());
        }
    }

    long bytes() {
        return bytes;
    }

    /**
     * Frees disk space for a write that has found none, and returns whether the write may find some now.
     *
     * @param bytesBefore the archive's size before the write, because another thread may have freed the space since
     */
    synchronized boolean reclaim(long bytesBefore) throws IOException {
        try {
            if (bytes > 0) {
                prune();
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be pruned", archived.path(), e);
        }
        if (bytes < bytesBefore) {
            return true;
        }
        // The free space can mislead: a quota may be used up, or the inodes.
        boolean hadFiles = deleteAll();
        if (hadFiles) {
            LOG.warn("the disk is full, so the undo archive in {} was deleted", archived.path());
        }
        return hadFiles;
    }

    /** The disk space that would be free without the archive. */
    long availableBytes(Path folder) throws IOException {
        long archivedBytes = bytes;
        return Math.min(disk.freeBytes(folder), Long.MAX_VALUE - archivedBytes) + archivedBytes;
    }

    // --- Maintenance ---

    private void run(LongSupplier confirmedMillis, Supplier<ClusterTime> clock) {
        try {
            while (!closed.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                maintainOrLog(confirmedMillis, clock);
            }
        } catch (InterruptedException e) {
            LOG.warn("the thread of the undo archive was interrupted; no archived file expires any more", e);
        }
    }

    private synchronized void maintainOrLog(LongSupplier confirmedMillis, Supplier<ClusterTime> clock) {
        try {
            maintain(confirmedMillis.getAsLong(), clock.get());
            consecutiveFailures = 0;
        } catch (IOException | RuntimeException e) {
            if (++consecutiveFailures == 2) {
                LOG.warn("the undo archive in {} cannot be maintained; the server continues", archived.path(), e);
            }
            if (consecutiveFailures % FAILURES_MAX == 0) {
                deleteAllOrLog();
            }
        }
    }

    private void deleteAllOrLog() {
        try {
            if (deleteAll()) {
                LOG.warn("the undo archive in {} was deleted, because it cannot be maintained", archived.path());
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be deleted", archived.path(), e);
        }
    }

    private boolean deleteAll() throws IOException {
        oldestBaseNumber = oldestLiveNumber();
        earliestWallMillis = OptionalLong.empty();
        try {
            return archived.clear();
        } finally {
            bytes = 0;
        }
    }

    private long oldestLiveNumber() {
        return manifest == null ? 0 : UndoChain.oldestLiveNumber(manifest.manifest());
    }

    private void prune() throws IOException {
        UndoOptions limits = options;
        if (limits.isOff()) {
            var _ = deleteAll();
            return;
        }
        archived.shrinkSegments();
        UndoChain chain = archived.chain(manifest == null ? null : manifest.manifest());
        UndoRetention retention = new UndoRetention(limits, chain, archived.segmentBytes(), archived.historyBytes());
        bytes = retention.bytesOf(chain.bases());
        List<UndoBase> kept = retention.keptBases(oldestBaseNumber, passedMillis, availableBytes(directory));
        if (kept.isEmpty()) {
            earliestWallMillis = OptionalLong.empty();
            throw new IOException("no snapshot with its log is intact");
        }
        oldestBaseNumber = kept.getFirst().number();
        earliestStateMillis = kept.getFirst().stateMillis();
        earliestWallMillis = OptionalLong.of(offsets.wallMillisAt(earliestStateMillis));
        archived.retain(chain, kept);
        bytes = retention.bytesOf(kept);
    }
}
