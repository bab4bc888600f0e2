package io.synap.engine.stream;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;

/**
 * An event without fields, of which only offset and id are known, for code that expects an {@link StoredStreamEvent}. Confined to
 * its owner, which reuses it.
 */
public final class IdOnlyStreamEvent {
    private static final int EVENT_LENGTH_OFFSET = 2;
    private static final int EVENT_FLAGS_OFFSET = 6;
    private static final int CHUNK_BASE_OFFSET = 8;
    private static final int CHUNK_MILLIS_OFFSET = 16;

    /**
     * A stored event's offset and id are relative to the header of its chunk, so a dummy chunk header of this size
     * precedes the event.
     */
    private static final int CHUNK_BYTES = 24;

    private static final int EVENT_BYTES = StoredStreamEvent.HEADER_BYTES + 8;

    private final NativeBuffer memory = new NativeBuffer(CHUNK_BYTES + EVENT_BYTES);

    /** The address of the event, valid until the next call. */
    public long of(long offset, long millis, long number) {
        long chunk = memory.address();
        long event = chunk + CHUNK_BYTES;
        RawMemory.fill(chunk, CHUNK_BYTES + EVENT_BYTES, (byte) 0);
        RawMemory.putLong(chunk + CHUNK_BASE_OFFSET, offset);
        RawMemory.putLong(chunk + CHUNK_MILLIS_OFFSET, millis);
        StoredStreamEvent.updateBlockOffset(event, chunk);
        RawMemory.putShort(event + EVENT_LENGTH_OFFSET, (short) EVENT_BYTES);
        RawMemory.putByte(event + EVENT_FLAGS_OFFSET, (byte) StoredStreamEvent.WIDE_NUMBER);
        RawMemory.putLong(event + StoredStreamEvent.HEADER_BYTES, number);
        return event;
    }
}
