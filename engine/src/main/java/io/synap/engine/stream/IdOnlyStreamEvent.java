package io.synap.engine.stream;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;

/**
 * An event without fields, of which only offset and id are known, for code that expects an {@link StoredStreamEvent}. Confined to
 * its owner, which reuses it.
 */
public final class IdOnlyStreamEvent {
    private static final int CHUNK_BYTES = 24;
    private static final int EVENT_BYTES = StoredStreamEvent.HEADER_BYTES + 8;

    private final NativeBuffer memory = new NativeBuffer(CHUNK_BYTES + EVENT_BYTES);

    /** The address of the event, valid until the next call. */
    public long of(long offset, long millis, long number) {
        long chunk = memory.address();
        long event = chunk + CHUNK_BYTES;
        RawMemory.fill(chunk, CHUNK_BYTES + EVENT_BYTES, (byte) 0);
        RawMemory.putLong(chunk + 8, offset);
        RawMemory.putLong(chunk + 16, millis);
        StoredStreamEvent.updateBlockOffset(event, chunk);
        RawMemory.putShort(event + 2, (short) EVENT_BYTES);
        RawMemory.putByte(event + 6, (byte) StoredStreamEvent.WIDE_NUMBER);
        RawMemory.putLong(event + StoredStreamEvent.HEADER_BYTES, number);
        return event;
    }
}
