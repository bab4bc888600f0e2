package io.synap.engine.stream;

import io.synap.engine.index.NameTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The shared groups of a room, by name. Confined to its shard's lock. */
public class RoomConsumerGroups {
    private final NameTable<SharedConsumerGroup> groups;
    private final StreamRoom room;
    private @Nullable RetainedDeadLetterEvents retainedEvents;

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
        long lowest = Long.MAX_VALUE;
        if (groups.size() > 0) {
            for (SharedConsumerGroup group : groups.all()) {
                lowest = Math.min(lowest, group.protectedOffset());
            }
        }
        return lowest;
    }

    /**
     * The lowest offset, from this one on, of a dead letter whose event retention keeps for its group; -1 if there is
     * none.
     */
    long nextProtectedDeadLetter(long from) {
        long lowest = -1;
        for (SharedConsumerGroup group : groups.all()) {
            long next = group.config.keepsDeadLetters() ? group.pendingEntries.deadLetters.ceiling(from) : -1;
            lowest = lowest < 0 || (next >= 0 && next < lowest) ? next : lowest;
        }
        return lowest;
    }

    /**
     * Returns the events that were removed from the room but are retained as dead letters. Creates the store on first
     * use.
     */
    RetainedDeadLetterEvents retainedEvents() {
        RetainedDeadLetterEvents retained = retainedEvents;
        if (retained == null) {
            retained = room.store().newRetainedEvents(room);
            retainedEvents = retained;
        }
        return retained;
    }

    /** Whether any removed event is retained for the groups. */
    public boolean hasRetainedEvents() {
        return retainedEvents != null && !retainedEvents.isEmpty();
    }

    /** Returns the retained event with this offset, or 0. */
    long retainedEvent(long offset) {
        return retainedEvents == null ? 0 : retainedEvents.find(offset);
    }

    Iterable<StreamEventChunk> retainedChunks() {
        return retainedEvents == null ? List.of() : retainedEvents.chunks();
    }

    /** Frees the retained event with this offset, unless a group still has it pending or dead-lettered. */
    void onEntryRemoved(long offset) {
        if (retainedEvents != null && retainedEvents.find(offset) != 0 && !isReferenced(offset)) {
            retainedEvents.remove(offset);
        }
    }

    private boolean isReferenced(long offset) {
        for (SharedConsumerGroup group : groups.all()) {
            if (group.pending(offset) != 0 || group.deadLetterAt(offset) != 0) {
                return true;
            }
        }
        return false;
    }

    void add(SharedConsumerGroup group) {
        groups.add(group);
    }

    /** Undoes {@link #add}. */
    void unlink(SharedConsumerGroup group) {
        groups.remove(group);
    }

    /** Removes a group, with the events that were retained only for it. */
    void remove(SharedConsumerGroup group) {
        groups.remove(group);
        RetainedDeadLetterEvents retained = retainedEvents;
        for (long offset = retained == null ? -1 : retained.ceiling(0); retained != null && offset >= 0; ) {
            onEntryRemoved(offset);
            offset = retained.ceiling(offset + 1);
        }
    }

    /** Frees the retained events when the room is removed. */
    void clear() {
        if (retainedEvents != null) {
            retainedEvents.clear();
        }
    }
}
