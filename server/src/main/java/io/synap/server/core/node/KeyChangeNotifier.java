package io.synap.server.core.node;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Notifies watches and client-side caches when a key or a room changes. Thread-safe. An observer that is added before a
 * read learns of the first change after that read.
 */
public final class KeyChangeNotifier {
    /** The memory for the names that caches have read. Above it, old names count as changed. */
    static final long TRACKED_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    /** Is called on any thread, usually under the lock of a shard. It must not wait. */
    public interface Observer {
        /** Whether it may learn of a change of the key, or of the room, with this name. */
        boolean observes(Bytes name, int database, boolean isRoom);

        void changed(Bytes name, int database);
    }

    /** The cache of a client. It does not distinguish databases. */
    public interface Cache extends Observer {
        /** A name has changed, and the cache was added for all names. It checks the client's permission itself. */
        void broadcast(Bytes name, boolean isRoom);

        /** Any number of names has changed. */
        void allChanged();
    }

    final KeyObserverRegistry watched = new KeyObserverRegistry();
    private final KeyObserverRegistry tracked = new KeyObserverRegistry();
    private final Set<Cache> caches = ConcurrentHashMap.newKeySet();
    private final Set<Cache> ofAllNames = ConcurrentHashMap.newKeySet();

    /** The shards take turns to drop a name. */
    private final AtomicInteger evicted = new AtomicInteger();

    /** For ADVANCE, which does not list the hashes whose fields it removes. */
    final OperationResultSink expiredFields = new OperationResultSink() {
        @Override
        public void value(long entry) {}

        @Override
        public void fieldsExpired(long entry, boolean all) {
            if (!caches.isEmpty()) {
                byte[] name = RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
                notifyCaches(HashSlots.shardOf(name), Bytes.of(name), 0, false);
            }
        }
    };

    /** Whether there has ever been an observer. One field, because every write reads it. */
    private volatile boolean isUsed;

    KeyChangeNotifier() {}

    void use() {
        if (!isUsed) {
            isUsed = true;
        }
    }

    /** @param allNames whether it is notified of every name, not only those of {@link #track} */
    public void add(Cache cache, boolean allNames) {
        use();
        caches.add(cache);
        if (allNames) {
            ofAllNames.add(cache);
        }
    }

    /** The cache can still be notified of the names that it has tracked. */
    public void remove(Cache cache) {
        ofAllNames.remove(cache);
        if (caches.remove(cache) && caches.isEmpty()) {
            // Evicted and not cleared, because another cache may be added meanwhile.
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                boolean more = true;
                while (more && caches.isEmpty()) {
                    more = tracked.evict(shard);
                }
            }
        }
    }

    /** Notifies a cache of the next change of a name. */
    public void track(Cache cache, long name, int length) {
        int shard = HashSlots.shardOf(name, length);
        while (tracked.bytes() > TRACKED_BYTES_MAX) {
            if (tracked.evict(evicted.getAndIncrement() & HashSlots.SHARDS - 1)) {
                LimitHitCounter.TRACKED_KEYS.reached();
            }
        }
        tracked.add(shard, Bytes.of(RawMemory.toArray(name, length)), cache);
    }

    /** An operation has changed a shard, whose lock is held. */
    void applied(int shard, long operation) {
        if (isUsed && (watched.hasAny(shard) || !caches.isEmpty())) {
            notifyObservers(shard, operation);
        }
    }

    private void notifyObservers(int shard, long operation) {
        byte type = EncodedOperation.type(operation);
        int database = EncodedOperation.database(operation);
        if (type == OperationType.FLUSH || type == OperationType.SWAP_DATABASES || type == OperationType.MOVE_PLACE) {
            // A watch finds these changes by itself, see KeyWatch.
            tracked.clear(shard);
            allChanged();
        } else if (type == OperationType.ADVANCE) {
            long at = EncodedOperation.value(operation);
            for (long end = at + EncodedOperation.valueLength(operation); at < end; ) {
                int length = RawMemory.getUnsignedShort(at);
                notifyCaches(shard, Bytes.of(RawMemory.toArray(at + Short.BYTES, length)), database, false);
                at += Short.BYTES + length;
            }
        } else if (OperationType.isOfDatabase(type) && !keepsValue(type)) {
            Bytes name =
                    Bytes.of(RawMemory.toArray(EncodedOperation.key(operation), EncodedOperation.keyLength(operation)));
            boolean isRoom = OperationType.isOfStreams(type);
            if (watched.hasAny(shard) && type != OperationType.ROOM_EXPIRED) {
                watched.notifyObservers(shard, name, database, isRoom, false);
            }
            notifyCaches(shard, name, database, isRoom);
        }
    }

    /** As in Redis, the groups of a room are no part of its value. Neither is where its events are stored. */
    private static boolean keepsValue(byte type) {
        return (type >= OperationType.SHARED_FIRST && type < OperationType.TOPIC_FIRST)
                || type == OperationType.ROOM_SEAL
                || type == OperationType.ROOM_RESEAL;
    }

    private void notifyCaches(int shard, Bytes name, int database, boolean isRoom) {
        if (tracked.hasAny(shard)) {
            tracked.notifyObservers(shard, name, database, isRoom, true);
        }
        if (!ofAllNames.isEmpty()) {
            for (Cache cache : ofAllNames) {
                cache.broadcast(name, isRoom);
            }
        }
    }

    /** The data may have been replaced. */
    void allChanged() {
        caches.forEach(Cache::allChanged);
    }
}
