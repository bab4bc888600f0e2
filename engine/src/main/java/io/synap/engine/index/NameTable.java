package io.synap.engine.index;

import io.synap.engine.memory.KeyHash;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A table of a few thousand named objects. It finds them by a name in native memory without allocation, and lists them
 * in the order of names. Confined to its shard's lock.
 */
public final class NameTable<T extends NameTableEntry> {
    private static final int SLOTS_MIN = 4;

    private final long seed;
    private final TreeMap<byte[], T> sorted = new TreeMap<>(Arrays::compareUnsigned);
    /** Open addressing with linear probing, at most half full; {@code hashes} contains the hash of each slot. */
    private @Nullable NameTableEntry[] slots = new NameTableEntry[SLOTS_MIN];

    private long[] hashes = new long[SLOTS_MIN];

    /** Creates a table. The hash seed must be secret from clients, which choose the names. */
    public NameTable(long seed) {
        this.seed = seed;
    }

    public int size() {
        return sorted.size();
    }

    /** The object with this name, null if there is none. */
    @SuppressWarnings("unchecked") // Only add fills slots.
    public @Nullable T find(long name, int length) {
        long hash = KeyHash.hash(name, length, seed);
        int mask = slots.length - 1;
        for (int slot = (int) hash & mask; ; slot = (slot + 1) & mask) {
            NameTableEntry candidate = slots[slot];
            if (candidate == null) {
                return null;
            }
            if (hashes[slot] == hash && RawMemory.contentEquals(name, length, candidate.name())) {
                return (T) candidate;
            }
        }
    }

    /** Like {@link #find(long, int)}, for a name on the heap; slower. */
    public @Nullable T find(byte[] name) {
        return sorted.get(name);
    }

    /** Adds an object whose name is not in the table. */
    public void add(T entry) {
        sorted.put(entry.name(), entry);
        if (2 * sorted.size() > slots.length) {
            grow();
        }
        insert(hashOf(entry), entry);
    }

    /** Removes the object with the same name. */
    public void remove(T entry) {
        sorted.remove(entry.name());
        int mask = slots.length - 1;
        int hole = (int) hashOf(entry) & mask;
        while (!entry.equals(slots[hole])) {
            hole = (hole + 1) & mask;
        }
        int slot = hole;
        while (true) {
            slot = (slot + 1) & mask;
            NameTableEntry next = slots[slot];
            if (next == null) {
                break;
            }
            // Backward-shift deletion: move an entry into the hole if probing would no longer reach it.
            if (((slot - (int) hashes[slot]) & mask) >= ((slot - hole) & mask)) {
                slots[hole] = next;
                hashes[hole] = hashes[slot];
                hole = slot;
            }
        }
        slots[hole] = null;
    }

    public void clear() {
        sorted.clear();
        slots = new NameTableEntry[SLOTS_MIN];
        hashes = new long[SLOTS_MIN];
    }

    private long hashOf(NameTableEntry entry) {
        byte[] name = entry.name();
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, address, name.length);
            return KeyHash.hash(address, name.length, seed);
        }
    }

    private void grow() {
        @Nullable NameTableEntry[] oldSlots = slots;
        long[] oldHashes = hashes;
        slots = new NameTableEntry[2 * oldSlots.length];
        hashes = new long[2 * oldSlots.length];
        for (int i = 0; i < oldSlots.length; i++) {
            NameTableEntry entry = oldSlots[i];
            if (entry != null) {
                insert(oldHashes[i], entry);
            }
        }
    }

    private void insert(long hash, NameTableEntry entry) {
        int mask = slots.length - 1;
        int slot = (int) hash & mask;
        while (slots[slot] != null) {
            slot = (slot + 1) & mask;
        }
        slots[slot] = entry;
        hashes[slot] = hash;
    }

    /** All objects, in the unsigned order of their names. */
    public Iterable<T> all() {
        return sorted.values();
    }

    /** The objects whose names follow this one, in the unsigned order of names; all objects for null. */
    public Iterable<T> after(byte @Nullable [] name) {
        return name == null ? sorted.values() : sorted.tailMap(name, false).values();
    }
}
