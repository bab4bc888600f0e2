package io.synap.replication.tiering;

import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import io.synap.protocol.tiering.RunStore;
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
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores runs as files in a data directory. Thread-safe. Only the methods that declare an {@link IOException} or say so block. Threads, memory and
 * the folder exist from the first use on.
 *
 * <p>A run is read from memory until its file is durable. Until then the log has its events, or each snapshot that names it.
 * {@link RunTable} decides when a file is deleted.
 */
public final class FileRunStore implements RunStore, AutoCloseable {
    /** Receives the content of a run, which is valid during the call. */
    @FunctionalInterface
    public interface ContentSink {
        void run(RunId run, long address, int length) throws IOException;
    }

    /** Above this, replay waits. */
    public static final long UNWRITTEN_BYTES_MAX = 64L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(FileRunStore.class);
    /** While writes fail, replay continues up to this: a later operation can be the trim that frees the disk. */
    private static final long UNWRITABLE_BYTES_MAX = 4 * UNWRITTEN_BYTES_MAX;

    private static final long STALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_MILLIS = 100;
    private static final int REPORTED_MAX = 10;

    private final RunFolder folder;
    private final boolean stepped;
    private final RunBufferPool buffers = new RunBufferPool();
    private final BlockCache cache;
    private final RunTable table;
    private final RunFiles files;
    private final RunWriter writer;
    private final RunLoader loader;
    private final List<Runnable> writeListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> unavailableListeners = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> capacityWaiters = new ConcurrentLinkedQueue<>();
    private volatile RunStoreOptions options;
    private volatile long snapshotBytes;

    private FileRunStore(RunFolder folder, RunStoreOptions options, boolean stepped, Clock clock) {
        this.folder = folder;
        this.options = options;
        this.stepped = stepped;
        this.cache = new BlockCache(options.cacheBytes());
        this.table = new RunTable(buffers, cache);
        this.files = new RunFiles(folder, table, () -> unavailableListeners.forEach(Runnable::run));
        LongSupplier nanos = stepped ? () -> TimeUnit.MILLISECONDS.toNanos(clock.millis()) : System::nanoTime;
        this.writer = new RunWriter(folder, table, files, buffers, this::progressed, stepped, nanos);
        this.loader = new RunLoader(folder, table, files, cache, stepped);
    }

    /**
     * Finds the files of a locked data directory. Those that nothing retains count as released at the start.
     *
     * @param stepped whether the store has no threads; then its owner calls {@link #step}, and {@link #load} reads at once
     * @param clock paces the scan in stepped mode
     */
    public static FileRunStore open(
            FileStore files, Path directory, RunStoreOptions options, boolean stepped, Clock clock) throws IOException {
        RunFolder folder = new RunFolder(files, directory);
        folder.sweep();
        FileRunStore store = new FileRunStore(folder, options, stepped, clock);
        List<RunId> found = folder.list();
        for (RunId run : found) {
            store.table.found(run, files.size(folder.path(run)));
        }
        if (!found.isEmpty()) {
            store.writer.start();
        }
        return store;
    }

    // --- The engine ---

    @Override
    public void add(RunId run, int length, LongConsumer content) {
        if (table.addIfPresent(run)) {
            return;
        }
        RunBufferPool.Buffer buffer = buffers.take(length);
        try {
            content.accept(buffer.address());
        } catch (RuntimeException | Error e) {
            buffers.give(buffer);
            throw e;
        }
        table.add(run, length, buffer);
        writer.start();
    }

    @Override
    public void addErased(RunId run, RunId source, int length, List<RunRange> erased) {
        table.addErased(run, source, length, erased);
        writer.start();
    }

    @Override
    public void retain(RunId run, int length) {
        if (table.retain(run, length)) {
            writer.start();
            unavailableListeners.forEach(Runnable::run);
        }
    }

    @Override
    public void release(RunId run) {
        table.release(run);
    }

    @Override
    public void reserve(RunId run) {
        table.reserve(run, 1);
    }

    @Override
    public void unreserve(RunId run) {
        table.reserve(run, -1);
    }

    @Override
    public boolean read(RunId run, int position, int length, long target) {
        return length == 0 || table.read(run, position, length, target);
    }

    /**
     * {@inheritDoc} The stage is complete at once if everything is in memory. It fails with a {@link
     * io.synap.protocol.error.SynapException} if too many loads wait or too much is pinned.
     */
    @Override
    public CompletionStage<Pin> load(List<RunRange> ranges) {
        return loader.load(ranges);
    }

    // --- Backpressure and metrics ---

    public void change(RunStoreOptions changed) {
        options = changed;
        cache.resize(changed.cacheBytes());
    }

    public RunStoreStats stats() {
        return table.stats();
    }

    public long unwrittenBytes() {
        return table.unwrittenBytes();
    }

    /** For how long runs have waited while none was written; 0 if none waits. */
    public long stalledNanos() {
        return table.stalledNanos();
    }

    /** The listener runs on any writer thread, also concurrently, after a file was written or deleted, or a write has failed. */
    public void onWritten(Runnable listener) {
        writeListeners.add(listener);
    }

    /** The free disk space for history, as measured within about a second; negative if it has used the reserve. */
    public long spareDiskBytes() {
        return writer.freeBytes() - options.diskReserveBytes() - 2 * snapshotBytes - unwrittenBytes();
    }

    /** Whether history may grow. */
    public boolean hasDiskSpace() {
        return spareDiskBytes() > 0 && !table.isFailing();
    }

    /** Whether a follower or replica may apply the next operation. */
    public boolean hasReplayCapacity() {
        return unwrittenBytes() < (table.isFailing() ? UNWRITABLE_BYTES_MAX : UNWRITTEN_BYTES_MAX);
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

    /** As {@link #awaitReplayCapacity}, but it never waits for a full disk: only a running server can delete data. */
    public void awaitRecoveryCapacity() throws IOException {
        while (unwrittenBytes() >= UNWRITTEN_BYTES_MAX && !table.isFailing()) {
            var _ = awaitProgress();
        }
    }

    private void progressed() {
        writeListeners.forEach(Runnable::run);
        wakeCapacityWaiters();
    }

    private void wakeCapacityWaiters() {
        Runnable waiter;
        while (hasReplayCapacity() && (waiter = capacityWaiters.poll()) != null) {
            waiter.run();
        }
    }

    /** Waits briefly for the writer; returns whether it has finished a run. */
    private boolean awaitProgress() throws IOException {
        long signals = table.signals();
        long finished = table.finishedWrites();
        if (table.isClosed()) {
            throw new IOException("the server is closing");
        }
        try {
            if (stepped) {
                var _ = writer.step();
            } else if (unwrittenBytes() > 0) {
                table.awaitSignal(signals, POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for " + folder.path());
        }
        return table.finishedWrites() != finished;
    }

    // --- Transfers and repair ---

    public Path path(RunId run) {
        return folder.path(run);
    }

    /** The size of a run's file; 0 without one. */
    public long fileBytes(RunId run) {
        return table.fileBytes(run);
    }

    /** Whether the run has a durable file that is not known to be damaged. */
    public boolean isStored(RunId run) {
        return table.test(run, StoredRun::isStored);
    }

    /** Whether the run has no file, and is not waiting to get one. */
    public boolean isMissing(RunId run) {
        return !table.test(run, each -> each.fileBytes > 0 || each.unwritten);
    }

    /** Reads the file of a referenced run, so that {@link #isStored} is current. It blocks. */
    public void verify(RunId run) {
        files.scan(run);
    }

    /** The runs that the newest snapshot, the log after it or the state can refer to. */
    public List<RunId> sinceNewestSnapshot() {
        return table.sinceNewestSnapshot();
    }

    /** The referenced runs whose file is known to be missing or damaged. */
    public List<RunId> unavailable() {
        return table.unavailable();
    }

    /** The listener runs when {@link #unavailable} may have grown: on any thread, also under a shard's lock. */
    public void onUnavailable(Runnable listener) {
        unavailableListeners.add(listener);
    }

    /** Sets how a load fetches a file that it cannot read. The action must not block. After its stage, the load reads once more. */
    public void useRepair(Function<RunId, ? extends CompletionStage<?>> repair) {
        loader.useRepair(repair);
    }

    /** Prevents the deletion of these files, also if they arrive later. */
    public Pin hold(Collection<RunId> runs) {
        List<RunId> held = List.copyOf(runs);
        held.forEach(run -> table.hold(run, 1));
        return once(() -> held.forEach(run -> table.hold(run, -1)));
    }

    /** Prevents all deletions. */
    public Pin holdAll() {
        table.holdAll(1);
        return once(() -> table.holdAll(-1));
    }

    private static Pin once(Runnable end) {
        AtomicBoolean ended = new AtomicBoolean();
        return () -> {
            if (ended.compareAndSet(false, true)) {
                end.run();
            }
        };
    }

    /**
     * Opens a file for sending. It waits until the run is written.
     *
     * @throws IOException with the file's name, if it is missing or damaged
     */
    public OutgoingRun send(RunId run) throws IOException {
        Pin hold = hold(List.of(run));
        try {
            for (StoredRun unwritten : table.retry(each -> each.id.equals(run))) {
                awaitWritten(unwritten, () -> false);
            }
            long bytes = files.verify(run);
            return new OutgoingRun(folder.files().openForReading(path(run)), bytes, hold);
        } catch (IOException | RuntimeException e) {
            hold.close();
            throw e;
        }
    }

    /** Begins to receive a file. It replaces a present one, and makes writing the run unnecessary. */
    public IncomingRun receive(RunId run) throws IOException {
        Path temporary = folder.temporary(run);
        return new IncomingRun(folder.files(), temporary, () -> {
            files.install(run, temporary);
            writer.start();
            progressed();
        });
    }

    // --- Snapshots ---

    /** Returns the ticket of a snapshot that has not opened an image yet. */
    public long beginSnapshot() {
        return table.beginSnapshot();
    }

    /**
     * Waits until the runs that a written snapshot can name are durable. If their disk fails or does not respond, the snapshot gets their
     * content instead.
     *
     * @throws IOException if that affects a reseal whose source cannot be read either, or if the caller has stopped
     */
    public void awaitDurable(long ticket, BooleanSupplier stopped, ContentSink snapshot) throws IOException {
        table.imagesWritten();
        boolean waits = true;
        for (StoredRun run : table.retry(each -> each.isNeededFrom(ticket))) {
            try {
                if (waits) {
                    awaitWritten(run, stopped);
                    continue;
                }
            } catch (IOException unwritten) {
                if (stopped.getAsBoolean()) {
                    throw unwritten;
                }
                LOG.warn("the snapshot includes the sealed events that have no file: {}", unwritten.getMessage());
                waits = false;
            }
            if (!copyContent(run.id, stopped, snapshot)) {
                awaitWritten(run, stopped);
            }
        }
        folder.writeRequired(table.required());
    }

    /** Returns false if the run is written already, or its content cannot be read. */
    private boolean copyContent(RunId id, BooleanSupplier stopped, ContentSink sink) throws IOException {
        StoredRun run = table.pin(id);
        try {
            RunBufferPool.Buffer content = run.content;
            if (content != null) {
                sink.run(id, content.address(), run.length);
                return true;
            }
            return run.source != null && new ResealReader(table, loader, stopped).copy(run, sink);
        } finally {
            table.unpin(run);
        }
    }

    private void awaitWritten(StoredRun run, BooleanSupplier stopped) throws IOException {
        while (!table.isFinished(run)) {
            if (stopped.getAsBoolean()) {
                throw new IOException("the server is closing");
            }
            if (!awaitProgress() && !stepped && stalledNanos() > STALL_NANOS_MAX) {
                throw new IOException("the disk of " + folder.path() + " does not respond");
            }
        }
    }

    public void snapshotListed(long ticket) {
        table.snapshotListed(ticket);
    }

    /** The bytes of the files whose deletion waits only for snapshots. */
    public long reclaimableBytes() {
        return table.reclaimableBytes();
    }

    /** Reports the free space of the data directory, and the size of the newest snapshot. */
    public void observeDisk(long freeBytes, long newestSnapshotBytes) {
        snapshotBytes = newestSnapshotBytes;
        writer.observeFreeBytes(freeBytes);
    }

    // --- Life cycle ---

    /** Ends the recovery, and logs the files that the state lacks. */
    public void recovered() {
        storeRequired();
        List<RunId> missing = unavailable();
        if (!missing.isEmpty()) {
            LOG.error(
                    "{} history files are missing in {}, and reads of their events fail. Unless another server has"
                            + " them, copy them from a backup: {}",
                    missing.size(),
                    folder.path(),
                    missing.subList(0, Math.min(missing.size(), REPORTED_MAX)));
        }
    }

    /** Updates the {@link RequiredRunsFile}, while no snapshot is taken. It is not on the history's disk. */
    public void storeRequired() {
        try {
            folder.writeRequired(table.required());
        } catch (IOException e) {
            LOG.warn(
                    "{} is outdated, so doctor may not find a missing file: {}", RequiredRunsFile.NAME, e.getMessage());
        }
    }

    /** Does once what the writer's thread repeats, and returns whether there was work; only in stepped mode. */
    public boolean step() {
        return writer.step();
    }

    /** Does not write the remaining runs, because the next start does. It waits only briefly for a disk that hangs. */
    @Override
    public void close() {
        table.close();
        loader.close();
        cache.resize(0);
        buffers.close();
        writer.awaitStop();
    }
}
