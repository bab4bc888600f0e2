package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import io.synap.replication.tiering.FileRunStore;
import io.synap.server.core.limit.LimitHitCounter;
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
 * The history of a node's rooms on disk: who may use it, and the backpressure on appends. Thread-safe.
 *
 * <p>While a room is far above its {@code memory_bytes}, appends get half of the bytes that are sealed. So the room catches up, also
 * after its setting was lowered, and its writers still make progress.
 */
public final class NodeHistory {
    /** By how much a room may exceed its setting before appends wait, and the limit of sealed bytes that wait for the disk. */
    private static final long LAG_BYTES_MIN = 8L << 20;

    private static final long LAG_BYTES_MAX = 64L << 20;
    private static final int LAG_SHARE_OF_MEMORY = 16;
    private static final long CREDIT_BYTES_MAX = 4L << 20;

    /** A disk that works can take so long for a file, whatever the timeout of reads is. */
    private static final long STALL_MILLIS_MIN = 1000;

    private final DataNode node;
    private final RoomSealer sealer;
    private final LongAdder waits = new LongAdder();

    /** The bytes that rooms which lag behind may still append. */
    private final AtomicLong credit = new AtomicLong();

    /** Completes when a run is sealed or written. */
    private final AtomicReference<CompletableFuture<Void>> progress = new AtomicReference<>(new CompletableFuture<>());

    /** Bit i is set if shard i may have events to seal. */
    private final AtomicLong sealableShards = new AtomicLong();

    /** See {@link #setFullMember}. */
    private volatile String fullMember = "";

    private volatile Predicate<RunId> isLost = _ -> false;
    private volatile @Nullable FileRunStore store;
    private volatile long readTimeoutMillis;
    private volatile boolean hasRefusedAppend;

    /** The last load for which a transaction has waited in vain. */
    private volatile @Nullable HistoryLoad overdue;

    NodeHistory(DataNode node) {
        this.node = node;
        this.sealer = new RoomSealer(node, this);
    }

    /** Sets the store of a node with persistence, before clients are served. */
    public void use(FileRunStore files) {
        store = files;
        files.onWritten(this::signalProgress);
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

    /** Sets the test whether every other server has said that it has no intact file of a run. */
    public void setLossCheck(Predicate<RunId> check) {
        isLost = check;
    }

    /** Whether a run is neither in a file nor in memory here, and no other server can supply it. */
    public boolean isLost(RunId run) {
        return Objects.requireNonNull(store).isMissing(run) && isLost.test(run);
    }

    /** History stops growing while no quorum has disk space. This names a member that has none, and is empty otherwise. */
    public void setFullMember(String name) {
        fullMember = name;
    }

    /** Whether history may grow. */
    public boolean hasDiskSpace() {
        FileRunStore files = store;
        return files != null && files.hasDiskSpace() && fullMember.isEmpty();
    }

    /** Whether clients depend on the disk reserve. A room that has refused all appends has no events to show that. */
    public boolean needsDiskSpace() {
        return hasRefusedAppend || isUsed();
    }

    /** Null without persistence. */
    public @Nullable FileRunStore store() {
        return store;
    }

    /** Sets how long a read waits for sealed events, and a write for a disk that does not respond. */
    public void readTimeout(long millis) {
        readTimeoutMillis = millis;
    }

    HistoryLoad load(List<RunRange> ranges, int attempts) {
        return new HistoryLoad(Objects.requireNonNull(store), ranges, readTimeoutMillis, attempts);
    }

    /**
     * Loads ranges while the caller's thread waits. The waits of a transaction share one read timeout. Nobody waits while the disk
     * still works on a load that has timed out, so a disk that hangs stops the event loops only once.
     */
    HistoryLoad loadBlocking(List<RunRange> ranges, ShardTransaction transaction) {
        HistoryLoad earlier = overdue;
        long leftMillis = earlier != null && earlier.isReading()
                ? 0
                : Math.max(0, readTimeoutMillis - TimeUnit.NANOSECONDS.toMillis(transaction.historyWaitNanos));
        long began = System.nanoTime();
        HistoryLoad load = new HistoryLoad(Objects.requireNonNull(store), ranges, leftMillis, 0);
        var _ = load.ended().toCompletableFuture().join();
        transaction.historyWaitNanos += System.nanoTime() - began;
        if (leftMillis > 0 && load.isReading()) {
            overdue = load;
        }
        return load;
    }

    public RoomSealer sealer() {
        return sealer;
    }

    /** Whether a room can get the setting {@code memory_bytes}. */
    public boolean isAvailable() {
        return store != null && (node.leadership() == null || hasLevel());
    }

    private boolean hasLevel() {
        return node.featureLevel().inUse() >= FeatureLevel.HISTORY;
    }

    /** Whether a room has sealed events, or events to seal. */
    public boolean isUsed() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            var history = node.shard(index).streams().history();
            if (history.runCount() > 0 || history.hasSealable()) {
                return true;
            }
        }
        return false;
    }

    /** The number of times that a write has waited for sealing. */
    public long waits() {
        return waits.sum();
    }

    /**
     * Checks a request's settings for a room, and returns those to store.
     *
     * @param present the room's settings before the request
     * @throws SynapException NOT_SUPPORTED without persistence; INVALID_ARGUMENT with compaction; FEATURE_NOT_READY
     */
    public Settings checked(Settings wanted, StreamRoom.Config present) {
        Long memoryBytes = wanted.memoryBytes();
        Boolean compacted = wanted.compacted();
        if ((memoryBytes == null ? present.memoryBytes() : memoryBytes) == 0) {
            // The setting 0 must not raise the feature level.
            return present.memoryBytes() != 0
                    ? wanted
                    : new Settings(wanted.eventsMax(), wanted.bytesMax(), wanted.ageMillisMax(), compacted);
        }
        if (store == null) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "memory_bytes moves events to disk, but persistence.enabled is false");
        }
        if (compacted == null ? present.compacted() : compacted) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "memory_bytes and compaction by key exclude each other; a compacted room stays in memory");
        }
        node.featureLevel().use(FeatureLevel.HISTORY, node.leadership() != null);
        return wanted;
    }

    /** Whether another run may be queued for the disk. */
    public boolean canSeal() {
        FileRunStore files = store;
        return files != null && files.unwrittenBytes() < lagBytesMax() && hasDiskSpace();
    }

    /** Whether sealing has stopped, because the disk does not respond. */
    private boolean isStalled(FileRunStore files) {
        return files.unwrittenBytes() >= lagBytesMax()
                && files.stalledNanos() > TimeUnit.MILLISECONDS.toNanos(Math.max(STALL_MILLIS_MIN, readTimeoutMillis));
    }

    private long lagBytesMax() {
        long memory = node.budget().maxBytes();
        return memory == 0 ? LAG_BYTES_MAX : Math.clamp(memory / LAG_SHARE_OF_MEMORY, LAG_BYTES_MIN, LAG_BYTES_MAX);
    }

    /** Whether sealing can free memory, at once or after a wait for the disk. */
    boolean canFreeMemory() {
        FileRunStore files = store;
        long shards = sealableShards.get();
        if (shards == 0 || files == null || !hasDiskSpace() || isStalled(files)) {
            return false;
        }
        for (; shards != 0; shards &= shards - 1) {
            if (node.shard(Long.numberOfTrailingZeros(shards)).isServed()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Admits an operation if it is an append to a room with history. Other operations pass.
     *
     * @throws SynapException DISK_FULL below the reserve; HISTORY_UNAVAILABLE if the disk hangs;
     *     {@link ShardBusyException} while the room lags behind
     */
    void admit(long operation, ShardAccessor access) {
        FileRunStore files = store;
        if (EncodedOperation.type(operation) != OperationType.ROOM_APPEND || files == null) {
            return;
        }
        Shard shard = node.shardOf(operation);
        boolean isDiskFull = !hasDiskSpace();
        boolean isStalled = isStalled(files);
        if ((!isDiskFull && !isStalled && !shard.streams().history().isSealDue())
                || access.transaction.isPastFirstWrite()) {
            return;
        }
        CompletableFuture<Void> next = progress.get();
        long excess;
        access.acquire(shard);
        try {
            StreamRoom room = shard.streams()
                    .find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation), access.now());
            if (room == null || room.config().memoryBytes() == 0) {
                return;
            }
            excess = room.unsealedBytes() - room.config().memoryBytes();
        } finally {
            shard.unlock();
        }
        if (isDiskFull) {
            hasRefusedAppend = true;
            String member = fullMember;
            throw LimitHitCounter.DISK.refuses(new SynapException(
                    ErrorCode.DISK_FULL,
                    "the disk" + (member.isEmpty() ? "" : " of the member " + member)
                            + " is below persistence.history.disk_reserve_bytes, or cannot be written; trim rooms"
                            + " with history, or free space"));
        }
        // Clients repeat a command after this error.
        if (isStalled && !access.hasChanged()) {
            throw new SynapException(
                    ErrorCode.HISTORY_UNAVAILABLE,
                    "the disk has not written sealed events within persistence.history.read_timeout_millis; retry"
                            + " later");
        }
        // A script would wait with its shard locked, in which nothing is sealed.
        if (excess > lagBytesMax() && !access.isInTransaction() && !access.hasChanged()) {
            if (credit.get() <= 0) {
                throw busy(next);
            }
            credit.addAndGet(-EncodedOperation.valueLength(operation));
        }
    }

    /**
     * Seals events to free memory for a write, and returns whether it has. A transaction seals nothing, because its commands rely on
     * what they have read.
     *
     * @param mayWait whether the write would otherwise evict keys or be refused
     * @throws ShardBusyException if it only has to wait for the disk, and the command can be repeated
     */
    boolean freeMemory(long bytes, boolean mayWait, ShardAccessor access) {
        if (!canFreeMemory()) {
            return false;
        }
        long freed = 0;
        while (freed < bytes) {
            CompletableFuture<Void> next = progress.get();
            if (!canSeal()) {
                if (mayWait && !access.hasChanged() && access.transaction.isRepeatable()) {
                    throw busy(next);
                }
                break;
            }
            long sealed = access.isInTransaction() ? 0 : sealer.sealAny(access);
            if (sealed == 0) {
                break;
            }
            freed += sealed;
        }
        return freed > 0;
    }

    private ShardBusyException busy(CompletableFuture<Void> until) {
        waits.increment();
        // Without progress the writes are repeated too, so that they notice a disk that hangs.
        var _ = CompletableFuture.runAsync(
                () -> {
                    if (progress.compareAndSet(until, new CompletableFuture<>())) {
                        until.complete(null);
                    }
                },
                CompletableFuture.delayedExecutor(STALL_MILLIS_MIN, TimeUnit.MILLISECONDS));
        return new ShardBusyException(until, "the disk cannot keep up with sealing events; retry later");
    }

    /** A run of this size was sealed. */
    void sealed(long bytes) {
        credit.updateAndGet(left -> Math.min(CREDIT_BYTES_MAX, left + bytes / 2));
        signalProgress();
    }

    private void signalProgress() {
        progress.getAndSet(new CompletableFuture<>()).complete(null);
    }
}
