package io.synap.server.data.stream;

import io.synap.protocol.operation.Bytes;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;

/** Counts the subscribers of each room on all event loops. Thread-safe. */
public final class RoomSubscriberCounts {
    private final ConcurrentHashMap<Bytes, Integer> counts = new ConcurrentHashMap<>();

    public void add(Bytes room) {
        counts.merge(room, 1, Integer::sum);
    }

    public void remove(Bytes room) {
        counts.computeIfPresent(room, (same, count) -> count == 1 ? null : count - 1);
    }

    public int count(Bytes room) {
        return counts.getOrDefault(room, 0);
    }

    /** Calls the action with each room that has subscribers, and their number. */
    public void forEach(ObjIntConsumer<Bytes> action) {
        counts.forEach(action::accept);
    }
}
