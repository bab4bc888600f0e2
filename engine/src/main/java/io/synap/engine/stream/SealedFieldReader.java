package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RunReferences;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Gives sealed events their fields. Confined to its shard's lock. The state never depends on it. */
final class SealedFieldReader {
    private record Key(RunId run, long offset) {
        static Key of(long event) {
            return new Key(SealedEventReference.run(event), StoredStreamEvent.offset(event));
        }
    }

    private final RunReferences references;
    private final SealedEventBuffer current;
    private final SealedEventBuffer staged;
    private Map<Key, Long> stagedPositions = new HashMap<>();
    /** Whether the cache counts as empty. */
    boolean refuses;

    SealedFieldReader(RunReferences references, LargeValueAllocator larges) {
        this.references = references;
        this.current = new SealedEventBuffer(larges);
        this.staged = new SealedEventBuffer(larges);
    }

    /** A sealed event with its fields, valid until the next call; 0 if they are not in the cache. */
    long read(long sealed) {
        current.clear();
        long position = refuses ? -1 : current.add(sealed, references.store());
        return position < 0 ? 0 : current.event(position);
    }

    /** Keeps the fields of a sealed event for {@link #staged}; false if they are not in the cache. */
    boolean stage(long sealed) {
        Key key = Key.of(sealed);
        if (!stagedPositions.containsKey(key)) {
            long position = refuses ? -1 : staged.add(sealed, references.store());
            if (position < 0) {
                return false;
            }
            stagedPositions.put(key, position);
        }
        return true;
    }

    /** The event with its fields if they were staged; otherwise the argument, which may be 0. */
    long staged(long event) {
        if (event == 0 || !StoredStreamEvent.isSealed(event)) {
            return event;
        }
        Long position = stagedPositions.get(Key.of(event));
        return position == null ? event : staged.event(position);
    }

    void unstage() {
        if (!stagedPositions.isEmpty()) {
            stagedPositions = new HashMap<>();
            staged.clear();
        }
    }

    void free() {
        unstage();
        staged.free();
        current.free();
    }

    /**
     * Sealed events with their fields, which are copied from the store's cache. Confined to its shard's lock. They have the form of any
     * other {@link StoredStreamEvent}.
     */
    private static final class SealedEventBuffer {
        private final LargeValueAllocator larges;
        private final NativeBuffer buffer = NativeBuffer.uncounted(0);
        private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
        private final List<Long> values = new ArrayList<>();
        private long used;

        SealedEventBuffer(LargeValueAllocator larges) {
            this.larges = larges;
        }

        /** Adds a sealed event; returns its position, or -1 if its fields are not in the cache. */
        long add(long sealed, RunStore store) {
            int flags = (StoredStreamEvent.flags(sealed) & ~StoredStreamEvent.SEALED) | StoredStreamEvent.LOADED;
            boolean large = (flags & StoredStreamEvent.LARGE) != 0;
            int head = StoredStreamEvent.headLength(flags);
            int length = head + (large ? Long.BYTES : SealedEventReference.length(sealed));
            long block = buffer.ensure(used + StreamEventChunk.HEADER_BYTES + length, used) + used;
            long event = block + StreamEventChunk.HEADER_BYTES;
            if (!(large ? readLarge(sealed, store, event + head) : read(sealed, store, event + head))) {
                return -1;
            }
            RawMemory.copy(StoredStreamEvent.block(sealed), block, StreamEventChunk.HEADER_BYTES);
            RawMemory.copy(sealed, event, head);
            StoredStreamEvent.moved(event, block);
            RawMemory.putShort(event + 2, (short) length);
            RawMemory.putByte(event + 6, (byte) flags);
            int fields = 0;
            for (cursor.of(event); fields <= StoredStreamEvent.FIELDS_COUNTED_MAX && cursor.next(); ) {
                fields++;
            }
            RawMemory.putByte(event + 7, (byte) fields);
            used += StreamEventChunk.HEADER_BYTES + length;
            return event - buffer.address();
        }

        private static boolean read(long sealed, RunStore store, long target) {
            int length = SealedEventReference.length(sealed);
            return length == 0
                    || store.read(
                            SealedEventReference.run(sealed), SealedEventReference.position(sealed), length, target);
        }

        private boolean readLarge(long sealed, RunStore store, long target) {
            RunId run = SealedEventReference.run(sealed);
            int position = SealedEventReference.position(sealed);
            int length = SealedEventReference.length(sealed);
            long value = larges.create(length);
            for (int at = 0; at < length; at += LargeValueAllocator.PIECE_BYTES) {
                int part = Math.min(LargeValueAllocator.PIECE_BYTES, length - at);
                if (!store.read(run, position + at, part, LargeValueAllocator.address(value, at))) {
                    larges.disown(value);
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
                larges.disown(values.removeLast());
            }
            used = 0;
        }

        /** Removes the events and frees their memory. */
        void free() {
            clear();
            buffer.shrinkTo(0);
        }
    }
}
