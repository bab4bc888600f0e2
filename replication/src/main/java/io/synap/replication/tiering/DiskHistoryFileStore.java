package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores history files, which hold the sealed events of stream rooms, in a data directory. Thread-safe. Only the
 * methods that declare an {@link IOException} or say so block. Threads, buffers and the folder are created lazily.
 *
 * <p>A history file goes through these states:
 *
 * <ul>
 *   <li>Unwritten: the engine has added it, and {@link HistoryFileFlusher} writes it in the background. Reads are
 *       served from memory. Until the file is durable, its events are in the log, or embedded in each snapshot that
 *       refers to it.
 *   <li>Stored: reads go through the {@link BlockCache}. After a miss, the caller uses {@link #loadAndPin} and reads again.
 *   <li>Released: no room refers to it. {@link HistoryFileTable} decides when it can be deleted.
 * </ul>
 *
 * <p>Files are immutable. To erase events, a <em>reseal</em> copies a source file to a new id, with zeros in the erased
 * ranges. A merge is a reseal that copies the ranges of several files, one after another.
 *
 * <p>Failed writes are retried. Too many unwritten bytes or released files apply backpressure to replay. A missing or
 * damaged file fails only the reads that need it, and is listed by {@link #missingOrDamagedFiles} for repair.
 */
public final class DiskHistoryFileStore implements HistoryFileStore, AutoCloseable {
    /** Receives the content of a history file. The address is valid only during the call. */
    @FunctionalInterface
    public interface ContentSink {
        void accept(HistoryFileId fileId, long address, int length) throws IOException;
    }

    /** Replay is paused while the unwritten files exceed this size. */
    public static final long UNWRITTEN_BYTES_MAX = 64L << 20;

    public static final String DELETION_PAUSE_MESSAGE =
            "replay pauses at the limit of history files, until snapshots have freed the unused ones";

    private static final Logger LOG = LoggerFactory.getLogger(DiskHistoryFileStore.class);
    /**
     * The higher limit that applies while writes fail. Replay must continue then, because a later operation may trim a
     * stream and so free disk space.
     */
    private static final long FAILING_DISK_UNWRITTEN_BYTES_MAX = 4 * UNWRITTEN_BYTES_MAX;

    /** The disk space that is assumed for the next reseal: the usual maximum size of a file. */
    private static final long RESEAL_BYTES = 4L << 20;

    /** By default, ext4 has an inode for each 16 KiB. Half of them are left to the log, snapshots and other files. */
    private static final long DISK_BYTES_PER_FILE = 32 << 10;

    /** Each file takes about 400 bytes of heap, so this many get less than half of it. */
    private static final long HEAP_FILES_MAX = Runtime.getRuntime().maxMemory() / 900;

    /** Released files may take this fraction of {@link #filesMax}. More are added until two snapshots have ended. */
    private static final int RELEASED_FILES_DIVISOR = 8;

    /** The released files that backups and transfers hold may add this fraction to {@link #filesMax}. */
    private static final int HELD_FILES_DIVISOR = 2;

    private static final long STALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_MILLIS = 100;
    private static final int LOGGED_FILES_MAX = 10;

    private final HistoryFolder folder;
    private final boolean stepped;
    private final HistoryFileBufferPool buffers = new HistoryFileBufferPool();
    private final BlockCache cache;
    private final HistoryFileTable table;
    private final HistoryFileOperations files;
    private final HistoryFileFlusher flusher;
    private final HistoryFileLoader loader;
    private final List<Runnable> writeListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> unavailableListeners = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> capacityWaiters = new ConcurrentLinkedQueue<>();
    private final AtomicLong successfulSnapshots = new AtomicLong();
    private volatile HistoryFileStoreOptions options;

    /** The size of the newest snapshot. */
    private volatile long snapshotBytes;

    private volatile boolean quorumLacksSpace;
    private volatile boolean hasRefusedAppend;
    private volatile boolean pausesOnlyBetweenEntries;
    private volatile boolean isSnapshotRunning;
    private volatile boolean hasLastSnapshotFailed;

    private DiskHistoryFileStore(HistoryFolder folder, HistoryFileStoreOptions options, boolean stepped, Clock clock) {
        this.folder = folder;
        this.options = options;
        this.stepped = stepped;
        this.cache = new BlockCache(options.cacheBytes());
        this.table = new HistoryFileTable(buffers, cache);
        this.files = new HistoryFileOperations(folder, table, () -> unavailableListeners.forEach(Runnable::run));
        LongSupplier nanos = stepped ? () -> TimeUnit.MILLISECONDS.toNanos(clock.millis()) : System::nanoTime;
        this.flusher = new HistoryFileFlusher(folder, table, files, buffers, this::onProgress, stepped, nanos);
        this.loader = new HistoryFileLoader(folder, table, files, cache, stepped);
    }

    /**
     * Opens the store of a locked data directory. Existing files count as released until the engine retains them.
     *
     * @param stepped whether the store has no threads; its owner then calls {@link #step}, and {@link #loadAndPin} reads
     *     synchronously
     * @param clock paces the background scan in stepped mode
     */
    public static DiskHistoryFileStore open(
            FileStore files, Path directory, HistoryFileStoreOptions options, boolean stepped, Clock clock)
            throws IOException {
        HistoryFolder folder = new HistoryFolder(files, directory);
        DiskHistoryFileStore store = new DiskHistoryFileStore(folder, options, stepped, clock);
        List<HistoryFileId> existingIds = folder.sweep();
        for (HistoryFileId fileId : existingIds) {
            store.table.addExisting(fileId, files.size(folder.path(fileId)));
        }
        if (!existingIds.isEmpty()) {
            store.flusher.start();
        }
        return store;
    }

    /**
     * Opens the store of a directory that must not change. Files that replay adds stay in memory, and {@link
     * #loadAndPin} reads synchronously. The owner must neither call {@link #step} nor wait for capacity.
     */
    public static DiskHistoryFileStore openReadOnly(FileStore files, Path directory, Clock clock) throws IOException {
        HistoryFolder folder = new HistoryFolder(files, directory);
        DiskHistoryFileStore store =
                new DiskHistoryFileStore(folder, HistoryFileStoreOptions.defaults(), /* stepped= */ true, clock);
        for (HistoryFileId fileId : folder.list()) {
            store.table.addExisting(fileId, files.size(folder.path(fileId)));
        }
        return store;
    }

    // --- Called by the storage engine ---

    /**
     * Queues a file for writing, unless it exists already. {@code content} receives the native address of the buffer to
     * fill.
     */
    @Override
    public void add(HistoryFileId fileId, int length, LongConsumer content) {
        if (table.markAddedByReplayIfPresent(fileId)) {
            return;
        }
        HistoryFileBufferPool.Buffer buffer = buffers.acquire(length);
        try {
            content.accept(buffer.address());
        } catch (RuntimeException | Error e) {
            buffers.release(buffer);
            throw e;
        }
        table.enqueueContent(fileId, length, buffer);
        flusher.start();
    }

    /** Queues a reseal of the source file. */
    @Override
    public void addCopyWithErasedRanges(
            HistoryFileId fileId, HistoryFileId source, int length, List<HistoryFileRange> erased) {
        table.enqueueReseal(fileId, source, length, erased);
        flusher.start();
    }

    @Override
    public void addMerged(HistoryFileId fileId, List<HistoryFileRange> ranges) {
        table.enqueueMerge(fileId, ranges);
        flusher.start();
    }

    /** Adds a stream's reference to a file, and notifies the listeners if the file is missing or damaged. */
    @Override
    public void retain(HistoryFileId fileId, int length) {
        if (table.retain(fileId, length)) {
            flusher.start();
            unavailableListeners.forEach(Runnable::run);
        }
    }

    @Override
    public void release(HistoryFileId fileId) {
        table.release(fileId);
    }

    /** Keeps a file for an incoming shard migration, until {@link #releaseWeakly}. */
    @Override
    public void retainWeakly(HistoryFileId fileId) {
        table.adjustReservations(fileId, 1);
    }

    @Override
    public void releaseWeakly(HistoryFileId fileId) {
        table.adjustReservations(fileId, -1);
    }

    /** Copies a range from memory or the cache to the native address {@code target}. Returns false on a cache miss. */
    @Override
    public boolean readIfInMemory(HistoryFileId fileId, int position, int length, long target) {
        return length == 0 || table.tryReadFromMemory(fileId, position, length, target);
    }

    /**
     * {@inheritDoc} The stage is complete at once if everything is in memory. It fails with a {@link
     * io.synap.protocol.error.SynapException} if too many loads wait or too much is pinned.
     */
    @Override
    public CompletionStage<Pin> loadAndPin(List<HistoryFileRange> ranges) {
        return loader.load(ranges);
    }

    // --- Backpressure and metrics ---

    public void setOptions(HistoryFileStoreOptions newOptions) {
        options = newOptions;
        cache.resize(newOptions.cacheBytes());
    }

    public HistoryFileStoreStats stats() {
        return table.stats();
    }

    public long unwrittenBytes() {
        return table.unwrittenBytes();
    }

    /** The time for which unwritten files have waited without any write progress; 0 if there are none. */
    public long stalledNanos() {
        return table.stalledNanos();
    }

    /**
     * Adds a listener that runs after a file was written or deleted, or a write has failed. It runs on any writer
     * thread, possibly concurrently.
     */
    public void addWriteProgressListener(Runnable listener) {
        writeListeners.add(listener);
    }

    /**
     * The disk space that history files may still use: the free space minus the configured reserve, two snapshots and
     * the pending writes. It can be negative, and is up to a second old.
     */
    public long spareDiskBytes() {
        return flusher.freeBytes() - options.diskReserveBytes() - 2 * snapshotBytes - unwrittenBytes();
    }

    /** Whether more history files may be created: the disk has spare space, and the last write has not failed. */
    public boolean hasDiskSpace() {
        return spareDiskBytes() > 0 && !table.isFailing();
    }

    /**
     * The number of files at which no small file is added. Each takes heap and an inode. Java cannot count inodes, so
     * they are estimated from the size of the disk.
     */
    public long filesMax() {
        long totalBytes = flusher.totalBytes();
        return totalBytes == 0 ? HEAP_FILES_MAX : Math.min(HEAP_FILES_MAX, totalBytes / DISK_BYTES_PER_FILE);
    }

    /**
     * Whether small files may be added. The files that wait to be written or deleted count too. Those that only a backup
     * or transfer keeps have an allowance of their own, because no snapshot frees them.
     */
    public boolean hasSpareInodes() {
        return spareInodes() > 0;
    }

    /** Negative if the limit is exceeded. */
    private long spareInodes() {
        long filesMax = filesMax();
        return filesMax - table.size() + Math.min(table.heldCount(), filesMax / HELD_FILES_DIVISOR);
    }

    /** Whether so many files wait for their deletion, as the sources of merges do, that snapshots must free them. */
    public boolean hasManyReleasedFiles() {
        return table.releasedCount() > filesMax() / RELEASED_FILES_DIVISOR;
    }

    /** Whether the limit of files is reached, and the next two snapshots free many of them. */
    public boolean awaitsDeletions() {
        return hasManyReleasedFiles() && !hasSpareInodes();
    }

    /**
     * Whether the limit of files is reached, and the next two snapshots allow further seals or merges. Unlike {@link
     * #awaitsDeletions}, a few released files are enough.
     */
    public boolean needsDeletions() {
        long spare = spareInodes();
        return spare <= 0 && (spare + table.releasedCount() > 0 || hasManyReleasedFiles());
    }

    /** Whether a snapshot is running, and the previous one has not failed. */
    public boolean isSnapshotAdvancing() {
        return isSnapshotRunning && !hasLastSnapshotFailed;
    }

    /** A number that grows with each successful snapshot, and with each deletion of a file. */
    public long reclaimProgress() {
        return successfulSnapshots.get() + deletions();
    }

    /** The number of files that were deleted since the start. */
    public long deletions() {
        return table.deletions();
    }

    /** Reports whether other members' full disks have stopped history from growing. This store then cleans up too. */
    public void setQuorumLacksSpace(boolean lacksSpace) {
        quorumLacksSpace = lacksSpace;
    }

    /** Records that an append was refused for lack of disk space. */
    public void recordRefusedAppend() {
        hasRefusedAppend = true;
    }

    public boolean hasRefusedAppend() {
        return hasRefusedAppend;
    }

    /** Whether the reserve matters to clients: there are files, or there would be some if the disk had space. */
    public boolean isInUse() {
        return hasRefusedAppend || stats().files() > 0;
    }

    /** Whether history cannot grow, because of this disk or those of other members. */
    public boolean isFull() {
        return quorumLacksSpace || !hasDiskSpace();
    }

    /** Whether history is full, or the spare space is smaller than the reserve. Clean-up is then not delayed. */
    public boolean isDiskLow() {
        return isFull() || spareDiskBytes() < options.diskReserveBytes();
    }

    /**
     * Whether history is full, and another reseal may use the reserve. Its copy takes space at once, but its source is
     * deleted only after two snapshots. Reseals therefore pause while the files that await deletion are larger than the
     * remaining space, which leaves about half of the free space to the log. The free space of other members is not
     * known, and is assumed to be their reserve.
     */
    public boolean canResealInReserve() {
        if (!isFull() || table.isFailing() || unwrittenBytes() > RESEAL_BYTES) {
            return false;
        }
        long pendingBytes = table.releasedBytes() + unwrittenBytes();
        return pendingBytes + RESEAL_BYTES < flusher.freeBytes() - snapshotBytes
                && (!quorumLacksSpace || pendingBytes <= options.diskReserveBytes() / 2);
    }

    /** Whether a follower or replica may apply the next operation. */
    public boolean hasReplayCapacity() {
        return unwrittenBytes() < (table.isFailing() ? FAILING_DISK_UNWRITTEN_BYTES_MAX : UNWRITTEN_BYTES_MAX)
                && !pausesRecordsForDeletions();
    }

    /** Whether {@link #hasReplayCapacity} is false until snapshots have freed files. */
    public boolean pausesRecordsForDeletions() {
        return !pausesOnlyBetweenEntries && pausesReplayForDeletions();
    }

    /** After a failed snapshot, the next one can be minutes away. Replay then exceeds the limit of files instead. */
    private boolean pausesReplayForDeletions() {
        return awaitsDeletions() && !hasLastSnapshotFailed;
    }

    /**
     * Leaves the wait for deletions to {@link #awaitDeletions}. A cluster member needs this: its snapshots cannot end
     * within a Raft entry, or while it catches up from another member's write-ahead log.
     */
    public void pauseForDeletionsOnlyBetweenEntries() {
        pausesOnlyBetweenEntries = true;
    }

    /** Waits while replay must pause for deletions, unless the caller has stopped. */
    public void awaitDeletions(BooleanSupplier stopped) throws IOException {
        if (pausesReplayForDeletions() && !stopped.getAsBoolean()) {
            LOG.info(DELETION_PAUSE_MESSAGE);
        }
        while (pausesReplayForDeletions() && !stopped.getAsBoolean()) {
            if (!awaitProgress() && stepped) {
                return;
            }
        }
    }

    /** Runs the action once, on any thread, when {@link #hasReplayCapacity} is true. */
    public void whenReplayCapacity(Runnable action) {
        capacityWaiters.add(action);
        wakeCapacityWaiters();
    }

    /** Waits until {@link #hasReplayCapacity} is true, or the caller has stopped. */
    public void awaitReplayCapacity(BooleanSupplier stopped) throws IOException {
        while (!hasReplayCapacity() && !stopped.getAsBoolean()) {
            if (!awaitProgress() && stepped) {
                return;
            }
        }
    }

    /**
     * Like {@link #awaitReplayCapacity}, but does not wait while writes fail: only a running server can delete data
     * from a full disk.
     */
    public void awaitRecoveryCapacity() throws IOException {
        while (unwrittenBytes() >= UNWRITTEN_BYTES_MAX && !table.isFailing()) {
            var _ = awaitProgress();
        }
    }

    private void onProgress() {
        writeListeners.forEach(Runnable::run);
        wakeCapacityWaiters();
    }

    private void wakeCapacityWaiters() {
        Runnable waiter;
        while (hasReplayCapacity() && (waiter = capacityWaiters.poll()) != null) {
            waiter.run();
        }
    }

    /** Waits briefly for the writer threads. Returns whether they have finished a file. */
    private boolean awaitProgress() throws IOException {
        long signals = table.signals();
        long finished = table.finishedWrites();
        if (table.isClosed()) {
            throw new IOException("the server is closing");
        }
        try {
            if (stepped) {
                var _ = flusher.step();
            } else if (unwrittenBytes() > 0 || awaitsDeletions()) {
                table.awaitSignal(signals, POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for " + folder.path());
        }
        return table.finishedWrites() != finished;
    }

    // --- Transfers and repair ---

    public Path path(HistoryFileId fileId) {
        return folder.path(fileId);
    }

    /** The size of a history file on disk; 0 if it is not on disk. */
    public long fileBytes(HistoryFileId fileId) {
        return table.fileBytes(fileId);
    }

    /** The uncompressed size of a history file; 0 if it is not known. */
    public int contentLength(HistoryFileId fileId) {
        return table.contentLength(fileId);
    }

    /** Whether the file is durable and not known to be damaged. */
    public boolean isStored(HistoryFileId fileId) {
        return table.stateMatches(fileId, HistoryFileState::isStored);
    }

    /** Whether the file is stored or waits to be written, and neither it nor a source is known to be damaged. */
    public boolean isReadable(HistoryFileId fileId) {
        return table.stateMatches(fileId, state -> !state.isUnreadable());
    }

    /** Whether several shards refer to the file. */
    public boolean isShared(HistoryFileId fileId) {
        return table.stateMatches(fileId, state -> state.references > 1);
    }

    /** Whether the file is neither on disk nor waiting to be written. */
    public boolean isMissing(HistoryFileId fileId) {
        return !table.stateMatches(fileId, state -> state.fileBytes > 0 || state.unwritten);
    }

    /** Verifies a referenced file, so that {@link #isStored} is up to date. It blocks. */
    public void verify(HistoryFileId fileId) {
        files.verifyIfReferenced(fileId);
    }

    /** The files that the newest snapshot, the log after it or the state can refer to. */
    public List<HistoryFileId> filesNeededSinceNewestSnapshot() {
        return table.neededSinceNewestSnapshot();
    }

    /** The files that no room refers to, and that are still on disk or wait to be written. */
    public List<HistoryFileId> releasedFiles() {
        return table.select(state -> state.isReleased() && (state.hasFile || state.unwritten));
    }

    /** The referenced files that are known to be missing or damaged. */
    public List<HistoryFileId> missingOrDamagedFiles() {
        return table.unreadableFiles();
    }

    /**
     * Adds a listener that runs when {@link #missingOrDamagedFiles} may have grown. It runs on any thread, possibly under a
     * shard's lock.
     */
    public void onUnavailable(Runnable listener) {
        unavailableListeners.add(listener);
    }

    /**
     * Sets the action that fetches an unreadable file. It must not block. When its stage completes, the load retries
     * once.
     */
    public void setRepairAction(Function<HistoryFileId, ? extends CompletionStage<?>> repair) {
        loader.setRepairAction(repair);
    }

    /** Prevents the deletion of these files, even if they arrive later. */
    public Pin preventDeletion(Collection<HistoryFileId> fileIds) {
        List<HistoryFileId> held = List.copyOf(fileIds);
        held.forEach(fileId -> table.adjustHolds(fileId, 1));
        return idempotentPin(() -> held.forEach(fileId -> table.adjustHolds(fileId, -1)));
    }

    /** Prevents the deletion of the files that the store has at present. */
    public Pin preventDeletionOfPresentFiles() {
        return preventDeletion(table.select(_ -> true));
    }

    private static Pin idempotentPin(Runnable releaseAction) {
        AtomicBoolean ended = new AtomicBoolean();
        return () -> {
            if (ended.compareAndSet(false, true)) {
                releaseAction.run();
            }
        };
    }

    /**
     * Opens a file for sending, after waiting until it is written.
     *
     * @throws IOException with the file's name, if it is missing or damaged
     */
    public OutgoingHistoryFile openForSending(HistoryFileId fileId) throws IOException {
        Pin hold = preventDeletion(List.of(fileId));
        try {
            for (HistoryFileState unwritten : table.selectUnwrittenAndRetry(state -> state.id.equals(fileId))) {
                awaitWritten(unwritten, () -> false);
            }
            long bytes = files.verify(fileId);
            return new OutgoingHistoryFile(folder.files().openForReading(path(fileId)), bytes, hold);
        } catch (IOException | RuntimeException e) {
            hold.close();
            throw e;
        }
    }

    /** Starts receiving a file. When committed, it replaces an existing file and any pending write. */
    public IncomingHistoryFile beginReceiving(HistoryFileId fileId) throws IOException {
        Path temporary = folder.newTemporaryPath(fileId);
        return new IncomingHistoryFile(folder.files(), temporary, () -> {
            files.install(fileId, temporary);
            flusher.start();
            onProgress();
        });
    }

    // --- Snapshots ---

    /** Returns an increasing serial number for a snapshot. Must be called before the snapshot reads any shard. */
    public long beginSnapshot() {
        return table.beginSnapshot();
    }

    /**
     * Waits until the history files that a snapshot can refer to are durable. After the first failed or stalled write,
     * the remaining files are embedded in the snapshot instead.
     *
     * @throws IOException if a file can be neither written nor embedded, or if the caller has stopped
     */
    public void awaitDurableOrEmbed(long snapshotSerial, BooleanSupplier stopped, ContentSink snapshot)
            throws IOException {
        // The snapshot has copied all shards, so a recovery from it will not recreate these files by log replay.
        table.onSnapshotShardsWritten();
        boolean waitsForDisk = true;
        for (HistoryFileState fileState : table.selectUnwrittenAndRetry(state -> state.isNeededFrom(snapshotSerial))) {
            try {
                if (waitsForDisk) {
                    awaitWritten(fileState, stopped);
                    continue;
                }
            } catch (IOException e) {
                if (stopped.getAsBoolean()) {
                    throw e;
                }
                LOG.warn("the snapshot includes the sealed events that have no file: {}", e.getMessage());
                waitsForDisk = false;
            }
            // Embed the file. If that is impossible, the snapshot has to wait for the write after all.
            if (!tryCopyUnwrittenContent(fileState.id, stopped, snapshot)) {
                awaitWritten(fileState, stopped);
            }
        }
        folder.writeRequired(table.requiredForRecovery());
    }

    /**
     * Passes the content of an unwritten file to the sink. Returns false if the file is already written, or its content
     * cannot be read.
     */
    private boolean tryCopyUnwrittenContent(HistoryFileId id, BooleanSupplier stopped, ContentSink sink)
            throws IOException {
        HistoryFileState state = table.pin(id);
        try {
            HistoryFileBufferPool.Buffer content = state.content;
            if (content != null) {
                sink.accept(id, content.address(), state.length);
                return true;
            }
            return state.copy != null && new ResealReader(table, loader, stopped).copy(state, sink);
        } finally {
            table.unpin(state);
        }
    }

    private void awaitWritten(HistoryFileState state, BooleanSupplier stopped) throws IOException {
        while (!table.checkWriteFinished(state)) {
            if (stopped.getAsBoolean()) {
                throw new IOException("the server is closing");
            }
            if (!awaitProgress() && !stepped && stalledNanos() > STALL_NANOS_MAX) {
                throw new IOException("the disk of " + folder.path() + " does not respond");
            }
        }
    }

    /** Records that the snapshot with this serial number was added to the manifest, or has replaced its newest one. */
    public void onSnapshotAddedToManifest(long snapshotSerial, boolean replacesNewest) {
        table.onSnapshotAddedToManifest(snapshotSerial, replacesNewest);
    }

    /** Records that a running server attempts a snapshot. */
    public void onSnapshotAttemptStarted() {
        isSnapshotRunning = true;
    }

    public void onSnapshotAttemptEnded(boolean hasFailed) {
        if (!hasFailed) {
            successfulSnapshots.incrementAndGet();
        }
        hasLastSnapshotFailed = hasFailed;
        isSnapshotRunning = false;
        wakeCapacityWaiters();
    }

    /** The bytes of the files whose deletion waits only for snapshots. */
    public long reclaimableBytes() {
        return table.reclaimableBytes();
    }

    /** Reports the free space of the data directory, and the size of the newest snapshot. */
    public void observeDisk(long freeBytes, long newestSnapshotBytes) {
        snapshotBytes = newestSnapshotBytes;
        flusher.observeFreeBytes(freeBytes);
    }

    // --- Life cycle ---

    /** Ends the recovery, and logs the referenced files that are missing. */
    public void onRecovered() {
        writeRequiredList();
        List<HistoryFileId> missing = missingOrDamagedFiles();
        if (!missing.isEmpty()) {
            LOG.error(
                    "{} history files are missing in {}, and reads of their events fail. Unless another server has"
                            + " them, copy them from a backup: {}",
                    missing.size(),
                    folder.path(),
                    missing.subList(0, Math.min(missing.size(), LOGGED_FILES_MAX)));
        }
    }

    /**
     * Stores the list of files that recovery needs ({@link RequiredHistoryFileList}). It lies outside the history
     * folder, so that a lost folder is detected. Must not run during a snapshot.
     */
    public void writeRequiredList() {
        try {
            folder.writeRequired(table.requiredForRecovery());
        } catch (IOException e) {
            LOG.warn(
                    "{} is outdated, so doctor may not find a missing file: {}",
                    RequiredHistoryFileList.NAME,
                    e.getMessage());
        }
    }

    /** Runs one iteration of the writer loop, and returns whether there was work. Only for stepped mode. */
    public boolean step() {
        return flusher.step();
    }

    /**
     * Closes the store without writing the remaining files, which the next start writes. It waits only briefly for a
     * disk that hangs.
     */
    @Override
    public void close() {
        table.close();
        loader.close();
        cache.resize(0);
        buffers.close();
        flusher.awaitStop();
    }
}
