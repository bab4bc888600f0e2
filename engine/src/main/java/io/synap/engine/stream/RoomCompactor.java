package io.synap.engine.stream;

import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the events that a room had before compaction was enabled. Confined to its shard's lock.
 *
 * <p>It walks from the newest of them to the oldest, so an event is obsolete if its key is already in the index. The
 * steps run after the due timers of the shard, in the same operation. They are therefore logged and bounded, and they
 * continue after a restart.
 */
final class RoomCompactor {
    /** The steps within the operation that enables compaction. They are few, because a topic has many partitions. */
    private static final int INITIAL_STEPS = 32;

    private final ShardStreamStore store;

    /** The rooms whose compaction is pending, by epoch, which gives all replicas the same order. */
    private final NavigableMap<Long, StreamRoom> pendingRooms = new TreeMap<>();

    RoomCompactor(ShardStreamStore store) {
        this.store = store;
    }

    /** Starts the compaction. The caller has announced the room's change, and reschedules its deadline. */
    void start(StreamRoom room) {
        setPending(room, true);
        var _ = advance(room, INITIAL_STEPS);
    }

    void setPending(StreamRoom room, boolean isPending) {
        room.isCompactionPending = isPending;
        if (isPending) {
            pendingRooms.put(room.epoch, room);
        } else {
            pendingRooms.remove(room.epoch);
        }
    }

    /** Returns the room to compact next, or null. */
    @Nullable
    StreamRoom nextRoom() {
        return pendingRooms.isEmpty() ? null : pendingRooms.firstEntry().getValue();
    }

    void reset() {
        pendingRooms.clear();
    }

    /** Takes at most this many steps, each for one event, and returns their number. */
    long advance(StreamRoom room, long stepsMax) {
        store.beforeChange(room);
        long steps = 0;
        for (; steps < stepsMax && room.isCompactionPending; steps++) {
            step(room);
        }
        return steps;
    }

    private void step(StreamRoom room) {
        long offset = room.floor(room.compactedFrom - 1);
        long event = offset < 0 ? 0 : room.event(offset);
        // The keys of sealed events are on disk, and no operation reads a file.
        if (event == 0 || StoredStreamEvent.isSealed(event)) {
            setPending(room, false);
            return;
        }

        room.compactedFrom = offset;
        if (!StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.KEYED)) {
            return;
        }
        CompactionKeyIndex keys = Objects.requireNonNull(room.compactionIndex);
        if (keys.findOther(room, event) >= 0) {
            store.deleteEvent(room, offset);
        } else {
            keys.add(event);
            StreamEventChunk chunk = room.chunk(room.chunkIndex(offset));
            chunk.keyItems++;
            store.addUsedBytes(StreamEventChunk.INDEX_ITEM_BYTES);
            if (store.journal.isOpen()) {
                store.journal.add(() -> chunk.keyItems -= keys.remove(chunk.find(offset)) ? 1 : 0);
            }
        }
    }
}
