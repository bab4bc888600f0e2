package io.synap.engine.stream;

import io.synap.engine.index.NameTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The shared groups of a room, by name. Confined to its shard's lock. */
public class RoomConsumerGroups {
    private final NameTable<SharedConsumerGroup> groups;
    private final StreamRoom room;
    private @Nullable RetainedDeadLetterEvents kept;

    RoomConsumerGroups(StreamRoom room, long hashSeed) {
        this.room = room;
        this.groups = new NameTable<>(hashSeed);
    }

    public int size() {
        return groups.size();
    }

    /** Finds a group by its name in native memory; null if there is none. */
    public @Nullable SharedConsumerGroup find(long name, int length) {
        return groups.find(name, length);
    }

    /** All groups, in the order of their names. */
    public Iterable<SharedConsumerGroup> all() {
        return groups.all();
    }

    /** The groups whose names follow this one, in the order of names; all groups for null. */
    public Iterable<SharedConsumerGroup> after(byte @Nullable [] name) {
        return groups.after(name);
    }

    /** The lowest offset that a group protects from retention; Long.MAX_VALUE if there is none. */
    long protectedOffset() {
        long least = Long.MAX_VALUE;
        if (groups.size() > 0) {
            for (SharedConsumerGroup group : groups.all()) {
                least = Math.min(least, group.protectedOffset());
            }
        }
        return least;
    }

    /**
     * The lowest offset, from this one on, of a dead letter whose event retention keeps for its group; -1 if there is
     * none.
     */
    long nextProtectedDead(long from) {
        long least = -1;
        for (SharedConsumerGroup group : groups.all()) {
            long next = group.config.keepsDeadLetters() ? group.ledger.dead.ceiling(from) : -1;
            least = least < 0 || (next >= 0 && next < least) ? next : least;
        }
        return least;
    }

    /** Events that were removed from the room but are kept for its groups. */
    RetainedDeadLetterEvents kept() {
        RetainedDeadLetterEvents present = kept;
        if (present == null) {
            present = room.space().newKeptEvents(room);
            kept = present;
        }
        return present;
    }

    /** Whether an event is kept for the groups. */
    public boolean keepsEvents() {
        return kept != null && !kept.isEmpty();
    }

    /** The event that is kept for the groups; 0 if there is none. */
    long keptEvent(long offset) {
        return kept == null ? 0 : kept.find(offset);
    }

    Iterable<StreamEventChunk> keptChunks() {
        return kept == null ? List.of() : kept.chunks();
    }

    /** An event is no longer pending or a dead letter in a group. */
    void settled(long offset) {
        if (kept != null && kept.find(offset) != 0 && !isWanted(offset)) {
            kept.remove(offset);
        }
    }

    private boolean isWanted(long offset) {
        for (SharedConsumerGroup group : groups.all()) {
            if (group.pending(offset) != 0 || group.dead(offset) != 0) {
                return true;
            }
        }
        return false;
    }

    void add(SharedConsumerGroup group) {
        groups.add(group);
    }

    void remove(SharedConsumerGroup group) {
        groups.remove(group);
        RetainedDeadLetterEvents all = kept;
        for (long offset = all == null ? -1 : all.ceiling(0); all != null && offset >= 0; ) {
            settled(offset);
            offset = all.ceiling(offset + 1);
        }
    }

    /** The room is removed. */
    void clear() {
        if (kept != null) {
            kept.clear();
        }
    }
}
