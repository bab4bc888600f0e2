package io.synap.engine.stream;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.ImageVersionedValue;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.tiering.RunOwner;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.operation.EpochSequenceNumbers;
import io.synap.protocol.tiering.RunCacheMissException;
import org.jspecify.annotations.Nullable;

/**
 * A room: finds its events by offset, id and time. Confined to its shard's lock. Addresses of events are valid until an
 * event is appended or removed.
 *
 * <p>Offsets count up from 0 and are never reused. Ids are two unsigned numbers, milliseconds and a sequence number,
 * and rise with the offsets. Removed events leave gaps, which all methods skip. Reading is done in slices: each call is
 * limited and returns where to continue. Events that are removed in between are skipped too.
 *
 * <p>Methods that return a single event return an outline if it is sealed, see {@link #withFields}. Its address is valid while at most
 * seven other sealed chunks of the shard are used.
 */
public final class StreamRoom extends RoomChunks implements NameTableEntry, RunOwner {
    /** The logical size of a room without its name and events. */
    static final int OVERHEAD_BYTES = 352;

    /**
     * The retention settings; 0 means no limit.
     *
     * @param eventsMax the maximum number of events
     * @param bytesMax the maximum size of the events in bytes
     * @param ageMillisMax how long events are kept
     * @param compacted whether an event replaces earlier ones with the same key, for events after this was switched on
     * @param memoryBytes the size of the events above which the oldest ones are sealed, see {@link ShardHistory}
     */
    public record Config(long eventsMax, long bytesMax, long ageMillisMax, boolean compacted, long memoryBytes) {
        public static final Config UNBOUNDED = new Config(0, 0, 0, false);

        public Config(long eventsMax, long bytesMax, long ageMillisMax, boolean compacted) {
            this(eventsMax, bytesMax, ageMillisMax, compacted, 0);
        }

        boolean isBounded() {
            return (eventsMax | bytesMax | ageMillisMax) != 0;
        }
    }

    private final ShardStreamStore space;
    private final ImageVersionedValue<QualifiedRoomName> place;
    /** Its number in the shard's table of rooms on this copy. */
    final int number;

    /** 0 until it is known, while an image is restored. */
    long epoch;

    long created;
    long expiresAt;
    Config config = Config.UNBOUNDED;
    /** Events from this offset on are compacted, if the room is compacted. */
    long compactedFrom;

    long nextOffset;
    /** Whether its last events may have been lost, so the next event must not reuse their offsets and ids. */
    boolean skips;

    long lastMillis;
    long lastNumber;
    long removedMillis;
    long removedNumber;
    long entriesAdded;
    /** Events before this offset were removed because they were the oldest. */
    long trimmedTo;

    long length;
    long bytes;
    /** When its oldest event becomes too old, as in the index of deadlines; Long.MAX_VALUE if it is not there. */
    long deadline = Long.MAX_VALUE;

    @Nullable
    RoomConsumerGroups groups;

    @Nullable
    CompactionKeyIndex keys;

    StreamRoom(ShardStreamStore space, RoomTable table, byte[] name, int number) {
        this.space = space;
        this.place = new ImageVersionedValue<>(new QualifiedRoomName(table, name));
        this.number = number;
    }

    @Override
    public byte[] name() {
        return place.get().name;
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

    void moveTo(RoomTable table, byte[] name) {
        place.set(new QualifiedRoomName(table, name), space.units());
    }

    RoomTable table() {
        return place.get().table;
    }

    @Override
    public long itemBytes(long bodyBytes) {
        return ShardImageBuffer.itemBytes(0, place.inImage(space.units()).name.length, bodyBytes);
    }

    @Override
    public ShardImageItemWriter beginItem(ShardImageBuffer target, byte type) {
        QualifiedRoomName then = place.inImage(space.units());
        ShardImageItemWriter body = target.begin(0, type, then.name);
        target.database(then.table.database.inImage(space.units()));
        return body;
    }

    /** Distinguishes the room from other rooms that had its name: a shard never uses an epoch twice. */
    public long epoch() {
        return epoch;
    }

    /** When it was created, in milliseconds since 1970. */
    public long created() {
        return created;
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
        RoomConsumerGroups present = groups;
        return present != null && (present.protectedOffset() < nextOffset || present.nextProtectedDead(0) >= 0);
    }

    /** The offset of the oldest event; {@link #nextOffset} if there is none. */
    public long firstOffset() {
        if (runs != null) {
            return runs.firstOffset();
        }
        return chunkCount() == 0 ? nextOffset : StoredStreamEvent.offset(chunk(0).firstEvent());
    }

    /** The offset after the last event. The next event gets it, unless events may have been lost in between. */
    public long nextOffset() {
        return nextOffset;
    }

    /** The offset that an event would get now. */
    public long appendOffset() {
        return skips ? nextOffset + EpochSequenceNumbers.SKIPPED : nextOffset;
    }

    /** The number of events from this offset on, including removed ones. */
    public long countFrom(long offset) {
        return countFrom(offset, firstOffset(), nextOffset, length);
    }

    /** As above, for a room with these bounds and this number of events. */
    public static long countFrom(long offset, long first, long next, long length) {
        if (offset >= next) {
            return 0;
        }
        long from = Math.max(offset, first);
        // Without gaps the count is exact, also above two billion.
        return next - first == length ? next - from : EpochSequenceNumbers.count(from, next);
    }

    /** Counts existing events from this offset on. */
    long lengthFrom(long offset) {
        if (length == countFrom(firstOffset())) {
            return countFrom(offset);
        }
        int at = chunkOf(offset);
        int before = chunk(at).ceiling(offset);
        if (runs != null && at < sealedChunks) {
            return length - runs.lengthBefore(at) - before;
        }
        // Groups are usually near one of the ends.
        boolean isEarly = at - sealedChunks < chunkCount() - at;
        long others = isEarly ? sealedLength() : 0;
        for (int other = isEarly ? sealedChunks : at + 1; other < (isEarly ? at : chunkCount()); other++) {
            others += chunk(other).count();
        }
        return isEarly ? length - others - before : others + chunk(at).count() - before;
    }

    /**
     * Whether the room ever had an event with this offset, even if it was removed. The result is false for events that
     * were lost in a crash, and for an event that was removed individually and was the last one before a crash.
     */
    public boolean had(long offset) {
        if (offset < 0 || offset >= nextOffset) {
            return false;
        }
        if (offset < trimmedTo) {
            return true;
        }
        long there = ceiling(offset);
        return EpochSequenceNumbers.isUnbroken(offset, there < 0 ? nextOffset - 1 : there);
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
        return runs == null ? 0 : runs.length();
    }

    /** The part of {@link #bytes} that is sealed. */
    public long sealedBytes() {
        return runs == null ? 0 : runs.bytes();
    }

    /** The part of {@link #bytes} that is in memory. */
    public long unsealedBytes() {
        return bytes - sealedBytes();
    }

    /** The logical bytes that the sealed events take in memory. */
    public long outlineBytes() {
        return runs == null ? 0 : runs.usedBytes();
    }

    /** The milliseconds of the highest id ever used; 0-0 if there was none. */
    public long lastIdMillis() {
        return lastMillis;
    }

    public long lastIdNumber() {
        return lastNumber;
    }

    /** The milliseconds of the highest id of an event that was removed individually; 0-0 if there was none. */
    public long removedIdMillis() {
        return removedMillis;
    }

    public long removedIdNumber() {
        return removedNumber;
    }

    /** The entries-added count, or the number that was set instead. */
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
        return keys == null ? 0 : keys.find(this, key, length);
    }

    /** The event with this offset; 0 if there is none. */
    public long event(long offset) {
        int at = chunkOf(offset);
        if (at < 0) {
            return 0;
        }
        return chunk(at).find(offset);
    }

    /** The event with this id; 0 if there is none. */
    long eventWithId(long millis, long number) {
        long offset = ceilingOfId(millis, number);
        long event = offset < 0 ? 0 : event(offset);
        return event != 0 && StoredStreamEvent.compareId(event, millis, number) == 0 ? event : 0;
    }

    /** The lowest offset of an event that is not below this one; -1 if there is none. */
    public long ceiling(long offset) {
        int at = Math.max(0, chunkOf(offset));
        for (; at < chunkCount(); at++) {
            StreamEventChunk chunk = chunk(at);
            int place = chunk.ceiling(offset);
            if (place < chunk.count()) {
                return StoredStreamEvent.offset(chunk.event(place));
            }
        }
        return -1;
    }

    /** The highest offset of an event that is not above this one; -1 if there is none. */
    public long floor(long offset) {
        int at = chunkOf(offset);
        if (at < 0) {
            return -1;
        }
        StreamEventChunk chunk = chunk(at);
        int place = chunk.ceiling(offset);
        if (place < chunk.count() && StoredStreamEvent.offset(chunk.event(place)) == offset) {
            return offset;
        }
        return place > 0 ? StoredStreamEvent.offset(chunk.event(place - 1)) : lastOffsetBefore(at);
    }

    /** The offset of the first event whose id is not below this one; -1 if there is none. */
    public long ceilingOfId(long millis, long number) {
        int at = Math.max(0, chunkOfId(millis, number));
        for (; at < chunkCount(); at++) {
            StreamEventChunk chunk = chunk(at);
            int place = chunk.ceilingOfId(millis, number);
            if (place < chunk.count()) {
                return StoredStreamEvent.offset(chunk.event(place));
            }
        }
        return -1;
    }

    /** The offset of the last event whose id is not above this one; -1 if there is none. */
    public long floorOfId(long millis, long number) {
        int at = chunkOfId(millis, number);
        if (at < 0) {
            return -1;
        }
        StreamEventChunk chunk = chunk(at);
        int place = chunk.ceilingOfId(millis, number);
        if (place < chunk.count() && StoredStreamEvent.compareId(chunk.event(place), millis, number) == 0) {
            return StoredStreamEvent.offset(chunk.event(place));
        }
        return place > 0 ? StoredStreamEvent.offset(chunk.event(place - 1)) : lastOffsetBefore(at);
    }

    /** The offset of the first event that was appended at this time or later; -1 if there is none. */
    public long ceilingOfTime(long time) {
        int at = chunkOfTime(time);
        if (at == chunkCount()) {
            return -1;
        }
        StreamEventChunk chunk = chunk(at);
        return StoredStreamEvent.offset(chunk.event(chunk.ceilingOfTime(time)));
    }

    /**
     * The event with its fields; 0 for 0. If it was an outline, the result is valid until the fields of another sealed event of the shard
     * are read.
     *
     * @throws RunCacheMissException if its fields must be loaded first
     */
    public long withFields(long event) {
        return RoomSliceReader.withFields(this, event);
    }

    /**
     * Passes events with their fields to the sink in order, from one offset to another, both inclusive. It stops after {@code most}
     * events, when their size reaches {@code bytesMost}, or before a sealed event whose fields are not in the cache.
     *
     * @return the offset to continue from, or -1 if there are no more events up to the current end
     * @throws RunCacheMissException if the fields of the first event must be loaded
     */
    public long read(long from, long to, int most, long bytesMost, OperationResultSink sink) {
        return RoomSliceReader.read(this, from, to, most, bytesMost, true, sink);
    }

    /** Like {@link #read}, but backwards: from an offset down to another, both inclusive. */
    public long readBack(long from, long to, int most, long bytesMost, OperationResultSink sink) {
        return RoomSliceReader.readBack(this, from, to, most, bytesMost, true, sink);
    }

    /** Like {@link #read}, but sealed events are passed as outlines, so it never misses. */
    public long readOutlines(long from, long to, int most, long bytesMost, OperationResultSink sink) {
        return RoomSliceReader.read(this, from, to, most, bytesMost, false, sink);
    }

    private long lastOffsetBefore(int chunk) {
        return chunk == 0 ? -1 : StoredStreamEvent.offset(chunk(chunk - 1).lastEvent());
    }

    @Override
    StreamEventChunk decode(SealedRun run, int at) {
        return space.runs.decoded.get(this, run, at);
    }

    ShardStreamStore space() {
        return space;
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
