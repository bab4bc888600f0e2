package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SizeClasses;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationType;
import org.jspecify.annotations.Nullable;

/**
 * Several hundred consecutive events of a room in one block. Confined to its shard's lock.
 *
 * <pre>
 *  0  i64  the chunk's number in the shard, negated to distinguish it from an address
 *  8  i64  offset of the first event ever added
 * 16  i64  milliseconds of its id
 * 24  events, see {@link StoredStreamEvent}
 *     free space
 *     for each event, from the block's end downwards: u16 its start
 * </pre>
 *
 * <p>When an event is removed, its slot in the directory at the block's end is deleted. Its bytes stay until they are
 * more than half of the block; then the block is written again. Whether a chunk accepts another event does not depend
 * on this, so every copy has the same chunks.
 */
final class StreamEventChunk extends CopyOnWriteUnit {
    private static final int BASE_OFFSET_FIELD = 8;
    private static final int EVENT_LENGTH_OFFSET = 2;
    private static final int BASE_MILLIS_OFFSET = 16;
    private static final int OFFSET_DELTA_FIELD = 4;
    private static final int EVENT_MILLIS_DELTA_OFFSET = 8;
    static final int SLOT_BYTES = 2;
    /** The logical size of a chunk in addition to its events, including free space from growing. */
    static final int OVERHEAD_BYTES = 256;
    /** The maximum number of events in a chunk, including removed ones. */
    static final int EVENTS_MAX = 512;

    static final int HEADER_BYTES = 24;
    private static final int BLOCK_BYTES_MIN = 192;
    private static final int BLOCK_BYTES_MAX = 32_736;
    static final int APPENDED_BYTES_MAX = BLOCK_BYTES_MAX - HEADER_BYTES;

    final StreamRoom room;
    final long baseOffset;
    /** Whether the chunk holds events that were trimmed from the room, but are kept because they are dead letters. */
    private final boolean holdsRetainedDeadLetters;
    /** Its number in the shard's table of chunks. */
    int number;

    long block;
    private int capacity;
    /** The used bytes from the start of the block. */
    private int writeOffset;
    /** The size of all events ever added, with their slots. */
    private int appendedBytes;
    /**
     * The directory slots from {@code firstSlot} (inclusive) to {@code endSlot} (exclusive) belong to existing events.
     */
    private int firstSlot;

    private int endSlot;
    /** The size of the existing events in the block. */
    private int liveBytes;
    /** The logical size of the existing events, see {@link StoredStreamEvent#bytes}. */
    long bytes;

    /**
     * Whether the chunk holds a single event whose fields are stored outside the block. Such a chunk accepts no other
     * event.
     */
    private boolean holdsLargeEvent;
    /** The approximate size of an index item. Items are added in random order, so nodes are two thirds full. */
    static final int INDEX_ITEM_BYTES = 42;

    /** The number of items that the live events have in the correlation index and in the compaction key index. */
    int correlationItems;

    int keyItems;
    /** Whether an event refers to data outside the chunk, or an index refers to an event. */
    boolean hasExternalReferences;
    /** Whether the chunk was removed from its room. */
    boolean dropped;
    /** The history file that the chunk was decoded from, see {@link DecodedChunkCache}; null for an in-memory chunk. */
    @Nullable
    SealedHistoryFile historyFile;

    StreamEventChunk(StreamRoom room, long baseOffset, boolean holdsRetainedDeadLetters) {
        this.room = room;
        this.baseOffset = baseOffset;
        this.holdsRetainedDeadLetters = holdsRetainedDeadLetters;
    }

    static long baseOffset(long block) {
        return RawMemory.getLong(block + BASE_OFFSET_FIELD);
    }

    static long baseMillis(long block) {
        return RawMemory.getLong(block + BASE_MILLIS_OFFSET);
    }

    /** The number of the chunk in a block; negative if the block is free. */
    static long numberOf(long block) {
        return -1 - RawMemory.getLong(block);
    }

    /** The number of existing events. */
    int count() {
        return endSlot - firstSlot;
    }

    /** The logical size: its events, their items in indexes, and the chunk itself. */
    long usedBytes() {
        return OVERHEAD_BYTES + bytes + (long) INDEX_ITEM_BYTES * (correlationItems + keyItems);
    }

    /**
     * Returns the logical size of an event. A retained dead letter whose fields are on disk (sealed) counts without
     * them, because retention no longer applies to it.
     */
    long bytesOf(long event) {
        return holdsRetainedDeadLetters && StoredStreamEvent.isSealed(event)
                ? StoredStreamEvent.length(event) + (long) SLOT_BYTES
                : StoredStreamEvent.bytes(event);
    }

    /** The size of everything ever added. */
    int appendedBytes() {
        return appendedBytes;
    }

    /** An existing event by its index. */
    long event(int index) {
        return block + RawMemory.getUnsignedShort(slotAddress(firstSlot + index));
    }

    long firstEvent() {
        return event(0);
    }

    long lastEvent() {
        return event(count() - 1);
    }

    /** The index of the first existing event whose offset is not below this one; {@link #count} if there is none. */
    int ceilingIndex(long offset) {
        int low = 0;
        int high = count();
        // Try the direct index first. It is right unless events were removed from the chunk.
        long guess = offset - baseOffset - firstSlot;
        if (guess >= 0 && guess < high && StoredStreamEvent.offset(event((int) guess)) == offset) {
            return (int) guess;
        }
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.offset(event(middle)) < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The existing event with this offset; 0 if there is none. */
    long find(long offset) {
        int index = ceilingIndex(offset);
        if (index == count()) {
            return 0;
        }
        long event = event(index);
        return StoredStreamEvent.offset(event) == offset ? event : 0;
    }

    /** The index of the first existing event whose id is not below this one; {@link #count} if there is none. */
    int ceilingIndexOfId(long idMillis, long number) {
        int low = 0;
        int high = count();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.compareId(event(middle), idMillis, number) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * The index of the first existing event that was not appended before this time; {@link #count} if there is none.
     */
    int ceilingIndexOfTime(long time) {
        int low = 0;
        int high = count();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.appendTimeMillis(event(middle)) < time) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * Whether an event of this length may be added. Its id's milliseconds must also fit into 32 bits, relative to the
     * chunk's base.
     */
    boolean canHold(int length, long offset, long idMillis) {
        return !holdsLargeEvent
                && appendedBytes + length + SLOT_BYTES <= APPENDED_BYTES_MAX
                && offset - baseOffset < EVENTS_MAX
                && (idMillis - baseMillis(block)) >>> 32 == 0;
    }

    /** Allocates the block for a first event of this length. */
    void open(SlabAllocator slab, long baseMillis, int length) {
        allocate(slab, HEADER_BYTES + length + SLOT_BYTES);
        RawMemory.putLong(block + BASE_MILLIS_OFFSET, baseMillis);
        writeOffset = HEADER_BYTES;
    }

    private void allocate(SlabAllocator slab, int bytes) {
        capacity = SizeClasses.blockBytes(Math.max(BLOCK_BYTES_MIN, bytes));
        block = slab.allocate(capacity);
        RawMemory.putLong(block, -1L - number);
        RawMemory.putLong(block + BASE_OFFSET_FIELD, baseOffset);
    }

    /**
     * Reserves space for an event of this length and returns its address. The caller writes the flags, id and fields,
     * then calls {@link #commit}.
     */
    long reserve(SlabAllocator slab, int length, long offset, long idMillis) {
        int requiredBytes = writeOffset + length + (endSlot + 1) * SLOT_BYTES;
        if (requiredBytes > capacity) {
            resize(slab, Math.max(requiredBytes, Math.min(2 * capacity, BLOCK_BYTES_MAX)));
        }
        long event = block + writeOffset;
        RawMemory.putShort(event, (short) writeOffset);
        RawMemory.putShort(event + EVENT_LENGTH_OFFSET, (short) length);
        RawMemory.putShort(event + OFFSET_DELTA_FIELD, (short) (offset - baseOffset));
        RawMemory.putInt(event + EVENT_MILLIS_DELTA_OFFSET, (int) (idMillis - baseMillis(block)));
        return event;
    }

    /** Adds an event from {@link #reserve} to the chunk, after its content was written. */
    void commit(long event) {
        int length = StoredStreamEvent.length(event);
        RawMemory.putShort(slotAddress(endSlot), (short) writeOffset);
        endSlot++;
        writeOffset += length;
        appendedBytes += length + SLOT_BYTES;
        liveBytes += length;
        bytes += bytesOf(event);
        holdsLargeEvent |= StoredStreamEvent.isLarge(event);
        hasExternalReferences |= StoredStreamEvent.hasAnyFlag(
                event, StoredStreamEvent.LARGE | StoredStreamEvent.CAUSAL | StoredStreamEvent.KEYED);
    }

    /** Undoes the last {@link #commit}. The block must not have been compacted since. */
    void removeAppended() {
        long event = lastEvent();
        int length = StoredStreamEvent.length(event);
        endSlot--;
        writeOffset -= length;
        appendedBytes -= length + SLOT_BYTES;
        liveBytes -= length;
        bytes -= bytesOf(event);
        holdsLargeEvent = false;
    }

    /** Shrinks the block after its last event was added, if that saves at least an eighth. */
    void shrinkToFit(SlabAllocator slab) {
        int requiredBytes = writeOffset + endSlot * SLOT_BYTES;
        if (8 * SizeClasses.blockBytes(requiredBytes) <= 7 * capacity) {
            resize(slab, requiredBytes);
        }
    }

    private void resize(SlabAllocator slab, int newCapacity) {
        long oldBlock = block;
        int oldCapacity = capacity;
        long idMillis = baseMillis(oldBlock);
        allocate(slab, newCapacity);
        RawMemory.putLong(block + BASE_MILLIS_OFFSET, idMillis);
        RawMemory.copy(oldBlock + HEADER_BYTES, block + HEADER_BYTES, writeOffset - HEADER_BYTES);
        int directoryBytes = endSlot * SLOT_BYTES;
        RawMemory.copy(oldBlock + oldCapacity - directoryBytes, block + capacity - directoryBytes, directoryBytes);
        slab.free(oldBlock);
    }

    /** Removes an existing event by its index. Its references must already be released. */
    void remove(SlabAllocator slab, int index) {
        unlink(index);
        compactIfSparse(slab);
    }

    /** Like {@link #remove}, but the event's bytes keep their position in the block. */
    void unlink(int index) {
        long event = event(index);
        bytes -= bytesOf(event);
        liveBytes -= StoredStreamEvent.length(event);
        if (index == 0) {
            firstSlot++;
        } else {
            // The later slots move up by one, towards the end of the block.
            long from = slotAddress(endSlot - 1);
            RawMemory.copy(from, from + SLOT_BYTES, (long) (endSlot - 1 - (firstSlot + index)) * SLOT_BYTES);
            endSlot--;
        }
    }

    /** Undoes {@link #unlink} for the event at this position in the block, and returns the event's address. */
    long relink(SlabAllocator slab, int index, int position) {
        if (index == 0) {
            firstSlot--;
        } else {
            // The block may have been shrunk since the slot was deleted.
            int requiredBytes = writeOffset + (endSlot + 1) * SLOT_BYTES;
            if (requiredBytes > capacity) {
                resize(slab, requiredBytes);
            }
            long from = slotAddress(endSlot - 1);
            RawMemory.copy(from, from - SLOT_BYTES, (long) (endSlot - (firstSlot + index)) * SLOT_BYTES);
            endSlot++;
        }
        RawMemory.putShort(slotAddress(firstSlot + index), (short) position);
        long event = block + position;
        bytes += bytesOf(event);
        liveBytes += StoredStreamEvent.length(event);
        return event;
    }

    /** Writes the block again if removed events take more than half of it. */
    void compactIfSparse(SlabAllocator slab) {
        if (count() > 0 && 2 * liveBytes < writeOffset - HEADER_BYTES && capacity > BLOCK_BYTES_MIN) {
            compact(slab);
        }
    }

    /** Copies the existing events to a block of the right size. */
    private void compact(SlabAllocator slab) {
        long oldBlock = block;
        int count = count();
        int newCapacity = HEADER_BYTES + liveBytes + count * SLOT_BYTES;
        int oldFirstSlot = firstSlot;
        int oldCapacity = capacity;
        long idMillis = baseMillis(oldBlock);
        allocate(slab, newCapacity);
        RawMemory.putLong(block + BASE_MILLIS_OFFSET, idMillis);
        long at = block + HEADER_BYTES;
        for (int i = 0; i < count; i++) {
            long event = oldBlock
                    + RawMemory.getUnsignedShort(oldBlock + oldCapacity - (long) (oldFirstSlot + i + 1) * SLOT_BYTES);
            int length = StoredStreamEvent.length(event);
            RawMemory.copy(event, at, length);
            StoredStreamEvent.updateBlockOffset(at, block);
            RawMemory.putShort(slotAddress(i), (short) (at - block));
            at += length;
        }
        firstSlot = 0;
        endSlot = count;
        writeOffset = (int) (at - block);
        slab.free(oldBlock);
    }

    /** Relocates the block; see {@link SlabAllocator#defragment}. */
    void relocate(SlabAllocator slab) {
        long oldBlock = block;
        block = slab.allocate(capacity);
        RawMemory.copy(oldBlock, block, capacity);
        slab.free(oldBlock);
    }

    private long slotAddress(int at) {
        return block + capacity - (long) (at + 1) * SLOT_BYTES;
    }

    @Override
    protected long imageBytes() {
        // 32 bytes are an upper bound for the 24-byte item header that writeTo() writes.
        return room.itemBytes(32L + liveBytes);
    }

    /**
     * Writes the snapshot item: i64 base offset (complemented for a retained chunk), i64 base milliseconds, i32
     * appended bytes, i32 number of events, then the events. The fields of a large event follow at the end, and the
     * event's address of them is written as 0.
     */
    @Override
    protected void writeTo(ShardImageBuffer target) {
        long at = room.beginItem(target, OperationType.CHUNK_ITEM).position();
        RawMemory.putLong(at, holdsRetainedDeadLetters ? ~baseOffset : baseOffset);
        RawMemory.putLong(at + 8, baseMillis(block));
        RawMemory.putInt(at + 16, appendedBytes);
        RawMemory.putInt(at + 20, count());
        at += 24;
        for (int i = 0; i < count(); i++) {
            long event = event(i);
            int length = StoredStreamEvent.length(event);
            RawMemory.copy(event, at, length);
            // Clears the event's position in the block, which depends on the memory layout.
            RawMemory.putShort(at, (short) 0);
            at += length;
        }
        if (holdsLargeEvent) {
            long largeValue = StoredStreamEvent.largeValue(firstEvent());
            RawMemory.putLong(at - 8, 0);
            target.endWithLarge(at, room.store().largeValues, largeValue);
        } else {
            target.end(at);
        }
    }

    /**
     * Reads the format of {@link #writeTo}. {@code item} points to the i32 appended bytes, which the i32 event count
     * and the events follow.
     */
    void restore(SlabAllocator slab, LargeValueAllocator largeValues, long item, long itemEnd) {
        int count = RawMemory.getInt(item + 4);
        long at = item + 8;
        for (int i = 0; i < count; i++) {
            at = restoreEvent(slab, largeValues, at, itemEnd);
        }
        check(holdsLargeEvent ? count == 1 : at == itemEnd);
        appendedBytes = RawMemory.getInt(item);
        check(appendedBytes >= liveBytes + count * SLOT_BYTES && appendedBytes <= APPENDED_BYTES_MAX);
    }

    private long restoreEvent(SlabAllocator slab, LargeValueAllocator largeValues, long from, long itemEnd) {
        check(itemEnd - from >= StoredStreamEvent.HEADER_BYTES);
        int length = StoredStreamEvent.length(from);
        check(length >= StoredStreamEvent.headerLength(StoredStreamEvent.flags(from))
                && length <= itemEnd - from
                && !holdsLargeEvent);
        long offset = baseOffset + RawMemory.getUnsignedShort(from + OFFSET_DELTA_FIELD);
        check(offset - baseOffset < EVENTS_MAX && (count() == 0 || offset > StoredStreamEvent.offset(lastEvent())));
        long idMillis = baseMillis(block) + (RawMemory.getInt(from + EVENT_MILLIS_DELTA_OFFSET) & 0xffff_ffffL);
        long event = reserve(slab, length, offset, idMillis);
        // The copy overwrites the block position that reserve() has set, so it is saved and put back.
        int blockOffset = RawMemory.getUnsignedShort(event);
        RawMemory.copy(from, event, length);
        RawMemory.putShort(event, (short) blockOffset);
        if (StoredStreamEvent.isLarge(event)) {
            int largeLength = (int) (itemEnd - from - length);
            check(largeLength > 0);
            long largeValue = largeValues.create(largeLength);
            LargeValueAllocator.write(largeValue, 0, largeLength, from + length);
            RawMemory.putLong(StoredStreamEvent.fields(event), largeValue);
        }
        commit(event);
        return from + length;
    }

    private void check(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("image: a chunk of events is malformed");
        }
    }
}
