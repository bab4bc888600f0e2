package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.ArrayList;
import java.util.List;

/**
 * A scratch buffer that reassembles sealed events, whose fields were moved to history files, from the history file
 * cache. Each copy is preceded by its chunk's header, so that it reads like any other {@link StoredStreamEvent}.
 * Confined to its shard's lock.
 */
final class SealedEventBuffer {
    private static final int EVENT_LENGTH_OFFSET = 2;
    private static final int EVENT_FLAGS_OFFSET = 6;
    private static final int FIELD_COUNT_OFFSET = 7;

    private final LargeValueAllocator largeValues;
    private final NativeBuffer buffer = NativeBuffer.uncounted(0);
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final List<Long> values = new ArrayList<>();
    private long used;

    SealedEventBuffer(LargeValueAllocator largeValues) {
        this.largeValues = largeValues;
    }

    /** Adds a sealed event; returns its position, or -1 if its fields are not in the cache. */
    long add(long sealed, HistoryFileStore store) {
        int flags = (StoredStreamEvent.flags(sealed) & ~StoredStreamEvent.SEALED) | StoredStreamEvent.LOADED;
        boolean large = (flags & StoredStreamEvent.LARGE) != 0;
        int head = StoredStreamEvent.headerLength(flags);
        int length = head + (large ? Long.BYTES : SealedEventReference.length(sealed));
        long block = buffer.ensureCapacity(used + StreamEventChunk.HEADER_BYTES + length, used) + used;
        long event = block + StreamEventChunk.HEADER_BYTES;
        if (!(large ? readLarge(sealed, store, event + head) : read(sealed, store, event + head))) {
            return -1;
        }
        RawMemory.copy(StoredStreamEvent.chunkBlockAddress(sealed), block, StreamEventChunk.HEADER_BYTES);
        RawMemory.copy(sealed, event, head);
        StoredStreamEvent.updateBlockOffset(event, block);
        RawMemory.putShort(event + EVENT_LENGTH_OFFSET, (short) length);
        RawMemory.putByte(event + EVENT_FLAGS_OFFSET, (byte) flags);
        int fields = 0;
        for (cursor.of(event); fields <= StoredStreamEvent.STORED_FIELD_COUNT_MAX && cursor.next(); ) {
            fields++;
        }
        RawMemory.putByte(event + FIELD_COUNT_OFFSET, (byte) fields);
        used += StreamEventChunk.HEADER_BYTES + length;
        return event - buffer.address();
    }

    private static boolean read(long sealed, HistoryFileStore store, long target) {
        int length = SealedEventReference.length(sealed);
        return length == 0
                || store.readIfInMemory(
                        SealedEventReference.fileId(sealed), SealedEventReference.position(sealed), length, target);
    }

    private boolean readLarge(long sealed, HistoryFileStore store, long target) {
        HistoryFileId fileId = SealedEventReference.fileId(sealed);
        int position = SealedEventReference.position(sealed);
        int length = SealedEventReference.length(sealed);
        long value = largeValues.create(length);
        for (int at = 0; at < length; at += LargeValueAllocator.CHUNK_BYTES) {
            int part = Math.min(LargeValueAllocator.CHUNK_BYTES, length - at);
            if (!store.readIfInMemory(fileId, position + at, part, LargeValueAllocator.address(value, at))) {
                largeValues.disown(value);
                return false;
            }
        }
        values.add(value);
        RawMemory.putLong(target, value);
        return true;
    }

    /** The address of the event at a position; valid until the next change. */
    long event(long position) {
        return buffer.address() + position;
    }

    void clear() {
        while (!values.isEmpty()) {
            largeValues.disown(values.removeLast());
        }
        used = 0;
    }

    /** Removes the events and frees their memory. */
    void free() {
        clear();
        buffer.releaseIfLargerThan(0);
    }
}
