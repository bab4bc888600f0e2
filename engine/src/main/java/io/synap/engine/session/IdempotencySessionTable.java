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
        for (int at = hash(high, low) & mask; ; at = (at + 1) & mask) {
            IdempotencySession there = slots[at];
            if (there == null || there.is(high, low)) {
                return there;
            }
        }
    }

    /** Adds a session that is not in the table. */
    void add(IdempotencySession session) {
        if (2 * (size + 1) > slots.length) {
            grow();
        }
        place(session);
        size++;
    }

    void remove(IdempotencySession session) {
        int mask = slots.length - 1;
        int hole = hash(session.high, session.low) & mask;
        while (slots[hole] != session) {
            hole = (hole + 1) & mask;
        }
        // Entries that collided with the removed one move up, so that they are still found.
        int at = hole;
        while (true) {
            at = (at + 1) & mask;
            IdempotencySession next = slots[at];
            if (next == null) {
                break;
            }
            int home = hash(next.high, next.low) & mask;
            if (((at - home) & mask) >= ((at - hole) & mask)) {
                slots[hole] = next;
                hole = at;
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
        @Nullable IdempotencySession[] before = slots;
        slots = new IdempotencySession[2 * before.length];
        for (IdempotencySession session : before) {
            if (session != null) {
                place(session);
            }
        }
    }

    private void place(IdempotencySession session) {
        int mask = slots.length - 1;
        int at = hash(session.high, session.low) & mask;
        while (slots[at] != null) {
            at = (at + 1) & mask;
        }
        slots[at] = session;
    }

    /** All sessions, in no particular order. */
    IdempotencySession[] all() {
        return Arrays.stream(slots).filter(each -> each != null).toArray(IdempotencySession[]::new);
    }

    private int hash(long high, long low) {
        return (int) KeyHash.mix(KeyHash.mix(seed, high), low);
    }
}
