package io.synap.engine.session;

import io.synap.engine.memory.KeyHash;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Finds sessions by id: open addressing with linear probing, at most half full. Confined to its shard's lock. */
final class IdempotencySessionTable {
    private static final int SLOTS_MIN = 8;

    private final long seed;
    private @Nullable IdempotencySession[] slots = new IdempotencySession[SLOTS_MIN];
    private int size;

    /** Clients that choose ids must not know the seed. */
    IdempotencySessionTable(long seed) {
        this.seed = seed;
    }

    int size() {
        return size;
    }

    @Nullable
    IdempotencySession find(long high, long low) {
        int mask = slots.length - 1;
        for (int index = hash(high, low) & mask; ; index = (index + 1) & mask) {
            IdempotencySession candidate = slots[index];
            if (candidate == null || candidate.hasId(high, low)) {
                return candidate;
            }
        }
    }

    /** Adds a session that is not in the table. */
    void add(IdempotencySession session) {
        if (2 * (size + 1) > slots.length) {
            grow();
        }
        insert(session);
        size++;
    }

    void remove(IdempotencySession session) {
        int mask = slots.length - 1;
        int hole = hash(session.idHigh, session.idLow) & mask;
        while (slots[hole] != session) {
            hole = (hole + 1) & mask;
        }
        // Entries that collided with the removed one move up, so that they are still found.
        int index = hole;
        while (true) {
            index = (index + 1) & mask;
            IdempotencySession next = slots[index];
            if (next == null) {
                break;
            }
            int home = hash(next.idHigh, next.idLow) & mask;
            if (((index - home) & mask) >= ((index - hole) & mask)) {
                slots[hole] = next;
                hole = index;
            }
        }
        slots[hole] = null;
        size--;
    }

    void clear() {
        slots = new IdempotencySession[SLOTS_MIN];
        size = 0;
    }

    private void grow() {
        @Nullable IdempotencySession[] oldSlots = slots;
        slots = new IdempotencySession[2 * oldSlots.length];
        for (IdempotencySession session : oldSlots) {
            if (session != null) {
                insert(session);
            }
        }
    }

    private void insert(IdempotencySession session) {
        int mask = slots.length - 1;
        int index = hash(session.idHigh, session.idLow) & mask;
        while (slots[index] != null) {
            index = (index + 1) & mask;
        }
        slots[index] = session;
    }

    /** All sessions, in no particular order. */
    IdempotencySession[] all() {
        return Arrays.stream(slots).filter(session -> session != null).toArray(IdempotencySession[]::new);
    }

    private int hash(long high, long low) {
        return (int) KeyHash.mix(KeyHash.mix(seed, high), low);
    }
}
