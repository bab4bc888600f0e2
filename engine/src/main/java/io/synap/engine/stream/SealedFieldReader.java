package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.tiering.RunId;
import java.util.HashMap;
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
}
