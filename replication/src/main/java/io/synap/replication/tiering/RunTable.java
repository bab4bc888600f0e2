package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of all runs: which are unwritten, stored or unreadable, and which may be deleted. Thread-safe; its lock is never held during
 * I/O. It signals when the writers have work or have made progress.
 *
 * <p>Each snapshot takes a ticket when it begins. A run that was released before that is neither in the snapshot nor in the log after it.
 * A start can use either of the two listed snapshots, so a file is deleted when it was released before the older one began. The snapshots
 * found at the start have the ticket 0, which keeps all files.
 */
final class RunTable {
    private final RunBufferPool buffers;
    private final BlockCache cache;

    private final Map<RunId, StoredRun> runs = new LinkedHashMap<>();
    private final SequencedSet<StoredRun> unwritten = new LinkedHashSet<>();
    private final Set<StoredRun> released = new LinkedHashSet<>();
    private final Set<StoredRun> unreadable = new LinkedHashSet<>();

    private long begun;
    private long newerListed;
    private long olderListed;
    private int holdsOfAll;

    private long signals;
    private long files;
    private long diskBytes;
    private long hits;
    private long misses;
    private long readErrors;
    private long writeErrors;

    // Written under the lock.
    private final AtomicLong unwrittenBytes = new AtomicLong();
    private final AtomicLong finishedWrites = new AtomicLong();
    private volatile long progressNanos;
    private volatile boolean failing;
    private volatile boolean closed;

    RunTable(RunBufferPool buffers, BlockCache cache) {
        this.buffers = buffers;
        this.cache = cache;
    }

    // --- Adding and reading ---

    /** Records that an operation adds a run, if that has an intact file or will get one already; returns whether it has. */
    synchronized boolean addIfPresent(RunId id) {
        StoredRun run = runs.get(id);
        if (run == null || !(run.unwritten || run.isStored())) {
            return false;
        }
        run.addedByReplay = true;
        return true;
    }

    synchronized void add(RunId id, int length, RunBufferPool.Buffer content) {
        if (closed || addIfPresent(id) || run(id).content != null) {
            buffers.give(content);
            return;
        }
        StoredRun run = run(id);
        run.content = content;
        enqueue(run, length);
    }

    synchronized void addErased(RunId id, RunId source, int length, List<RunRange> erased) {
        StoredRun from = run(source);
        from.readByReplay = true;
        if (!closed && !addIfPresent(id)) {
            StoredRun run = run(id);
            from.holds++;
            run.source = from;
            run.erased = List.copyOf(erased);
            enqueue(run, length);
        }
        settle(from);
    }

    private void enqueue(StoredRun run, int length) {
        run.length = length;
        run.unwritten = true;
        run.addedByReplay = true;
        run.releasedAt = begun;
        if (unwritten.isEmpty()) {
            progressNanos = System.nanoTime();
        }
        unwritten.add(run);
        unwrittenBytes.addAndGet(length);
        settle(run);
        signal();
    }

    synchronized boolean read(RunId id, int position, int length, long target) {
        for (StoredRun run = runs.get(id); run != null; run = run.source) {
            if (run.content != null) {
                Objects.checkFromIndexSize(position, length, run.length);
                RawMemory.copy(run.content.address() + position, target, length);
            } else if (!cache.read(run.id, position, length, target)) {
                continue;
            }
            hits++;
            return true;
        }
        misses++;
        return false;
    }

    /**
     * Pins a run, and its sources as far as reads depend on them.
     *
     * @param pinned receives what must be unpinned
     * @return the run whose file has the content; null if that is in memory
     */
    synchronized @Nullable StoredRun pinForReading(RunId id, List<StoredRun> pinned) {
        StoredRun run = run(id);
        while (true) {
            run.pins++;
            pinned.add(run);
            if (!run.unwritten) {
                return run;
            }
            if (run.source == null) {
                return null;
            }
            run = run.source;
        }
    }

    /** The ranges that are erased in a pinned run, but which {@link #read} can find in its sources. */
    synchronized List<RunRange> erased(StoredRun run) {
        List<RunRange> erased = new ArrayList<>();
        for (StoredRun each = run; each != null; each = each.source) {
            erased.addAll(each.erased);
        }
        return erased;
    }

    synchronized StoredRun pin(RunId id) {
        StoredRun run = run(id);
        run.pins++;
        return run;
    }

    synchronized void unpin(StoredRun run) {
        run.pins--;
        settle(run);
    }

    // --- References ---

    /** Returns whether the run is unreadable. */
    synchronized boolean retain(RunId id, int length) {
        StoredRun run = run(id);
        run.length = length;
        run.references++;
        settle(run);
        return unreadable.contains(run);
    }

    synchronized void release(RunId id) {
        StoredRun run = runs.get(id);
        if (run == null || run.references == 0) {
            throw new IllegalStateException("the run " + id + " is not retained");
        }
        run.references--;
        run.releasedAt = begun;
        settle(run);
    }

    synchronized void reserve(RunId id, int change) {
        StoredRun run = run(id);
        run.reservations += change;
        run.releasedAt = begun;
        settle(run);
    }

    synchronized void hold(RunId id, int change) {
        StoredRun run = run(id);
        run.holds += change;
        settle(run);
    }

    synchronized void holdAll(int change) {
        holdsOfAll += change;
    }

    // --- Files ---

    /** Records a file that the start has found. */
    synchronized void found(RunId id, long bytes) {
        StoredRun run = run(id);
        setFile(run, true, bytes);
        settle(run);
    }

    /** Records that a pinned run has a durable file. */
    synchronized void stored(StoredRun run, long bytes, boolean damaged) {
        if (!run.hasFile && !run.unwritten) {
            run.releasedAt = begun;
        }
        setFile(run, true, bytes);
        run.damaged = damaged;
        dequeue(run);
        settle(run);
    }

    /** Records that the file of a pinned run could not be read; returns whether that was unknown. */
    synchronized boolean readFailed(StoredRun run, IOException failure) {
        readErrors++;
        boolean wasStored = run.isStored();
        if (failure instanceof MissingRunFileException) {
            setFile(run, false, 0);
        }
        run.damaged = run.hasFile;
        settle(run);
        return wasStored;
    }

    /** Claims and pins the next run to write. A rewrite reads the file of its source, so it waits for that. */
    synchronized @Nullable StoredRun nextUnwritten() {
        for (StoredRun run : unwritten) {
            if (!closed && !run.claimed && (run.source == null || !run.source.unwritten)) {
                run.claimed = true;
                run.pins++;
                return run;
            }
        }
        return null;
    }

    /** Ends the attempt after {@link #nextUnwritten}. */
    synchronized void unclaim(StoredRun run) {
        run.claimed = false;
        unpin(run);
    }

    /** The run stays in memory, and is tried again after the others. */
    synchronized void writeFailed(StoredRun run, IOException failure) {
        writeErrors++;
        progressNanos = System.nanoTime();
        if (run.unwritten) {
            run.writeFailure = failure;
            unwritten.addLast(run);
            failing = true;
        }
        // Not a signal, which would end the writer's own delay.
        notifyAll();
    }

    /** Ends the attempts to write a run whose source is lost, so that it does not prevent snapshots. It counts as missing. */
    synchronized void abandon(StoredRun run) {
        writeErrors++;
        dequeue(run);
        settle(run);
    }

    private void dequeue(StoredRun run) {
        if (unwritten.remove(run)) {
            run.unwritten = false;
            run.writeFailure = null;
            unwrittenBytes.addAndGet(-run.length);
            finishedWrites.incrementAndGet();
            progressNanos = System.nanoTime();
            failing = false;
            if (run.source != null) {
                run.source.holds--;
                settle(run.source);
            }
            signal();
        }
    }

    /** Forgets a run that nothing needs any more; the caller deletes its file. */
    synchronized @Nullable RunId takeDeletable() {
        if (holdsOfAll > 0 || closed) {
            return null;
        }
        for (StoredRun run : released) {
            if (!run.isHeld() && !run.isNeededFrom(olderListed)) {
                setFile(run, false, 0);
                dequeue(run);
                settle(run);
                return run.id;
            }
        }
        return null;
    }

    private void setFile(StoredRun run, boolean exists, long bytes) {
        files += (exists ? 1 : 0) - (run.hasFile ? 1 : 0);
        diskBytes += bytes - run.fileBytes;
        run.hasFile = exists;
        run.fileBytes = bytes;
    }

    // --- Snapshots ---

    synchronized long beginSnapshot() {
        return ++begun;
    }

    /** Records that a snapshot has read all shards, so that replay may not repeat the operations so far. */
    synchronized void imagesWritten() {
        for (StoredRun run : runs.values()) {
            run.addedByReplay = false;
            run.readByReplay = false;
        }
    }

    /** See {@link RequiredRunsFile}. */
    synchronized List<RunId> required() {
        return select(run -> (run.references > 0 || run.readByReplay) && !run.addedByReplay && !run.unwritten);
    }

    synchronized void snapshotListed(long ticket) {
        olderListed = newerListed;
        newerListed = ticket;
        signal();
    }

    /** Selects unwritten runs, and lets the writer try at once those that have failed. */
    synchronized List<StoredRun> retry(Predicate<StoredRun> wanted) {
        List<StoredRun> selected = unwritten.stream().filter(wanted).toList();
        if (!selected.isEmpty()) {
            unwritten.forEach(run -> run.writeFailure = null);
            signal();
        }
        return selected;
    }

    /** @throws IOException if an attempt to write the run, or a source of it, has failed */
    synchronized boolean isFinished(StoredRun run) throws IOException {
        for (StoredRun each = run; each != null && each.unwritten; each = each.source) {
            if (each.writeFailure != null) {
                throw new IOException(each.writeFailure.getMessage(), each.writeFailure);
            }
        }
        return !run.unwritten;
    }

    /** The bytes of the runs whose deletion waits only for snapshots; 0 if there is none. */
    synchronized long reclaimableBytes() {
        long bytes = 0;
        for (StoredRun run : released) {
            if (holdsOfAll == 0 && run.holds == 0 && run.isNeededFrom(olderListed)) {
                bytes += Math.max(1, run.hasFile ? run.fileBytes : run.length);
            }
        }
        return bytes;
    }

    // --- Queries ---

    synchronized List<RunId> select(Predicate<StoredRun> wanted) {
        return runs.values().stream().filter(wanted).map(run -> run.id).toList();
    }

    synchronized List<RunId> sinceNewestSnapshot() {
        return select(run -> run.isNeededFrom(newerListed) && (run.hasFile || run.unwritten || run.references > 0));
    }

    synchronized boolean test(RunId id, Predicate<StoredRun> condition) {
        StoredRun run = runs.get(id);
        return run != null && condition.test(run);
    }

    synchronized long fileBytes(RunId id) {
        StoredRun run = runs.get(id);
        return run == null ? 0 : run.fileBytes;
    }

    synchronized List<RunId> unavailable() {
        return unreadable.stream().map(run -> run.id).toList();
    }

    synchronized RunStoreStats stats() {
        return new RunStoreStats(
                files,
                diskBytes,
                unwrittenBytes.get(),
                cache.bytes(),
                hits,
                misses,
                readErrors,
                writeErrors,
                unreadable.size());
    }

    long unwrittenBytes() {
        return unwrittenBytes.get();
    }

    /** A failed write also counts as a response of the disk. */
    long stalledNanos() {
        return unwrittenBytes.get() == 0 ? 0 : System.nanoTime() - progressNanos;
    }

    long finishedWrites() {
        return finishedWrites.get();
    }

    /** Whether the last attempt to write a run has failed. */
    boolean isFailing() {
        return failing;
    }

    boolean isClosed() {
        return closed;
    }

    synchronized void signal() {
        signals++;
        notifyAll();
    }

    synchronized long signals() {
        return signals;
    }

    /** Waits unless there was a signal since {@link #signals} returned the number. It can return early. */
    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    synchronized void awaitSignal(long seen, long millis) throws InterruptedException {
        if (signals == seen) {
            wait(millis);
        }
    }

    /** Frees all memory that is not pinned. Unwritten runs are dropped, because the log or the snapshot has their events. */
    synchronized void close() {
        closed = true;
        new ArrayList<>(unwritten).forEach(this::freeUnlessPinned);
        signal();
    }

    private StoredRun run(RunId id) {
        return runs.computeIfAbsent(id, StoredRun::new);
    }

    /** Updates the sets after a change of a run. */
    private void settle(StoredRun run) {
        if (!run.unwritten || closed) {
            freeUnlessPinned(run);
        }
        boolean exists = run.hasFile || run.unwritten;
        setMember(released, run, exists && run.isReleased());
        setMember(unreadable, run, run.references > 0 && run.isUnreadable());
        if (!exists && run.isReleased() && !run.isHeld()) {
            runs.remove(run.id, run);
        }
    }

    private void freeUnlessPinned(StoredRun run) {
        if (run.pins == 0) {
            if (run.content != null) {
                buffers.give(run.content);
            }
            run.content = null;
            run.source = null;
            run.erased = List.of();
        }
    }

    private static void setMember(Set<StoredRun> set, StoredRun run, boolean member) {
        if (member) {
            set.add(run);
        } else {
            set.remove(run);
        }
    }
}
