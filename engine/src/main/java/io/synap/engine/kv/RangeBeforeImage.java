package io.synap.engine.kv;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;

/**
 * The before-image of a key whose value is about to be patched: its header, its length and the overwritten bytes. An
 * APPEND or a change of the deadline overwrites none. Confined to its shard's lock.
 *
 * <p>The rollback is an ordinary patch, so it copies a large value that a reader has retained meanwhile.
 */
final class RangeBeforeImage implements UndoJournal.Entry {
    private final KeySpace keys;
    private final long hash;
    private final byte[] name;
    private final long version;
    private final long deadline;
    private final int accessStats;
    private final int valueLength;
    private final int offset;
    private final byte[] overwritten;

    RangeBeforeImage(KeySpace keys, long hash, long entry, ValuePatch patch) {
        this.keys = keys;
        this.hash = hash;
        this.name = RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
        this.version = KeyValueEntry.version(entry);
        this.deadline = KeyValueEntry.deadline(entry);
        this.accessStats = KeyValueEntry.accessStats(entry);
        this.valueLength = KeyValueEntry.valueLength(entry);
        this.offset = Math.min(patch.offset, valueLength);
        int length = Math.min(patch.length, valueLength - offset);
        this.overwritten = KeyValueEntry.isLarge(entry)
                ? LargeValueAllocator.toArray(KeyValueEntry.largeValueAddress(entry), offset, length)
                : RawMemory.toArray(KeyValueEntry.value(entry) + offset, length);
    }

    long copiedBytes() {
        return (long) name.length + overwritten.length;
    }

    @Override
    public void rollBack() {
        try (Arena arena = Arena.ofConfined()) {
            long key = KeyUndoRecorder.toNative(name, arena);
            long slot = keys.table.slotOf(hash, key, name.length);
            long source = KeyUndoRecorder.toNative(overwritten, arena);
            ValuePatch patch = new ValuePatch()
                    .patching(KeySpace.entryAt(slot), offset, source, overwritten.length)
                    .truncatingBase(valueLength);
            // The time only affects the access statistics, which are restored afterwards.
            long entry = keys.store(hash, slot, key, name.length, version, deadline, patch, /* now= */ 0);
            KeyValueEntry.setAccessStats(entry, accessStats);
            keys.images.onRestored(keys.table, hash, entry);
        }
    }
}
