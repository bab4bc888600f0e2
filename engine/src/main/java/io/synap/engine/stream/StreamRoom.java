package io.synap.engine.stream;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.ImageVersionedValue;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.tiering.HistoryFileOwner;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import org.jspecify.annotations.Nullable;

/**
 * A room: an append-only event stream that is searched by offset, id and time. Confined to its shard's lock. Addresses
 * of events are valid until an event is appended or removed.
 *
 * <p>Offsets count up from 0 and are never reused. Ids are two unsigned numbers, milliseconds and a sequence number, as
 * in Redis Streams, and increase with the offsets. Removed events leave gaps, which all methods skip. If a crash may
 * have lost events, the next append also leaves a gap, so that their offsets are not reused. In a recovered shard, every
 * room continues at the shard's {@linkplain Incarnations incarnation}, even if it is created later. The {@link #epoch}
 * distinguishes the room from earlier rooms of the same name.
 *
 * <p>Reads proceed in slices: each call is bounded and returns the offset to continue from. Events that are removed
 * between calls are skipped.
 *
 * <p>The oldest events may be sealed, which moves their fields to history files. A method that returns a single sealed
 * event returns only its outline, see {@link #withFields}. That address is valid while at most seven other sealed
 * chunks of the shard are used.
 */
public final class StreamRoom extends RoomChunks implements NameTableEntry, HistoryFileOwner {
    /** The logical size of a room without its name and events. */
    static final int OVERHEAD_BYTES = 352;

    /**
     * The retention settings; 0 means no limit.
     *
     * @param eventsMax the maximum number of events
     * @param bytesMax the maximum size of the events in bytes
     * @param ageMillisMax how long events are kept
     * @param compacted whether an event replaces earlier ones with the same key
     * @param memoryBytes the size of the events above which the oldest ones are sealed, see {@link ShardHistory}
     */
    public record Config(long eventsMax, long bytesMax, long ageMillisMax, boolean compacted, long memoryBytes) {
        public static final Config UNBOUNDED =
                new Config(/* eventsMax= */ 0, /* bytesMax= */ 0, /* ageMillisMax= */ 0, /* compacted= */ false);

        public Config(long eventsMax, long bytesMax, long ageMillisMax, boolean compacted) {
            this(eventsMax, bytesMax, ageMillisMax, compacted, 0);
        }

        boolean isBounded() {
            return (eventsMax | bytesMax | ageMillisMax) != 0;
        }
    }

    private final ShardStreamStore store;

    /**
     * The database and name. After a rename, open snapshots still see the value from the time at which they were
     * opened.
     */
    private final ImageVersionedValue<QualifiedRoomName> qualifiedName;
    /** The room's number in the shard's table, which is local to this replica. */
    final int number;

    /**
     * The sequence number of the operation that created the room. During a restore it is 0 until the room's metadata is
     * read.
     */
    long epoch;

    long createdMillis;
    long expiresAt;
    Config config = Config.UNBOUNDED;
    /** Events from this offset on are compacted, if the room is compacted. */
    long compactedFrom;

    /** Whether the {@link RoomCompactor} is moving {@link #compactedFrom} towards the oldest event. */
    boolean isCompactionPending;

    long nextOffset;
    /** Whether its last events may have been lost, so the next event must not reuse their offsets and ids. */
    boolean skipPending;

    long lastIdMillis;
    long lastIdNumber;
    long maxDeletedIdMillis;
    long maxDeletedIdNumber;
    long entriesAdded;
    /** Events before this offset were trimmed. */
    long trimmedTo;

    long length;
    long bytes;
    /**
     * The time at which the oldest event exceeds the age limit, as scheduled; Long.MAX_VALUE if it is not scheduled.
     */
    long retentionDeadline = Long.MAX_VALUE;

    /** The serial number of the last transaction that has a {@link RoomBeforeImage} of this room. */
    long journalSerial;

    @Nullable
    RoomConsumerGroups groups;

    @Nullable
    CompactionKeyIndex compactionIndex;

    StreamRoom(ShardStreamStore store, RoomTable table, byte[] name, int number) {
        this.store = store;
        this.qualifiedName = new ImageVersionedValue<>(new QualifiedRoomName(table, name));
        this.number = number;
    }

    @Override
    public byte[] name() {
        return qualifiedName.get().name;
    }

    public int database() {
        return table().database.get();
    }

    /** When the room expires as a whole; 0 for never. */
    public long expiresAt() {
        return expiresAt;
    }

    /** Whether its deadline has passed. It stays in the state until an operation removes it. */
    public boolean isExpired(long now) {
        return expiresAt != 0 && expiresAt <= now;
    }

    void setDatabaseAndName(RoomTable table, byte[] name) {
        qualifiedName.set(new QualifiedRoomName(table, name), store.units());
    }

    RoomTable table() {
        return qualifiedName.get().table;
    }

    @Override
    public long itemBytes(long bodyBytes) {
        return ShardImageBuffer.itemBytes(0, qualifiedName.inImage(store.units()).name.length, bodyBytes);
    }

    @Override
    public ShardImageItemWriter beginItem(ShardImageBuffer target, byte type) {
        QualifiedRoomName nameInImage = qualifiedName.inImage(store.units());
        ShardImageItemWriter body = target.begin(0, type, nameInImage.name);
        target.database(nameInImage.table.database.inImage(store.units()));
        return body;
    }

    /** Distinguishes the room from other rooms that had its name: a shard never uses an epoch twice. */
    public long epoch() {
        return epoch;
    }

    /** When it was created, in milliseconds since 1970. */
    public long createdMillis() {
        return createdMillis;
    }

    public Config config() {
        return config;
    }

    /** Its shared groups; null if it has none. */
    public @Nullable RoomConsumerGroups groups() {
        return groups;
    }

    /** Whether a group protects some of its events from retention. */
    public boolean hasProtectedEvents() {
        RoomConsumerGroups roomGroups = groups;
        return roomGroups != null
                && (roomGroups.protectedOffset() < nextOffset || roomGroups.nextProtectedDeadLetter(0) >= 0);
    }

    /** The offset of the oldest event; {@link #nextOffset} if there is none. */
    public long firstOffset() {
        if (historyFiles != null) {
            return historyFiles.firstOffset();
        }
        return chunkCount() == 0 ? nextOffset : StoredStreamEvent.offset(chunk(0).firstEvent());
    }

    /** The offset after the last event. The next event gets it, unless events may have been lost in between. */
    public long nextOffset() {
        return nextOffset;
    }

    /** The offset that an event would get now. */
    public long appendOffset() {
        return skipPending ? store.incarnation.skipLost(nextOffset) : Math.max(nextOffset, store.incarnation.start());
    }

    /** Whether a recovery may have lost an event at this offset, which no later event will get. */
    public boolean isSkippedByRecovery(long offset) {
        return offset >= nextOffset && offset < store.incarnation.start();
    }

    /** The number of events from this offset on, which may include removed ones. */
    public long countOffsetsFrom(long offset) {
        if (Incarnations.isRecovered(nextOffset) && nextOffset - offset > length) {
            long next = ceiling(offset);
            return next < 0 ? 0 : countLiveEventsFrom(next);
        }
        return countOffsetsFrom(offset, firstOffset(), nextOffset, length);
    }

    /**
     * Like {@link #countOffsetsFrom(long)}, for a room with these bounds and this number of events. The result is an
     * estimate if the offset lies within the gap before an incarnation, or between two such gaps.
     */
    public static long countOffsetsFrom(long offset, long first, long next, long length) {
        if (offset >= next) {
            return 0;
        }
        long from = Math.max(offset, first);
        if (Incarnations.isRecovered(next) && next - from > length) {
            return from - first < length ? length - (from - first) : length;
        }
        // A room without gaps needs only a subtraction. Otherwise the offsets that were skipped after a crash must be
        // left out of the count.
        return next - first == length ? next - from : EpochSequenceNumbers.count(from, next);
    }

    /** Counts existing events from this offset on. */
    long countLiveEventsFrom(long offset) {
        // No event was removed from the middle, so the offsets give the count.
        if (length == EpochSequenceNumbers.count(firstOffset(), nextOffset) || length == nextOffset - firstOffset()) {
            return countOffsetsFrom(offset, firstOffset(), nextOffset, length);
        }
        int chunkIndex = chunkOf(offset);
        int eventsBeforeInChunk = chunk(chunkIndex).ceilingIndex(offset);
        // The first sealedChunks chunks belong to history files, which keep their own counts.
        if (historyFiles != null && chunkIndex < sealedChunks) {
            return length - historyFiles.lengthBefore(chunkIndex) - eventsBeforeInChunk;
        }
        // Counts from the nearer end, because groups are usually near the start or the end.
        boolean isNearStart = chunkIndex - sealedChunks < chunkCount() - chunkIndex;
        long eventsInOtherChunks = isNearStart ? sealedLength() : 0;
        for (int other = isNearStart ? sealedChunks : chunkIndex + 1;
                other < (isNearStart ? chunkIndex : chunkCount());
                other++) {
            eventsInOtherChunks += chunk(other).count();
        }
        return isNearStart
                ? length - eventsInOtherChunks - eventsBeforeInChunk
                : eventsInOtherChunks + chunk(chunkIndex).count() - eventsBeforeInChunk;
    }

    /**
     * Whether the room ever had an event with this offset, even if it was removed. The result is false for events that
     * were lost in a crash, and for an event that was removed individually and was the last one before a crash.
     */
    public boolean everContained(long offset) {
        if (offset < 0 || offset >= nextOffset) {
            return false;
        }
        if (offset < trimmedTo) {
            return true;
        }
        long nextExisting = ceiling(offset);
        long next = nextExisting < 0 ? nextOffset - 1 : nextExisting;
        long incarnation = store.incarnation.start();
        // The offset was used unless the gap of a crash or a recovery lies between it and the next existing event.
        return EpochSequenceNumbers.isContiguous(offset, next) && (offset >= incarnation || next < incarnation);
    }

    /**
     * The offset after the last event that retention or a trim has removed; 0 if there was none. Events missing from
     * there on were removed individually, or replaced by a later event with the same key.
     */
    public long trimmedTo() {
        return trimmedTo;
    }

    /** The number of events. */
    public long length() {
        return length;
    }

    /** The size of the events, as retention counts it. */
    public long bytes() {
        return bytes;
    }

    /** The number of sealed events. */
    public long sealedLength() {
        return historyFiles == null ? 0 : historyFiles.length();
    }

    /** The part of {@link #bytes} that is sealed. */
    public long sealedBytes() {
        return historyFiles == null ? 0 : historyFiles.bytes();
    }

    /** The part of {@link #bytes} that is in memory. */
    public long unsealedBytes() {
        return bytes - sealedBytes();
    }

    /** The logical bytes that the sealed events take in memory. */
    public long outlineBytes() {
        return historyFiles == null ? 0 : historyFiles.usedBytes();
    }

    /** The milliseconds of the highest id ever used; 0-0 if there was none. */
    public long lastIdMillis() {
        return lastIdMillis;
    }

    public long lastIdNumber() {
        return lastIdNumber;
    }

    /** The milliseconds of the highest id of an event that was removed individually; 0-0 if there was none. */
    public long maxDeletedIdMillis() {
        return maxDeletedIdMillis;
    }

    public long maxDeletedIdNumber() {
        return maxDeletedIdNumber;
    }

    /** The number of events ever added, like entries-added in Redis. XSETID can overwrite it. */
    public long entriesAdded() {
        return entriesAdded;
    }

    /** The oldest event; 0 if there is none. */
    public long firstEvent() {
        return chunkCount() == 0 ? 0 : chunk(0).firstEvent();
    }

    /** The newest event; 0 if there is none. */
    public long lastEvent() {
        return chunkCount() == 0 ? 0 : chunk(chunkCount() - 1).lastEvent();
    }

    /** The event with this key in a compacted room; 0 if there is none. */
    public long eventWithKey(long key, int length) {
        return compactionIndex == null ? 0 : compactionIndex.find(this, key, length);
    }

    /** The event with this offset; 0 if there is none. */
    public long event(long offset) {
        int chunkIndex = chunkOf(offset);
        if (chunkIndex < 0) {
            return 0;
        }
        return chunk(chunkIndex).find(offset);
    }

    /** The event with this id; 0 if there is none. */
    long eventWithId(long idMillis, long number) {
        long offset = ceilingOfId(idMillis, number);
        long event = offset < 0 ? 0 : event(offset);
        return event != 0 && StoredStreamEvent.compareId(event, idMillis, number) == 0 ? event : 0;
    }

    /** The lowest offset of an event that is not below this one; -1 if there is none. */
    public long ceiling(long offset) {
        int chunkIndex = Math.max(0, chunkOf(offset));
        for (; chunkIndex < chunkCount(); chunkIndex++) {
            StreamEventChunk chunk = chunk(chunkIndex);
            int index = chunk.ceilingIndex(offset);
            if (index < chunk.count()) {
                return StoredStreamEvent.offset(chunk.event(index));
            }
        }
        return -1;
    }

    /** The highest offset of an event that is not above this one; -1 if there is none. */
    public long floor(long offset) {
        int chunkIndex = chunkOf(offset);
        if (chunkIndex < 0) {
            return -1;
        }
        StreamEventChunk chunk = chunk(chunkIndex);
        int index = chunk.ceilingIndex(offset);
        if (index < chunk.count() && StoredStreamEvent.offset(chunk.event(index)) == offset) {
            return offset;
        }
        return index > 0 ? StoredStreamEvent.offset(chunk.event(index - 1)) : lastOffsetBefore(chunkIndex);
    }

    /** The offset of the first event whose id is not below this one; -1 if there is none. */
    public long ceilingOfId(long idMillis, long number) {
        int chunkIndex = Math.max(0, chunkOfId(idMillis, number));
        for (; chunkIndex < chunkCount(); chunkIndex++) {
            StreamEventChunk chunk = chunk(chunkIndex);
            int index = chunk.ceilingIndexOfId(idMillis, number);
            if (index < chunk.count()) {
                return StoredStreamEvent.offset(chunk.event(index));
            }
        }
        return -1;
    }

    /** The offset of the last event whose id is not above this one; -1 if there is none. */
    public long floorOfId(long idMillis, long number) {
        int chunkIndex = chunkOfId(idMillis, number);
        if (chunkIndex < 0) {
            return -1;
        }
        StreamEventChunk chunk = chunk(chunkIndex);
        int index = chunk.ceilingIndexOfId(idMillis, number);
        if (index < chunk.count() && StoredStreamEvent.compareId(chunk.event(index), idMillis, number) == 0) {
            return StoredStreamEvent.offset(chunk.event(index));
        }
        return index > 0 ? StoredStreamEvent.offset(chunk.event(index - 1)) : lastOffsetBefore(chunkIndex);
    }

    /** The offset of the first event that was appended at this time or later; -1 if there is none. */
    public long ceilingOfTime(long time) {
        int chunkIndex = chunkOfTime(time);
        if (chunkIndex == chunkCount()) {
            return -1;
        }
        StreamEventChunk chunk = chunk(chunkIndex);
        return StoredStreamEvent.offset(chunk.event(chunk.ceilingIndexOfTime(time)));
    }

    /**
     * Returns the address of the event with its fields, or 0 if the argument is 0. For a sealed event, the result is a
     * copy that is valid until the fields of another sealed event of the shard are read.
     *
     * @throws HistoryFileCacheMissException if its fields must be loaded first
     */
    public long withFields(long event) {
        return RoomSliceReader.withFields(this, event);
    }

    /**
     * Passes events with their fields to the sink in order, from one offset to another, both inclusive. It stops after
     * {@code countMax} events, when their size reaches {@code bytesMax}, or before a sealed event whose fields are not
     * in the cache.
     *
     * @return the offset to continue from, or -1 if there are no more events up to the current end
     * @throws HistoryFileCacheMissException if the fields of the first event must be loaded
     */
    public long read(long from, long to, int countMax, long bytesMax, OperationResultSink sink) {
        return RoomSliceReader.read(this, from, to, countMax, bytesMax, /* withFields= */ true, sink);
    }

    /** Like {@link #read}, but backwards: from an offset down to another, both inclusive. */
    public long readBackwards(long from, long to, int countMax, long bytesMax, OperationResultSink sink) {
        return RoomSliceReader.readBack(this, from, to, countMax, bytesMax, /* withFields= */ true, sink);
    }

    /**
     * Like {@link #read}, but passes sealed events as outlines (offset, id, time and size, without fields), so it never
     * needs the disk.
     */
    public long readOutlines(long from, long to, int countMax, long bytesMax, OperationResultSink sink) {
        return RoomSliceReader.read(this, from, to, countMax, bytesMax, /* withFields= */ false, sink);
    }

    private long lastOffsetBefore(int chunk) {
        return chunk == 0 ? -1 : StoredStreamEvent.offset(chunk(chunk - 1).lastEvent());
    }

    @Override
    StreamEventChunk decode(SealedHistoryFile file, int chunkIndex) {
        return store.historyFiles.decodedChunks.get(this, file, chunkIndex);
    }

    ShardStreamStore store() {
        return store;
    }

    @Override
    protected long imageBytes() {
        return RoomImageCodec.bytes(this);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        RoomImageCodec.write(this, target);
    }

    /** The database and the name of a room. Immutable. */
    private static final class QualifiedRoomName {
        final RoomTable table;
        final byte[] name;

        QualifiedRoomName(RoomTable table, byte[] name) {
            this.table = table;
            this.name = name;
        }
    }
}
