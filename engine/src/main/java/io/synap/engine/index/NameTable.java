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
    private static final int SLOTS_MIN = 16;

    private final long seed;
    private final TreeMap<byte[], T> sorted = new TreeMap<>(Arrays::compareUnsigned);
    /** Open addressing with linear probing, at most half full; {@code hashes} contains the hash of each slot. */
    private @Nullable NameTableEntry[] slots = new NameTableEntry[SLOTS_MIN];

    private long[] hashes = new long[SLOTS_MIN];

    /** Clients that choose names must not know the seed. */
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
        for (int at = (int) hash & mask; ; at = (at + 1) & mask) {
            NameTableEntry there = slots[at];
            if (there == null) {
                return null;
            }
            if (hashes[at] == hash && RawMemory.same(name, length, there.name())) {
                return (T) there;
            }
        }
    }

    /** Like {@link #find(long, int)}, for a name on the heap; slower. */
    public @Nullable T find(byte[] name) {
        return sorted.get(name);
    }

    /** Adds an object whose name is not in the table. */
    public void add(T named) {
        sorted.put(named.name(), named);
        if (2 * sorted.size() > slots.length) {
            grow();
        }
        place(hashOf(named), named);
    }

    /** Removes the object with the same name. */
    public void remove(T named) {
        sorted.remove(named.name());
        int mask = slots.length - 1;
        int hole = (int) hashOf(named) & mask;
        while (!named.equals(slots[hole])) {
            hole = (hole + 1) & mask;
        }
        int at = hole;
        while (true) {
            at = (at + 1) & mask;
            NameTableEntry next = slots[at];
            if (next == null) {
                break;
            }
            // An entry that would no longer be found behind the hole moves into it.
            if (((at - (int) hashes[at]) & mask) >= ((at - hole) & mask)) {
                slots[hole] = next;
                hashes[hole] = hashes[at];
                hole = at;
            }
        }
        slots[hole] = null;
    }

    public void clear() {
        sorted.clear();
        slots = new NameTableEntry[SLOTS_MIN];
        hashes = new long[SLOTS_MIN];
    }

    private long hashOf(NameTableEntry named) {
        byte[] name = named.name();
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, address, name.length);
            return KeyHash.hash(address, name.length, seed);
        }
    }

    private void grow() {
        @Nullable NameTableEntry[] before = slots;
        long[] beforeHashes = hashes;
        slots = new NameTableEntry[2 * before.length];
        hashes = new long[2 * before.length];
        for (int i = 0; i < before.length; i++) {
            NameTableEntry named = before[i];
            if (named != null) {
                place(beforeHashes[i], named);
            }
        }
    }

    private void place(long hash, NameTableEntry named) {
        int mask = slots.length - 1;
        int at = (int) hash & mask;
        while (slots[at] != null) {
            at = (at + 1) & mask;
        }
        slots[at] = named;
        hashes[at] = hash;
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
