package io.synap.server.core.node;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/** Observers by the name of a key or a room. Thread-safe. */
final class KeyObserverRegistry {
    private static final int NAME_OVERHEAD_BYTES = 256;
    private static final int OBSERVER_BYTES = 48;

    /** One table per shard, in insertion order; each table is guarded by itself. */
    private final List<LinkedHashMap<Bytes, Set<KeyChangeNotifier.Observer>>> tables = new ArrayList<>();

    private final AtomicIntegerArray sizes = new AtomicIntegerArray(HashSlots.SHARDS);
    private final AtomicLong bytes = new AtomicLong();

    KeyObserverRegistry() {
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            tables.add(new LinkedHashMap<>());
        }
    }

    /** The approximate memory of the table. */
    long bytes() {
        return bytes.get();
    }

    boolean hasAny(int shard) {
        return sizes.get(shard) > 0;
    }

    void add(int shard, Bytes name, KeyChangeNotifier.Observer observer) {
        var table = tables.get(shard);
        synchronized (table) {
            Set<KeyChangeNotifier.Observer> observers = table.computeIfAbsent(name, _ -> HashSet.newHashSet(1));
            if (observers.add(observer)) {
                bytes.addAndGet(OBSERVER_BYTES + (observers.size() == 1 ? NAME_OVERHEAD_BYTES + name.length() : 0));
            }
            sizes.set(shard, table.size());
        }
    }

    void remove(int shard, Bytes name, KeyChangeNotifier.Observer observer) {
        var table = tables.get(shard);
        synchronized (table) {
            Set<KeyChangeNotifier.Observer> observers = table.get(name);
            if (observers != null && observers.remove(observer)) {
                bytes.addAndGet(-OBSERVER_BYTES);
                if (observers.isEmpty()) {
                    drop(shard, name);
                }
            }
        }
    }

    /** @param removeNotified whether the notified observers are removed */
    void notifyObservers(int shard, Bytes name, int database, boolean isRoom, boolean removeNotified) {
        var table = tables.get(shard);
        synchronized (table) {
            Set<KeyChangeNotifier.Observer> observers = table.get(name);
            if (observers == null) {
                return;
            }
            for (var iterator = observers.iterator(); iterator.hasNext(); ) {
                KeyChangeNotifier.Observer observer = iterator.next();
                if (observer.observes(name, database, isRoom)) {
                    observer.changed(name, database);
                    if (removeNotified) {
                        iterator.remove();
                        bytes.addAndGet(-OBSERVER_BYTES);
                    }
                }
            }
            if (observers.isEmpty()) {
                drop(shard, name);
            }
        }
    }

    /** Removes the oldest name of a shard as if it had changed; false if there is none. */
    boolean evict(int shard) {
        var table = tables.get(shard);
        synchronized (table) {
            if (table.isEmpty()) {
                return false;
            }
            var oldest = table.firstEntry();
            oldest.getValue().forEach(observer -> observer.changed(oldest.getKey(), 0));
            drop(shard, oldest.getKey());
            return true;
        }
    }

    /** Removes the names of a shard without notifying their observers. */
    void clear(int shard) {
        var table = tables.get(shard);
        synchronized (table) {
            List.copyOf(table.keySet()).forEach(name -> drop(shard, name));
        }
    }

    private void drop(int shard, Bytes name) {
        var table = tables.get(shard);
        int observers = Objects.requireNonNull(table.remove(name)).size();
        bytes.addAndGet(-(NAME_OVERHEAD_BYTES + name.length() + (long) OBSERVER_BYTES * observers));
        sizes.set(shard, table.size());
    }
}
