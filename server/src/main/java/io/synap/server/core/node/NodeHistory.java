package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.security.OperationRequester;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Manages a node's tiered storage ("history"): its availability, its loads from disk, and the backpressure on appends.
 * Thread-safe.
 *
 * <p>When a room (stream) holds more than its {@code memory_bytes} setting, its oldest events are <em>sealed</em>:
 * moved into immutable history files on disk. While a room is far above that size, appends are throttled to half the
 * sealing rate. Sealing thus catches up, even after the setting was lowered, and writers still make progress.
 */
public final class NodeHistory {
    /**
     * The lower bound of the allowed sealing lag, which is a sixteenth of {@code memory.max} within these bounds. The
     * lag limits both how far a room may exceed {@code memory_bytes} before appends wait, and the sealed bytes that
     * wait for the disk.
     */
    private static final long LAG_BYTES_MIN = 8L << 20;

    private static final long LAG_BYTES_MAX = 64L << 20;
    private static final int LAG_MEMORY_DIVISOR = 16;
    private static final long CREDIT_BYTES_MAX = 4L << 20;

    /**
     * The minimum time before the disk counts as stalled. A healthy disk can take this long to write a file, whatever
     * the read timeout is.
     */
    private static final long STALL_MILLIS_MIN = 1000;

    private final DataNode node;
    private final RoomSealer sealer;
    private final RoomMerger merger;
    private final LongAdder throttledWrites = new LongAdder();
    private final LongAdder blockingLoads = new LongAdder();

    /** The bytes that lagging rooms may still append. */
    private final AtomicLong appendCreditBytes = new AtomicLong();

    /** Completes when the next history file is sealed or written. */
    private final AtomicReference<CompletableFuture<Void>> nextProgressSignal =
            new AtomicReference<>(new CompletableFuture<>());

    /** Bit i is set if shard i may have events to seal. */
    private final AtomicLong sealableShards = new AtomicLong();

    /** The name of a cluster member whose disk is full while no quorum has space; otherwise empty. */
    private volatile String memberWithFullDisk = "";

    private volatile Predicate<HistoryFileId> lossCheck = _ -> false;
    private volatile @Nullable DiskHistoryFileStore store;
    private volatile long readTimeoutMillis;

    /** The last blocking load that timed out. */
    private volatile @Nullable HistoryLoad timedOutLoad;

    /** Guarded by this. */
    private long defaultMemoryBytes;

    NodeHistory(DataNode node) {
        this.node = node;
        this.sealer = new RoomSealer(node, this);
        this.merger = new RoomMerger(node, this);
    }

    /** Sets the store of a node with persistence, before clients are served. */
    public void setStore(DiskHistoryFileStore fileStore) {
        store = fileStore;
        fileStore.addWriteProgressListener(this::signalProgress);
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.shard(index);
            ShardHistory rooms = shard.streams().history();
            long bit = 1L << index;
            shard.lock();
            try {
                rooms.onSealableChange(
                        () -> sealableShards.updateAndGet(bits -> rooms.hasSealable() ? bits | bit : bits & ~bit));
            } finally {
                shard.unlock();
            }
        }
    }

    /**
     * Sets the {@code memory_bytes} of the rooms that have none; 0 keeps them in memory. Internal rooms and
     * completion rooms are exempt, because the server reads them without expecting a cache miss.
     */
    public synchronized void setDefaultMemoryBytes(long bytes) {
        if (bytes == defaultMemoryBytes) {
            return;
        }
        defaultMemoryBytes = bytes;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.shard(index);
            shard.lockForInspection();
            try {
                shard.streams().history().setDefaultMemoryBytes(room -> isReadByServer(room) ? 0 : bytes);
            } finally {
                shard.unlock();
            }
        }
    }

    private boolean isReadByServer(StreamRoom room) {
        return node.internalRooms().isInternal(room.name())
                || (room.config().eventsMax() == OperationRequester.RESULT_ROOM_MARKER_COUNT
                        && OperationRequester.isResultRoom(room.name()));
    }

    /** Sets the check of whether every other server has reported that it has no intact copy of a history file. */
    public void setLossCheck(Predicate<HistoryFileId> check) {
        lossCheck = check;
    }

    /** Whether a history file is neither on disk nor in memory on this node, and no other server can supply it. */
    public boolean isLost(HistoryFileId fileId) {
        return Objects.requireNonNull(store).isMissing(fileId) && lossCheck.test(fileId);
    }

    /**
     * Stops history from growing while no quorum of members has disk space.
     *
     * @param name a member whose disk is full; empty if a quorum has space
     */
    public void setMemberWithFullDisk(String name) {
        memberWithFullDisk = name;
        DiskHistoryFileStore fileStore = store;
        if (fileStore != null) {
            fileStore.setQuorumLacksSpace(!name.isEmpty());
        }
    }

    /** Whether history may grow. */
    public boolean hasDiskSpace() {
        DiskHistoryFileStore fileStore = store;
        return fileStore != null && !fileStore.isFull();
    }

    /**
     * Whether free disk space matters to clients: a room uses history, or an append was refused for lack of space. The
     * second case covers a room that never got any history because all its appends were refused.
     */
    public boolean dependsOnDiskSpace() {
        DiskHistoryFileStore fileStore = store;
        return (fileStore != null && fileStore.hasRefusedAppend()) || isUsed();
    }

    /** The store of history files; null without persistence. */
    public @Nullable DiskHistoryFileStore store() {
        return store;
    }

    /** Sets how long a read waits for sealed events, and a write for a disk that does not respond. */
    public void setReadTimeoutMillis(long millis) {
        readTimeoutMillis = millis;
    }

    HistoryLoad startLoad(List<HistoryFileRange> ranges, int attempts) {
        return new HistoryLoad(Objects.requireNonNull(store), ranges, readTimeoutMillis, attempts);
    }

    /**
     * Loads ranges, blocking the calling thread. All loads of a transaction share one read timeout. No caller blocks
     * while a timed-out load is still in flight, so a hung disk stalls the event loops only once.
     */
    HistoryLoad loadBlocking(List<HistoryFileRange> ranges, ShardTransaction transaction) {
        HistoryLoad earlier = timedOutLoad;
        long leftMillis = earlier != null && earlier.isReading()
                ? 0
                : Math.max(0, readTimeoutMillis - TimeUnit.NANOSECONDS.toMillis(transaction.historyWaitNanos));
        long startNanos = System.nanoTime();
        HistoryLoad load = new HistoryLoad(Objects.requireNonNull(store), ranges, leftMillis, 0);
        if (!load.hasEnded()) {
            blockingLoads.increment();
        }
        var _ = load.ended().toCompletableFuture().join();
        transaction.historyWaitNanos += System.nanoTime() - startNanos;
        if (leftMillis > 0 && load.isReading()) {
            timedOutLoad = load;
        }
        return load;
    }

    /** The number of calls of {@link #loadBlocking} that had to wait. */
    public long blockingLoads() {
        return blockingLoads.sum();
    }

    public RoomSealer sealer() {
        return sealer;
    }

    public RoomMerger merger() {
        return merger;
    }

    /** Whether a room can get the setting {@code memory_bytes}. */
    public boolean isAvailable() {
        return store != null;
    }

    /** Whether a room has sealed events, or events to seal. */
    public boolean isUsed() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            var history = node.shard(index).streams().history();
            if (history.fileCount() > 0 || history.hasSealable()) {
                return true;
            }
        }
        return false;
    }

    /** The number of times that a write has waited for sealing. */
    public long throttledWriteCount() {
        return throttledWrites.sum();
    }

    /**
     * Validates the requested settings of a room, and returns the settings to store.
     *
     * @param current the room's settings before the request
     * @throws SynapException NOT_SUPPORTED without persistence; INVALID_ARGUMENT with compaction
     */
    public Settings validateAndNormalizeSettings(Settings requested, StreamRoom.Config current) {
        Long memoryBytes = requested.memoryBytes();
        Boolean compacted = requested.compacted();
        // A null setting keeps the current value, and a memory_bytes of 0 disables tiered storage.
        if ((memoryBytes == null ? current.memoryBytes() : memoryBytes) == 0) {
            // A redundant memory_bytes of 0 is not stored.
            return current.memoryBytes() != 0
                    ? requested
                    : new Settings(requested.eventsMax(), requested.bytesMax(), requested.ageMillisMax(), compacted);
        }
        if (store == null) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "memory_bytes moves events to disk, but persistence.enabled is false");
        }
        if (compacted == null ? current.compacted() : compacted) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "memory_bytes and compaction by key exclude each other; a compacted room stays in memory");
        }
        return requested;
    }

    /** Whether another history file may be queued for writing. */
    public boolean canSeal() {
        DiskHistoryFileStore fileStore = store;
        return fileStore != null && fileStore.unwrittenBytes() < lagBytesMax() && isAvailable() && hasDiskSpace();
    }

    /**
     * Whether another merge may be queued for writing. Merges may queue twice as much as seals, so on a slow disk
     * appends wait for merges, and small files do not accumulate.
     */
    public boolean canMerge() {
        DiskHistoryFileStore fileStore = store;
        return fileStore != null && fileStore.unwrittenBytes() < 2 * lagBytesMax() && hasDiskSpace();
    }

    /**
     * Makes a write that is about to be refused wait for the due merges, which free the memory of outlines, and
     * for the deletion of their sources, which allows further seals.
     *
     * @param progressBefore the {@link #mergeProgress} from before the write looked for memory
     * @throws ShardBusyException if the merges or snapshots make progress, and the command can be retried
     */
    void throwIfMergesCanFreeMemory(long progressBefore, ShardAccessor access) {
        DiskHistoryFileStore fileStore = store;
        CompletableFuture<Void> nextProgress = nextProgressSignal.get();
        if (fileStore == null || access.hasChanged() || !access.transaction.isSafeToRetry()) {
            return;
        }
        if ((merger.dueShards() != 0 || fileStore.needsDeletions())
                && merger.blockedNanos() <= stallNanos()
                && !isStalled(fileStore)) {
            throw scheduleWakeUpAndCreateBusyError(nextProgress);
        }
        // What the write would have waited for has ended meanwhile.
        if (mergeProgress() != progressBefore) {
            throw scheduleWakeUpAndCreateBusyError(CompletableFuture.completedFuture(null));
        }
    }

    /** A number that grows with each merge, and with each deletion of a file. */
    long mergeProgress() {
        DiskHistoryFileStore fileStore = store;
        return fileStore == null ? 0 : merger.merges() + fileStore.deletions();
    }

    /** Whether sealing has stopped, because the disk does not respond. */
    private boolean isStalled(DiskHistoryFileStore fileStore) {
        return fileStore.unwrittenBytes() >= lagBytesMax() && fileStore.stalledNanos() > stallNanos();
    }

    private long stallNanos() {
        return TimeUnit.MILLISECONDS.toNanos(Math.max(STALL_MILLIS_MIN, readTimeoutMillis));
    }

    private long lagBytesMax() {
        long memory = node.budget().maxBytes();
        return memory == 0 ? LAG_BYTES_MAX : Math.clamp(memory / LAG_MEMORY_DIVISOR, LAG_BYTES_MIN, LAG_BYTES_MAX);
    }

    /** Whether sealing can free memory, at once or after a wait for the disk. */
    boolean canFreeMemoryBySealing() {
        DiskHistoryFileStore fileStore = store;
        long shards = sealableShards.get();
        return shards != 0
                && fileStore != null
                && isAvailable()
                && hasDiskSpace()
                && !isStalled(fileStore)
                && sealer.hasCandidate(shards);
    }

    /**
     * Admits an operation if it is an append to a room with history. Other operations pass.
     *
     * @throws SynapException DISK_FULL below the reserve; HISTORY_UNAVAILABLE if the disk hangs;
     *     {@link ShardBusyException} while the room lags behind
     */
    void admitAppend(long operation, ShardAccessor access) {
        DiskHistoryFileStore fileStore = store;
        if (EncodedOperation.type(operation) != OperationType.ROOM_APPEND || fileStore == null) {
            return;
        }
        Shard shard = node.shardOf(operation);
        boolean isDiskFull = !hasDiskSpace();
        boolean isStalled = isStalled(fileStore);
        // Skip the checks if the disk is healthy and no room of the shard needs sealing, or if a transaction has
        // already written and cannot be rolled back.
        if ((!isDiskFull && !isStalled && !shard.streams().history().isSealDue())
                || (access.transaction.hasWritten() && !access.transaction.isReversible())) {
            return;
        }
        CompletableFuture<Void> nextProgress = nextProgressSignal.get();
        long bytesOverLimit;
        access.lockShard(shard);
        try {
            StreamRoom room = shard.streams()
                    .find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation), access.now());
            ShardHistory rooms = shard.streams().history();
            if (room == null || rooms.memoryBytes(room) == 0 || !isAvailable()) {
                return;
            }
            bytesOverLimit = room.unsealedBytes() - rooms.memoryBytes(room);
        } finally {
            shard.unlock();
        }
        if (isDiskFull) {
            fileStore.recordRefusedAppend();
            String member = memberWithFullDisk;
            throw LimitHitCounter.DISK.recordRefusal(new SynapException(
                    ErrorCode.DISK_FULL,
                    "the disk" + (member.isEmpty() ? "" : " of the member " + member)
                            + " is below persistence.history.disk_reserve_bytes, or cannot be written; trim rooms"
                            + " with history, or free space"));
        }
        // Clients retry after this error, so it may only be thrown if no change of the command remains.
        if (isStalled && (!access.hasChanged() || access.transaction.isReversible())) {
            throw new SynapException(
                    ErrorCode.HISTORY_UNAVAILABLE,
                    "the disk has not written sealed events within persistence.history.read_timeout_millis; retry"
                            + " later");
        }
        // Transactions are not throttled: a script would wait with its shard locked, which prevents sealing.
        if (bytesOverLimit > lagBytesMax() && !access.isInTransaction() && !access.hasChanged()) {
            if (appendCreditBytes.get() <= 0) {
                throw scheduleWakeUpAndCreateBusyError(nextProgress);
            }
            appendCreditBytes.addAndGet(-EncodedOperation.valueLength(operation));
        }
    }

    /**
     * Seals events to free memory for a write, and returns whether any memory was freed. A transaction seals nothing,
     * because its commands rely on the data they have read.
     *
     * @param mayWait whether the write would otherwise evict keys or be refused
     * @throws ShardBusyException if sealing only has to wait for the disk, and the command can be retried
     */
    boolean sealToFreeMemory(long bytes, boolean mayWait, ShardAccessor access) {
        if (!canFreeMemoryBySealing()) {
            return false;
        }
        long freed = 0;
        while (freed < bytes) {
            CompletableFuture<Void> nextProgress = nextProgressSignal.get();
            if (!canSeal()) {
                if (mayWait && !access.hasChanged() && access.transaction.isSafeToRetry()) {
                    throw scheduleWakeUpAndCreateBusyError(nextProgress);
                }
                break;
            }
            long sealed = access.isInTransaction() ? 0 : sealer.sealLargest(sealableShards.get(), access);
            if (sealed == 0) {
                break;
            }
            freed += sealed;
        }
        return freed > 0;
    }

    private ShardBusyException scheduleWakeUpAndCreateBusyError(CompletableFuture<Void> progressSignal) {
        throttledWrites.increment();
        // Retry the waiting writes after a delay even without progress, so that they detect a hung disk.
        var _ = CompletableFuture.runAsync(
                () -> {
                    if (nextProgressSignal.compareAndSet(progressSignal, new CompletableFuture<>())) {
                        progressSignal.complete(null);
                    }
                },
                CompletableFuture.delayedExecutor(STALL_MILLIS_MIN, TimeUnit.MILLISECONDS));
        return new ShardBusyException(progressSignal, "the disk cannot keep up with sealing events; retry later");
    }

    /** Called after this many bytes were sealed; grants half of them as append credit. */
    void onSealed(long bytes) {
        appendCreditBytes.updateAndGet(left -> Math.min(CREDIT_BYTES_MAX, left + bytes / 2));
        signalProgress();
    }

    void signalProgress() {
        nextProgressSignal.getAndSet(new CompletableFuture<>()).complete(null);
    }
}
