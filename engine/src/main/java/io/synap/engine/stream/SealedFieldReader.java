package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.tiering.HistoryFileReferences;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads the fields of sealed events, which were moved to history files, from the file cache. <em>Staging</em> copies
 * them in advance, so that an operation cannot hit a cache miss while it changes the state. Confined to its shard's
 * lock. The replicated state never depends on it.
 */
final class SealedFieldReader {
    private record Key(HistoryFileId fileId, long offset) {
        static Key of(long event) {
            return new Key(SealedEventReference.fileId(event), StoredStreamEvent.offset(event));
        }
    }

    private final HistoryFileReferences references;
    private final SealedEventBuffer current;
    private final SealedEventBuffer staged;
    private Map<Key, Long> stagedPositions = new HashMap<>();
    /** Whether every read is treated as a cache miss. */
    boolean forcesMisses;

    SealedFieldReader(HistoryFileReferences references, LargeValueAllocator largeValues) {
        this.references = references;
        this.current = new SealedEventBuffer(largeValues);
        this.staged = new SealedEventBuffer(largeValues);
    }

    /** Returns a copy of a sealed event with its fields, valid until the next call, or 0 on a cache miss. */
    long read(long sealed) {
        current.clear();
        long position = forcesMisses ? -1 : current.add(sealed, references.store());
        return position < 0 ? 0 : current.event(position);
    }

    /** Copies the fields of a sealed event for {@link #staged}. Returns false on a cache miss. */
    boolean stage(long sealed) {
        Key key = Key.of(sealed);
        if (!stagedPositions.containsKey(key)) {
            long position = forcesMisses ? -1 : staged.add(sealed, references.store());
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
}
