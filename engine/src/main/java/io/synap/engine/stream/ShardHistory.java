package io.synap.engine.stream;

import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.oplog.StreamOperation.Reseal;
import io.synap.protocol.oplog.StreamOperation.Seal;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The server's access to the sealed events of a shard's rooms (tiered storage). Confined to its shard's lock, except
 * where noted.
 *
 * <p>Sealing moves the fields of a room's oldest chunks to a history file in the {@link #store}, and keeps an outline
 * of each event in memory: its offset, id, time and size. Operations need only outlines, so the state never depends on
 * the store. Resealing rewrites a file to erase the fields of removed events, and merging joins small files.
 */
public final class ShardHistory {
    /** The minimum size of the events in a regular history file. */
    public static final int FILE_BYTES_MIN = 256 << 10;

    /**
     * The minimum size of the events in a small history file, which is written only when memory is full. With their
     * chunk, they take twice the memory of their outline.
     */
    static final int SMALL_FILE_BYTES_MIN = 768;

    /** A history file ends with the chunk that reaches this size. */
    public static final int FILE_BYTES_MAX = 4 << 20;

    /** A placeholder target for checking whether a reseal is due, without executing it. */
    private static final HistoryFileId ANY_FILE = new HistoryFileId(0, 0);

    /** A merge, and the database of its room. */
    public record PlannedMerge(int database, Merge operation) {}

    private final ShardStreamStore streamStore;
    private final ShardHistoryFileTable fileTable;
    private final LongSupplier shardTime;
    private final OperationBodyReader body = new OperationBodyReader();

    ShardHistory(ShardStreamStore streamStore, ShardHistoryFileTable fileTable, LongSupplier shardTime) {
        this.shardTime = shardTime;
        this.streamStore = streamStore;
        this.fileTable = fileTable;
    }

    /** Sets the store. Without a store, sealing or restoring a history file throws an {@link IllegalStateException}. */
    public void useStore(HistoryFileStore store) {
        fileTable.references.useStore(store);
    }

    /**
     * Returns the store of the history files.
     *
     * @throws IllegalStateException if no store is set
     */
    public HistoryFileStore store() {
        return fileTable.references.store();
    }

    /** Returns the history files that rooms and dead letters refer to, with their content lengths. */
    public Map<HistoryFileId, Integer> files() {
        return fileTable.references.files();
    }

    /** Returns the number of history files in rooms. Thread-safe. */
    public long fileCount() {
        return fileTable.fileCount.get();
    }

    /** The number of sealed events in rooms. From any thread. */
    public long sealedEvents() {
        return fileTable.events.get();
    }

    /** Returns the size of the sealed events, as retention counts it. Thread-safe. */
    public long sealedBytes() {
        return fileTable.bytes.get();
    }

    /** Returns the logical bytes of all outlines, which count as used memory. Thread-safe. */
    public long outlineBytes() {
        return fileTable.outlineBytes.get();
    }

    /** Sets the listener that is called, under the lock, when {@link #isSealDue} becomes true. */
    public void onSealDue(Runnable listener) {
        fileTable.candidates.onDue(listener);
    }

    /** Sets the listener that is called, under the lock, at once and when {@link #hasSealable} has changed. */
    public void onSealableChange(Runnable listener) {
        fileTable.candidates.onSealableChange(listener);
    }

    /** Whether a sealable room may be above its {@code memoryBytes}. Only {@link #dueRooms} resets it. From any thread. */
    public boolean isSealDue() {
        return fileTable.candidates.isDue();
    }

    /** Whether {@link #largestSealable} may return a room; false is certain. Thread-safe. */
    public boolean hasSealable() {
        return fileTable.candidates.hasSealable();
    }

    /** Whether {@link #resealable} may return any room; false is certain. Thread-safe. */
    public boolean hasResealable() {
        return fileTable.candidates.hasResealable();
    }

    /** Sets the {@code memoryBytes} of the rooms that have none, including existing rooms. */
    public void setDefaultMemoryBytes(ToLongFunction<StreamRoom> bytes) {
        fileTable.defaultMemoryBytes = bytes;
        streamStore.roomIndex().all().forEach(fileTable.candidates::onRoomChanged);
    }

    /** Returns a room's own {@code memoryBytes}, or else the default; 0 if its events stay in memory. */
    public long memoryBytes(StreamRoom room) {
        return fileTable.memoryBytes(room);
    }

    /** Returns the rooms of all databases that are above their {@link #memoryBytes}, and fill a regular file. */
    public List<StreamRoom> dueRooms() {
        return fileTable.candidates.due();
    }

    /** Returns the room whose seal frees about the most memory, even if it is below its limit; null if there is none. */
    public @Nullable StreamRoom largestSealable() {
        return fileTable.candidates.largest();
    }

    /** Returns the size class of {@link #largestSealable}, by which shards are compared. Thread-safe. */
    public long highestSizeClass() {
        return fileTable.candidates.highestSizeClass();
    }

    /** Estimates the memory that sealing all rooms would free. Thread-safe. */
    public long sealableBytes() {
        return fileTable.candidates.totalBytes();
    }

    /** Returns the rooms of all databases with a history file that still contains the fields of removed events. */
    public List<StreamRoom> resealable() {
        // NEVER is later than any removal time, so every file with a removed event qualifies.
        return fileTable.candidates.resealable(room -> nextReseal(room, SealedHistoryFile.NEVER, ANY_FILE) != null);
    }

    /**
     * Returns the operation that seals a room's next history file. Returns null if the room has at most
     * {@code keepBytes} in memory, or too little for a file.
     */
    public @Nullable Seal nextSeal(StreamRoom room, long keepBytes, HistoryFileId fileId) {
        return memoryBytes(room) == 0 ? null : RoomSealExecutor.planSeal(room, keepBytes, fileId);
    }

    /** Returns the operation that seals a room with its last chunk. The room must have an event in memory. */
    public Seal wholeRoomSeal(StreamRoom room, HistoryFileId fileId) {
        return RoomSealExecutor.planOldestChunks(room, FILE_BYTES_MAX, fileId, /* includesLastChunk= */ true);
    }

    /**
     * Returns the operation that reseals a room's next history file, or null if none is due. A file that only dead
     * letters refer to is due at once.
     *
     * @param removedBefore a file is due if one of its events was removed before this shard time
     */
    public @Nullable Reseal nextReseal(StreamRoom room, long removedBefore, HistoryFileId fileId) {
        return nextReseal(room, file -> file.erasurePendingSince() < removedBefore, _ -> true, fileId);
    }

    /** Returns the next due reseal, skipping the history files that cannot be read. */
    public @Nullable Reseal nextReseal(
            StreamRoom room,
            Predicate<SealedHistoryFile> isDue,
            Predicate<HistoryFileId> isReadable,
            HistoryFileId fileId) {
        return RoomSealExecutor.planReseal(room, isDue, isReadable, fileId);
    }

    /** Whether {@link #planMerges} may find a merge; false is certain. Thread-safe. */
    public boolean hasMergeable(HistoryMergePolicy policy) {
        return fileTable.merges.hasCandidates(policy);
    }

    /**
     * Examines a few of the rooms that have got small files, and returns their merges. A merge that is not executed is
     * planned again later. A file that cannot be read is part of none.
     *
     * @param isSharedWithOtherShard whether a copy of the room in another shard refers to a file
     */
    public List<PlannedMerge> planMerges(
            HistoryMergePolicy policy,
            Predicate<HistoryFileId> isReadable,
            Predicate<HistoryFileId> isSharedWithOtherShard,
            Supplier<HistoryFileId> fileIds) {
        RoomMergePlanner.SourceFilter filter = (mergePolicy, room, file) -> isReadable.test(file.id())
                && (mergePolicy.mergesSharedFiles()
                        || !(isSharedWithOtherShard.test(file.id()) || isSharedWithOtherRoom(room, file)));
        return fileTable.merges.plan(policy, filter, fileIds);
    }

    /** Whether another room of this shard, such as a copy, also refers to a file of this room. */
    public boolean isSharedWithOtherRoom(StreamRoom room, SealedHistoryFile file) {
        RoomConsumerGroups groups = room.groups;
        int deadLetters = groups == null
                ? 0
                : groups.retainedEvents()
                        .eventsSealedIn(file.id(), file.baseOffset())
                        .size();
        return fileTable.references.count(file.id()) > 1 + deadLetters;
    }

    /**
     * While enabled, every read of sealed fields is a cache miss, and {@link #stage} lowers no count. Disable it before
     * releasing the lock.
     */
    public void forceCacheMisses(boolean enabled) {
        fileTable.fieldReader.forcesMisses = enabled;
    }

    /**
     * Copies the sealed fields that a group's read or claim will deliver, so that no cache miss can occur while it
     * changes the state. Call it directly before the operation is applied, under the same lock and with the same time.
     * Without it, the sink receives outlines. The operation must be one that {@linkplain OperationType#deliversEvents
     * delivers events}.
     *
     * <p>If a miss occurs after a full batch of file ranges (about 32 MiB) was staged, this does not throw, but lowers
     * the count in the encoded operation to the staged events. A claim by ids has no count, and needs all of its
     * events.
     *
     * @throws HistoryFileCacheMissException if fields must be loaded first; nothing has changed
     */
    public void stage(long operation, long now) {
        if (fileTable.references.isEmpty()) {
            return;
        }
        fileTable.fieldReader.unstage();
        StreamRoom room = streamStore
                .roomIndex()
                .of(EncodedOperation.database(operation))
                .rooms
                .find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        RoomConsumerGroups groups = room == null ? null : room.groups;
        SharedConsumerGroup group =
                groups == null ? null : groups.find(body.wrap(operation).nextBytesAddress(), body.lastBytesLength());
        if (groups != null && group != null && (group.room.historyFiles != null || groups.hasRetainedEvents())) {
            new GroupDeliveryStager(fileTable.fieldReader, group, body)
                    .stage(EncodedOperation.type(operation), Math.max(now, shardTime.getAsLong()));
        }
    }
}
