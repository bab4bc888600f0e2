package io.synap.engine.tiering;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The in-memory description of a history file, which stores the fields of consecutive chunks of a room. Confined to its
 * shard's lock. The outline, which holds all other data of the events, is one large value of fixed length:
 *
 * <pre>
 * directory  for each chunk: i64 base offset, i32 position of its events, u16 index of its first event,
 *            u16 live events. The entry of an empty chunk is deleted, and the later entries move up
 * removals   one bit for each event, in i64 words
 * causes     ascending i64: 48 bits of the hash of a correlation_id or causation_id, u16 index of the event
 * events     see {@link HistoryFileOutlineReader}
 * </pre>
 *
 * <p>An event's index is assigned at sealing, and removals do not change it.
 */
public final class SealedHistoryFile extends CopyOnWriteUnit {
    private static final int ENTRY_POSITION_OFFSET = 8;
    private static final int ENTRY_FIRST_INDEX_OFFSET = 12;
    private static final int ENTRY_LIVE_COUNT_OFFSET = 14;

    /** The directory of this many chunks fits into the first, contiguous 64 KiB of the outline. */
    public static final int CHUNKS_MAX = 2048;

    public static final int EVENTS_MAX = 1 << 15;
    static final int ENTRY_BYTES = 16;

    /** Selects the event index in the low 16 bits of a cause entry. */
    static final long INDEX_MASK = 0xffff;

    /** The value of {@link #erasurePendingSince()} if no removed event awaits erasure. */
    public static final long NEVER = Long.MAX_VALUE;

    /** The logical size of this object, excluding the outline. */
    private static final int OVERHEAD_BYTES = 384;

    private static final int ITEM_HEAD_BYTES = 8 * Long.BYTES + 6 * Integer.BYTES + 1;

    /** The counts of chunks, events and cause entries, and the offset range, at the time of sealing. */
    record Layout(int chunks, int events, int causes, long baseOffset, long lastOffset) {
        int removalsAt() {
            return chunks * ENTRY_BYTES;
        }

        int causesAt() {
            return removalsAt() + Math.ceilDiv(events, Long.SIZE) * Long.BYTES;
        }

        int eventsAt() {
            return causesAt() + causes * Long.BYTES;
        }
    }

    private final HistoryFileOwner room;
    final Layout layout;
    final int contentLength;
    final long outline;
    HistoryFileId id;

    // The existing chunks and events; their size as retention counts it.
    int chunkCount;
    int count;
    long bytes;

    // The lowest and highest append position of the events that have a cause entry. An append position orders an event
    // among those of all rooms in the shard.
    long firstAppendPosition;
    long lastAppendPosition;
    /**
     * Whether the file belongs to a copied room. An event's append position is then {@link #firstAppendPosition} plus
     * its index.
     */
    boolean copied;

    long erasurePendingSince = NEVER;

    /** An estimate of the size of the removed events that await erasure. Not part of the replicated state. */
    private long unerasedBytes;
    /** The number of the first chunk, counted across the room's files. Not part of the replicated state. */
    long firstChunk;

    SealedHistoryFile(HistoryFileOwner room, HistoryFileId id, int contentLength, Layout layout, long outline) {
        this.room = room;
        this.id = id;
        this.contentLength = contentLength;
        this.layout = layout;
        this.outline = outline;
    }

    /** Whether files with this many events and chunks in all can be merged. A merge at most splits each chunk in two. */
    public static boolean canMerge(long events, long chunks) {
        return events <= EVENTS_MAX && 2 * chunks <= CHUNKS_MAX;
    }

    public HistoryFileId id() {
        return id;
    }

    public int contentLength() {
        return contentLength;
    }

    /** Returns the address of the large value that holds the outline. */
    public long outline() {
        return outline;
    }

    public int chunkCount() {
        return chunkCount;
    }

    /** The size of the existing events, as retention counts it. */
    public long bytes() {
        return bytes;
    }

    /**
     * The earliest removal time among the removed events whose fields have not been erased from the file yet;
     * {@link #NEVER} if there is none.
     */
    public long erasurePendingSince() {
        return erasurePendingSince;
    }

    /** Whether a reseal would shrink the file by about a quarter or more. */
    public boolean isSparse() {
        return 3 * unerasedBytes >= bytes;
    }

    /** Records that the file contains the fields of an event that is no longer referenced. */
    public void recordRemoval(long now) {
        erasurePendingSince = Math.min(erasurePendingSince, now);
    }

    /** Returns the journal entry that undoes the next {@link #recordRemoval}. */
    public UndoJournal.Entry erasureBeforeImage() {
        long pendingSince = erasurePendingSince;
        return () -> erasurePendingSince = pendingSince;
    }

    /** Switches to the id of the resealed file, in which the removed events are erased. */
    public void markResealed(HistoryFileId resealedId) {
        id = resealedId;
        unerasedBytes = 0;
        erasurePendingSince = NEVER;
    }

    /** Marks the file as part of a copied room, whose events have consecutive append positions from the given one. */
    public void markCopied(long appendPosition) {
        copied = true;
        firstAppendPosition = appendPosition;
        lastAppendPosition = appendPosition + layout.events() - 1;
    }

    /** The logical size in memory. */
    public long usedBytes() {
        return OVERHEAD_BYTES + LargeValueAllocator.bytes(LargeValueAllocator.length(outline));
    }

    /** The base offset of its first chunk when it was sealed. */
    public long baseOffset() {
        return layout.baseOffset();
    }

    /** The offset of its last event when it was sealed. */
    public long lastOffset() {
        return layout.lastOffset();
    }

    /** The offset of its last event, unless an event was removed; then -1. */
    public long lastOffsetIfIntact() {
        return count == layout.events() ? layout.lastOffset() : -1;
    }

    public long baseOffset(int chunk) {
        return RawMemory.getLong(directoryEntryAddress(chunk));
    }

    int eventsPosition(int chunk) {
        return layout.eventsAt() + RawMemory.getInt(directoryEntryAddress(chunk) + ENTRY_POSITION_OFFSET);
    }

    int firstIndex(int chunk) {
        return RawMemory.getUnsignedShort(directoryEntryAddress(chunk) + ENTRY_FIRST_INDEX_OFFSET);
    }

    /** The number of existing events. */
    public int count() {
        return count;
    }

    public int count(int chunk) {
        return RawMemory.getUnsignedShort(directoryEntryAddress(chunk) + ENTRY_LIVE_COUNT_OFFSET);
    }

    void putDirectoryEntry(int chunk, long baseOffset, int position, int firstIndex, int events) {
        long entry = directoryEntryAddress(chunk);
        RawMemory.putLong(entry, baseOffset);
        RawMemory.putInt(entry + ENTRY_POSITION_OFFSET, position);
        RawMemory.putShort(entry + ENTRY_FIRST_INDEX_OFFSET, (short) firstIndex);
        RawMemory.putShort(entry + ENTRY_LIVE_COUNT_OFFSET, (short) events);
    }

    private long directoryEntryAddress(int chunk) {
        return LargeValueAllocator.address(outline, chunk * ENTRY_BYTES);
    }

    /** The last chunk that starts at or before an offset; -1 if there is none. */
    public int chunkOf(long offset) {
        return RoomHistoryFiles.lastMatching(chunkCount, chunk -> baseOffset(chunk) <= offset);
    }

    public boolean isRemoved(int index) {
        // A long shift uses only the low six bits of the index, which select the bit within the word.
        return (RawMemory.getLong(removalWordAddress(index)) >>> index & 1) != 0;
    }

    /** Removes a live event, and its chunk if that becomes empty. */
    public void remove(int chunk, int index, long eventBytes, long now) {
        recordRemoval(now);
        RawMemory.putLong(removalWordAddress(index), RawMemory.getLong(removalWordAddress(index)) | 1L << index);
        count--;
        bytes -= eventBytes;
        unerasedBytes += eventBytes;
        int remainingEvents = count(chunk) - 1;
        RawMemory.putShort(directoryEntryAddress(chunk) + ENTRY_LIVE_COUNT_OFFSET, (short) remainingEvents);
        if (remainingEvents == 0) {
            chunkCount--;
            RawMemory.copy(
                    directoryEntryAddress(chunk) + ENTRY_BYTES,
                    directoryEntryAddress(chunk),
                    (long) (chunkCount - chunk) * ENTRY_BYTES);
        }
    }

    /** Returns the journal entry that undoes the next {@link #remove}, which must have these arguments. */
    public UndoJournal.Entry removalBeforeImage(int chunk, int index, long eventBytes) {
        long pendingSince = erasurePendingSince;
        long baseOffset = baseOffset(chunk);
        int position = eventsPosition(chunk) - layout.eventsAt();
        int firstIndex = firstIndex(chunk);
        int events = count(chunk);
        return () -> {
            if (events == 1) {
                long entry = directoryEntryAddress(chunk);
                RawMemory.copy(entry, entry + ENTRY_BYTES, (long) (chunkCount - chunk) * ENTRY_BYTES);
                chunkCount++;
            }
            putDirectoryEntry(chunk, baseOffset, position, firstIndex, events);
            RawMemory.putLong(removalWordAddress(index), RawMemory.getLong(removalWordAddress(index)) & ~(1L << index));
            count++;
            bytes += eventBytes;
            unerasedBytes -= eventBytes;
            erasurePendingSince = pendingSince;
        };
    }

    private long removalWordAddress(int index) {
        return LargeValueAllocator.address(outline, layout.removalsAt() + index / Long.SIZE * Long.BYTES);
    }

    /** An entry of the table of causes. */
    long cause(int at) {
        return RawMemory.getLong(causeAddress(at));
    }

    /** Returns the {@link #causeKey keys} in the table of causes, by the index of their event. */
    public Map<Integer, List<Long>> causeKeys() {
        Map<Integer, List<Long>> keys = new HashMap<>();
        for (int at = 0; at < layout.causes(); at++) {
            keys.computeIfAbsent((int) (cause(at) & INDEX_MASK), _ -> new ArrayList<>())
                    .add(cause(at) & ~INDEX_MASK);
        }
        return keys;
    }

    long causeAddress(int at) {
        return LargeValueAllocator.address(outline, layout.causesAt() + at * Long.BYTES);
    }

    /**
     * Returns the upper 48 bits of a cause entry: a hash of the field's code (correlation_id or causation_id) and its
     * value.
     */
    public static long causeKey(int code, long valueHash) {
        return KeyHash.mix(valueHash, code) & ~INDEX_MASK;
    }

    public long digest(long state, ShardDigestRange range) {
        long digest = state;
        long[] head = {
            id.high(), id.low(), contentLength, chunkCount, count, bytes, firstAppendPosition, erasurePendingSince
        };
        for (long number : head) {
            digest = KeyHash.mix(digest, number);
        }
        return LargeValueAllocator.digest(outline, digest, range);
    }

    @Override
    public long imageBytes() {
        return room.itemBytes(ITEM_HEAD_BYTES + (long) LargeValueAllocator.length(outline));
    }

    /** Writes the item, see {@link OperationType#HISTORY_FILE_ITEM}. The outline follows its head. */
    @Override
    public void writeTo(ShardImageBuffer target) {
        long at = room.beginItem(target, OperationType.HISTORY_FILE_ITEM)
                .putLongs(id.high(), id.low())
                .putInt(contentLength)
                .putInt(layout.chunks())
                .putInt(layout.events())
                .putInt(layout.causes())
                .putLongs(layout.baseOffset(), layout.lastOffset())
                .putInt(chunkCount)
                .putInt(count)
                .putLongs(bytes, firstAppendPosition, lastAppendPosition, erasurePendingSince)
                .putByte(copied ? 1 : 0)
                .position();
        int length = LargeValueAllocator.length(outline);
        LargeValueAllocator.copy(outline, 0, length, at);
        target.end(at + length);
    }

    /** Reads the format of {@link #writeTo}, without decoding an event. */
    public static SealedHistoryFile restore(
            HistoryFileOwner room, LargeValueAllocator largeValues, OperationBodyReader item, long itemEnd) {
        HistoryFileId id = StreamOperationCodec.readFileId(item);
        int contentLength = item.getInt();
        // The layout is stored as the counts of chunks, events and causes, then the base offset and the last offset.
        Layout layout = new Layout(item.getInt(), item.getInt(), item.getInt(), item.getLong(), item.getLong());
        int chunkCount = item.getInt();
        int count = item.getInt();
        // Four i64s and the copied flag, which are read below, precede the outline.
        long outlineAt = item.position() + 4 * Long.BYTES + 1;
        check(0 < chunkCount && chunkCount <= layout.chunks() && layout.chunks() <= CHUNKS_MAX);
        check(chunkCount <= count && count <= layout.events() && layout.events() <= EVENTS_MAX);
        // An event has at most two cause entries: its correlation_id and its causation_id.
        check(layout.causes() >= 0 && layout.causes() <= 2 * layout.events() && contentLength >= 0);
        check(layout.eventsAt() < itemEnd - outlineAt);
        int length = (int) (itemEnd - outlineAt);
        SealedHistoryFile file = new SealedHistoryFile(room, id, contentLength, layout, largeValues.create(length));
        LargeValueAllocator.write(file.outline, 0, length, outlineAt);
        file.chunkCount = chunkCount;
        file.count = count;
        file.bytes = item.getLong();
        file.firstAppendPosition = item.getLong();
        file.lastAppendPosition = item.getLong();
        file.erasurePendingSince = item.getLong();
        if (file.erasurePendingSince != NEVER) {
            file.unerasedBytes = Math.max(contentLength - file.bytes, file.bytes / count * (layout.events() - count));
        }
        file.copied = item.getByte() != 0;
        return file;
    }

    private static void check(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("image: the outline of a history file is malformed");
        }
    }
}
