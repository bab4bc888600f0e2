package io.synap.server.data.stream;

import io.synap.protocol.oplog.Bytes;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;

/** Counts the subscribers of each room on all event loops. Thread-safe. */
public final class RoomSubscriberCounts {
    private final ConcurrentHashMap<Bytes, Integer> localCounts = new ConcurrentHashMap<>();

    /** The subscribers on other members, which only the leader knows. */
    private final ConcurrentHashMap<Bytes, Integer> remoteCounts = new ConcurrentHashMap<>();

    private volatile ObjIntConsumer<Bytes> listener = (_, _) -> {};

    void onChange(ObjIntConsumer<Bytes> changeListener) {
        listener = changeListener;
    }

    void addRemote(Bytes room, int subscribers) {
        if (subscribers != 0) {
            remoteCounts.merge(room, subscribers, (before, delta) -> before + delta == 0 ? null : before + delta);
        }
    }

    public void add(Bytes room) {
        listener.accept(room, 1);
        localCounts.merge(room, 1, Integer::sum);
    }

    public void remove(Bytes room) {
        listener.accept(room, -1);
        localCounts.computeIfPresent(room, (key, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the number of subscribers of a room. On a leader it includes the subscribers on all members. */
    public int count(Bytes room) {
        return localCounts.getOrDefault(room, 0) + remoteCounts.getOrDefault(room, 0);
    }

    /** Calls the action with each room that has subscribers on this node, and their number. */
    public void forEach(ObjIntConsumer<Bytes> action) {
        localCounts.forEach(action::accept);
    }
}
