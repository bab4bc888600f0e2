package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.tiering.SealCandidates;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.lang.ref.Reference;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Moves old events of rooms from memory into history files on disk (<em>sealing</em>), and rewrites such files without
 * their deleted events (<em>resealing</em>), one file per call. Thread-safe; not for use in a transaction. The caller
 * checks {@link NodeHistory#canSeal}. A shard that is not served here, or that a script holds, is skipped.
 */
public final class RoomSealer {
    /** Small rooms keep a sixteenth of the memory. With less, their files would be too small to be worth an outline. */
    private static final int SMALL_ROOMS_MEMORY_DIVISOR = 16;

    /** While keys can be evicted instead, small rooms keep up to a quarter, because a cache fills all that they free. */
    private static final int SMALL_ROOMS_CACHE_DIVISOR = 4;

    private final DataNode node;
    private final NodeHistory history;

    /**
     * Generates history file IDs. The node's generator is unsuitable, because its seed can repeat and IDs must be
     * unique.
     */
    private final RandomGenerator idGenerator = new SecureRandom();

    private final LongAdder seals = new LongAdder();
    private final LongAdder sealedBytes = new LongAdder();
    private final LongAdder reseals = new LongAdder();

    RoomSealer(DataNode node, NodeHistory history) {
        this.node = node;
        this.history = history;
    }

    public long seals() {
        return seals.sum();
    }

    /** The size of the events that this server has sealed, as retention counts it. */
    public long sealedBytes() {
        return sealedBytes.sum();
    }

    public long reseals() {
        return reseals.sum();
    }

    /**
     * Seals one file of the room that is furthest above its {@code memory_bytes}; returns whether anything was sealed.
     */
    public boolean sealDue(int index, ShardAccessor access) {
        ToLongFunction<Shard> sealFurthestAbove = shard -> {
            ShardHistory rooms = shard.streams().history();
            return rooms.dueRooms().stream()
                    .max(Comparator.comparingLong(room -> room.unsealedBytes() - rooms.memoryBytes(room)))
                    .map(room -> seal(shard, room, rooms.memoryBytes(room), access))
                    .orElse(0L);
        };
        return withLockedShard(index, access, sealFurthestAbove) > 0;
    }

    /** Whether {@link #sealLargest} may find a room in this bit set of shards. */
    boolean hasCandidate(long shards) {
        int index = shardWithLargestRoom(shards);
        long sizeClass = index < 0 ? 0 : historyOf(index).highestSizeClass();
        return sizeClass >= SealCandidates.REGULAR_FILE_CLASS || (sizeClass > 0 && allowsSmallFile());
    }

    /**
     * Seals one file of the largest room in a bit set of shards, regardless of its {@code memory_bytes}. That order
     * gives the fewest files. Returns the sealed bytes, or 0.
     */
    long sealLargest(long shards, ShardAccessor access) {
        long untried = shards;
        for (int index = shardWithLargestRoom(untried); index >= 0; index = shardWithLargestRoom(untried)) {
            long sealed = withLockedShard(index, access, shard -> sealLargestOf(shard, access));
            if (sealed > 0) {
                return sealed;
            }
            untried &= ~(1L << index);
        }
        return 0;
    }

    private long sealLargestOf(Shard shard, ShardAccessor access) {
        ShardHistory rooms = shard.streams().history();
        StreamRoom room = rooms.largestSealable();
        if (room == null) {
            return 0;
        }
        HistoryFileId fileId = HistoryFileId.random(idGenerator);
        StreamOperation regular = rooms.nextSeal(room, 0, fileId);
        return executeSeal(
                shard,
                room,
                regular == null && allowsSmallFile() ? rooms.wholeRoomSeal(room, fileId) : regular,
                access);
    }

    /** Returns -1 if none of these shards is served and has a sealable room. */
    private int shardWithLargestRoom(long shards) {
        int largest = -1;
        long highestSizeClass = 0;
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int index = Long.numberOfTrailingZeros(remaining);
            long sizeClass = historyOf(index).highestSizeClass();
            if (sizeClass > highestSizeClass && node.shard(index).isServed()) {
                largest = index;
                highestSizeClass = sizeClass;
            }
        }
        return largest;
    }

    /** Whether a room that does not fill a regular file may be sealed whole. */
    private boolean allowsSmallFile() {
        DiskHistoryFileStore store = Objects.requireNonNull(history.store());
        long files = 0;
        long bytes = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            files += historyOf(index).fileCount();
            bytes += historyOf(index).sealableBytes();
        }
        long memory = node.budget().messagingMaxBytes();
        return files < store.filesMax()
                && bytes > memory / SMALL_ROOMS_MEMORY_DIVISOR
                && (bytes > memory / SMALL_ROOMS_CACHE_DIVISOR
                        || bytes > node.engine().evictableBytes(node.budget().effectivePolicy()))
                && store.hasSpareInodes();
    }

    private ShardHistory historyOf(int index) {
        return node.shard(index).streams().history();
    }

    /** Seals one file of a room whose shard the caller has locked. Returns the sealed bytes, or 0. */
    long seal(Shard shard, StreamRoom room, long keepBytes, ShardAccessor access) {
        HistoryFileId fileId = HistoryFileId.random(idGenerator);
        return executeSeal(shard, room, shard.streams().history().nextSeal(room, keepBytes, fileId), access);
    }

    private long executeSeal(Shard shard, StreamRoom room, @Nullable StreamOperation seal, ShardAccessor access) {
        long before = room.sealedBytes();
        if (!execute(shard, room.database(), seal, access)) {
            return 0;
        }
        long sealed = room.sealedBytes() - before;
        seals.increment();
        sealedBytes.add(sealed);
        history.onSealed(sealed);
        return sealed;
    }

    /**
     * Rewrites one history file without the events that were removed before the given engine time; returns whether
     * there was such a file.
     *
     * <p>While disk space is low, a sparse file is rewritten regardless of that time. The rewrite of a file that a
     * copy of the room shares takes space and frees none, so it is neither early nor allowed to use the reserve.
     *
     * @param isIntact whether the shard's next file may be rewritten now; it is called under the shard's lock
     */
    public boolean reseal(int index, long removedBefore, Predicate<HistoryFileId> isIntact, ShardAccessor access) {
        DiskHistoryFileStore store = Objects.requireNonNull(history.store());
        boolean isDiskLow = store.isDiskLow();
        boolean isFull = store.isFull();
        HistoryFileId target = HistoryFileId.random(idGenerator);
        ToLongFunction<Shard> resealFirst = shard -> {
            ShardHistory rooms = shard.streams().history();
            for (StreamRoom room : rooms.resealable()) {
                Predicate<SealedHistoryFile> isDue = file -> {
                    boolean isOld = file.erasurePendingSince() < removedBefore;
                    if (isOld && !isFull) {
                        return true;
                    }
                    return (isOld || (isDiskLow && file.isSparse()))
                            && !store.isShared(file.id())
                            && !rooms.isSharedWithOtherRoom(room, file);
                };
                StreamOperation.Reseal next = rooms.nextReseal(room, isDue, store::isStored, target);
                if (next != null && !isIntact.test(next.source())) {
                    return 0;
                }
                if (execute(shard, room.database(), next, access)) {
                    reseals.increment();
                    return 1;
                }
            }
            return 0;
        };
        return withLockedShard(index, access, resealFirst) > 0;
    }

    /** Returns the result of the action, or 0 if the shard is skipped. */
    long withLockedShard(int index, ShardAccessor access, ToLongFunction<Shard> action) {
        Shard shard = node.shard(index);
        access.requireLogSpace();
        if (!shard.isServed() || !shard.shardLock().lockUnless(ShardLock.LONG)) {
            return 0;
        }
        try {
            return shard.isServed() ? action.applyAsLong(shard) : 0;
        } finally {
            shard.unlock();
        }
    }

    /** Applies and logs an operation in a locked shard; returns whether it changed anything. */
    static boolean execute(Shard shard, int database, @Nullable StreamOperation operation, ShardAccessor access) {
        if (operation == null) {
            return false;
        }
        OperationWriter writer = new OperationWriter();
        try {
            long encoded = StreamOperationCodec.write(operation, writer);
            EncodedOperation.setDatabase(encoded, database);
            long before = shard.sequence();
            access.applyControlOperation(shard.index(), encoded);
            return shard.sequence() != before;
        } finally {
            // The operation is in the writer's memory, which is released when the writer is unreachable.
            Reference.reachabilityFence(writer);
        }
    }
}
