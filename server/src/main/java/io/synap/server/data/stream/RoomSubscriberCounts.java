package io.synap.server.data.stream;

import io.synap.protocol.operation.Bytes;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;

/** Counts the subscribers of each room on all event loops. Thread-safe. */
public final class RoomSubscriberCounts {
    private final ConcurrentHashMap<Bytes, Integer> counts = new ConcurrentHashMap<>();

    /** The subscribers on other members, which only the leader knows. */
    private final ConcurrentHashMap<Bytes, Integer> remote = new ConcurrentHashMap<>();

    private volatile ObjIntConsumer<Bytes> listener = (_, _) -> {};

    void onChange(ObjIntConsumer<Bytes> changed) {
        listener = changed;
    }

    void addRemote(Bytes room, int subscribers) {
        if (subscribers != 0) {
            remote.merge(room, subscribers, (before, more) -> before + more == 0 ? null : before + more);
        }
    }

    public void add(Bytes room) {
        listener.accept(room, 1);
        counts.merge(room, 1, Integer::sum);
    }

    public void remove(Bytes room) {
        listener.accept(room, -1);
        counts.computeIfPresent(room, (same, count) -> count == 1 ? null : count - 1);
    }

    /** On a leader, those of all members. */
    public int count(Bytes room) {
        return counts.getOrDefault(room, 0) + remote.getOrDefault(room, 0);
    }

    /** Calls the action with each room that has subscribers on this node, and their number. */
    public void forEach(ObjIntConsumer<Bytes> action) {
        counts.forEach(action::accept);
    }
}
