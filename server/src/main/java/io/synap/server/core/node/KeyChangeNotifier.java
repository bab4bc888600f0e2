package io.synap.server.core.node;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Notifies WATCH and client-side caches (CLIENT TRACKING) when a key or a room (stream) changes. Thread-safe. An
 * observer that is added before a read is notified of the first change after that read. Operations, entries and names
 * of type long are native addresses.
 */
public final class KeyChangeNotifier {
    /** The memory limit of the tracking table. Above it, the oldest names are evicted and invalidated. */
    static final long TRACKED_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    /** A change listener. It is called on any thread, usually under a shard's lock, and must not block. */
    public interface Observer {
        /** Whether this observer is to be notified of a change of this key or room. */
        boolean observes(Bytes name, int database, boolean isRoom);

        void changed(Bytes name, int database);
    }

    /** The cache of a client. It does not distinguish databases. */
    public interface Cache extends Observer {
        /**
         * Called for every changed name if the cache is in broadcast mode. The cache checks the client's permission
         * itself.
         */
        void broadcast(Bytes name, boolean isRoom);

        /** Invalidates the whole cache. */
        void allChanged();
    }

    final KeyObserverRegistry watchObservers = new KeyObserverRegistry();
    private final KeyObserverRegistry trackingObservers = new KeyObserverRegistry();
    private final Set<Cache> caches = ConcurrentHashMap.newKeySet();
    private final Set<Cache> broadcastCaches = ConcurrentHashMap.newKeySet();

    /** The round-robin counter that selects the shard from which a tracked name is evicted. */
    private final AtomicInteger nextEvictionShard = new AtomicInteger();

    /**
     * Invalidates cached hashes whose fields have expired. The expiry operation (ADVANCE) does not list those hashes,
     * so the engine reports them to this sink.
     */
    final OperationResultSink expiredFields = new OperationResultSink() {
        @Override
        public void value(long entry) {}

        @Override
        public void fieldsExpired(long entry, boolean removesKey) {
            if (!caches.isEmpty()) {
                byte[] name = RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
                notifyCaches(HashSlots.shardOf(name), Bytes.of(name), 0, /* isRoom= */ false);
            }
        }
    };

    /**
     * Whether an observer was ever registered. It lets writes skip all notification work with a single volatile read.
     */
    private volatile boolean isUsed;

    KeyChangeNotifier() {}

    boolean isUsed() {
        return isUsed;
    }

    void markUsed() {
        if (!isUsed) {
            isUsed = true;
        }
    }

    /**
     * @param allNames whether the cache is in broadcast mode, and so is notified of every name, not only the
     *     {@linkplain #track tracked} ones
     */
    public void add(Cache cache, boolean allNames) {
        markUsed();
        caches.add(cache);
        if (allNames) {
            broadcastCaches.add(cache);
        }
    }

    /** Unregisters a cache. It may still be notified of names that it has tracked. */
    public void remove(Cache cache) {
        broadcastCaches.remove(cache);
        if (caches.remove(cache) && caches.isEmpty()) {
            // Evict with notifications instead of clearing, because another cache may be added concurrently.
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                boolean more = true;
                while (more && caches.isEmpty()) {
                    more = trackingObservers.evict(shard);
                }
            }
        }
    }

    /** Notifies a cache of the next change of a name. */
    public void track(Cache cache, byte[] name) {
        int shard = HashSlots.shardOf(name);
        while (trackingObservers.bytes() > TRACKED_BYTES_MAX) {
            if (trackingObservers.evict(nextEvictionShard.getAndIncrement() & HashSlots.SHARDS - 1)) {
                LimitHitCounter.TRACKED_KEYS.recordHit();
            }
        }
        trackingObservers.add(shard, Bytes.of(name), cache);
    }

    /** Called under the shard's lock when an operation has changed the shard, and can no longer be rolled back. */
    void onApplied(int shard, long operation) {
        if (isUsed && (watchObservers.hasAny(shard) || !caches.isEmpty())) {
            notifyObservers(shard, operation);
        }
    }

    private void notifyObservers(int shard, long operation) {
        byte type = EncodedOperation.type(operation);
        int database = EncodedOperation.database(operation);
        if (type == OperationType.FLUSH || type == OperationType.SWAP_DATABASES || type == OperationType.MOVE_PLACE) {
            // A flush, database swap or shard migration can change any key, so invalidate all caches. WATCH detects
            // these changes itself, see KeyWatch.
            trackingObservers.clear(shard);
            allChanged();
        } else if (type == OperationType.ADVANCE) {
            // ADVANCE is the expiry operation. Its value lists the expired keys, each with a two-byte length prefix.
            long address = EncodedOperation.valueAddress(operation);
            for (long end = address + EncodedOperation.valueLength(operation); address < end; ) {
                int length = RawMemory.getUnsignedShort(address);
                notifyCaches(
                        shard,
                        Bytes.of(RawMemory.toArray(address + Short.BYTES, length)),
                        database,
                        /* isRoom= */ false);
                address += Short.BYTES + length;
            }
        } else if (OperationType.hasDatabase(type) && !keepsValue(type)) {
            Bytes name = Bytes.of(
                    RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
            boolean isRoom = OperationType.isStreamType(type);
            if (watchObservers.hasAny(shard) && type != OperationType.ROOM_EXPIRED) {
                watchObservers.notifyObservers(shard, name, database, isRoom, /* removeNotified= */ false);
            }
            notifyCaches(shard, name, database, isRoom);
        }
    }

    /**
     * Whether the operation leaves a room's value unchanged. As in Redis, consumer groups are not part of the value;
     * nor is the storage tier of its events.
     */
    private static boolean keepsValue(byte type) {
        // This range of type codes holds the consumer group operations. Sealing moves events to disk.
        return (type >= OperationType.SHARED_FIRST && type < OperationType.TOPIC_FIRST)
                || type == OperationType.ROOM_SEAL
                || type == OperationType.ROOM_RESEAL;
    }

    private void notifyCaches(int shard, Bytes name, int database, boolean isRoom) {
        if (trackingObservers.hasAny(shard)) {
            trackingObservers.notifyObservers(shard, name, database, isRoom, /* removeNotified= */ true);
        }
        if (!broadcastCaches.isEmpty()) {
            for (Cache cache : broadcastCaches) {
                cache.broadcast(name, isRoom);
            }
        }
    }

    /** Invalidates all caches, because the data may have been replaced. */
    void allChanged() {
        caches.forEach(Cache::allChanged);
    }
}
