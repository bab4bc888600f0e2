package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys and rooms that one client watches with WATCH. Confined to one thread, except {@link #changed};
 * {@link #close} must be called.
 *
 * <p>A write to a watched name marks the watch as dirty. Expiry and whole-database changes are detected by comparing
 * each name's state with its state at WATCH time. A flush therefore does not invalidate the watch of a missing key.
 */
public final class WatchedKeys implements KeyChangeNotifier.Observer, AutoCloseable {
    /** The memory limit of the watched names of all clients. The per-client state takes about as much again. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(24L << 20);

    private record Name(Bytes bytes, int database) {}

    /** @param canReadRoom whether the client may read a room with the name; if not, only the key is watched */
    private record State(int shard, boolean canReadRoom, long version, long roomEpoch, long roomLength) {}

    private final KeyChangeNotifier notifier;
    private final Map<Name, State> states = new ConcurrentHashMap<>(2);
    private long shards;
    private int slot = -1;
    private volatile boolean dirty;

    public WatchedKeys(DataNode node) {
        this.notifier = node.keyChanges();
        notifier.markUsed();
    }

    /** The shards of the names; bit i is shard i. */
    public long shards() {
        return shards;
    }

    /** The slot of one of the names; -1 if there is none. */
    public int slot() {
        return slot;
    }

    /**
     * Watches a name in the database of the accessor.
     *
     * @param canReadRoom whether the client may read a room with this name
     * @throws SynapException OVERLOADED if the watches use too much memory, or as {@link ShardAccessor#lockedShard}
     */
    public void add(ShardAccessor access, long key, int length, boolean canReadRoom) {
        Name name = new Name(Bytes.of(RawMemory.toArray(key, length)), access.database());
        if (states.containsKey(name)) {
            return;
        }
        if (notifier.watchObservers.bytes() > BYTES_MAX) {
            // Mark the watch as dirty, so that a pipelined EXEC aborts instead of running unguarded.
            dirty = true;
            throw LimitHitCounter.WATCHED_KEYS.recordRefusal(
                    new SynapException(ErrorCode.OVERLOADED, "too many keys are watched"));
        }
        Shard shard = access.open(key, length);
        try {
            states.put(name, state(shard, key, length, canReadRoom, access.now()));
            notifier.watchObservers.add(shard.index(), name.bytes, this);
            slot = HashSlots.slotOf(key, length);
            shards |= 1L << HashSlots.shardOfSlot(slot);
        } finally {
            access.close();
        }
    }

    private static State state(Shard shard, long key, int length, boolean canReadRoom, long now) {
        long entry = shard.peek(key, length, now);
        StreamRoom room = canReadRoom ? shard.streams().find(key, length, now) : null;
        return new State(
                shard.index(),
                canReadRoom,
                entry == 0 ? 0 : KeyValueEntry.version(entry),
                room == null ? -1 : room.epoch(),
                room == null ? -1 : room.length());
    }

    @Override
    public boolean observes(Bytes name, int database, boolean isRoom) {
        State state = states.get(new Name(name, database));
        return state != null && (state.canReadRoom || !isRoom);
    }

    @Override
    public void changed(Bytes name, int database) {
        dirty = true;
    }

    /** Whether a change is already known, without comparing states. Any thread can call it. */
    public boolean isDirty() {
        return dirty;
    }

    /** Whether one of the names has changed. The accessor must hold {@link #shards} in a transaction. */
    public boolean hasChanged(ShardAccessor access) {
        int selected = access.database();
        for (var entry : states.entrySet()) {
            if (dirty) {
                break;
            }
            access.selectDatabase(entry.getKey().database);
            byte[] name = entry.getKey().bytes.toArray();
            long key = access.scratch(name.length);
            RawMemory.copy(name, 0, key, name.length);
            State before = entry.getValue();
            dirty = !before.equals(
                    state(access.shard(before.shard), key, name.length, before.canReadRoom, access.now()));
        }
        access.selectDatabase(selected);
        return dirty;
    }

    @Override
    public void close() {
        states.forEach((name, state) -> notifier.watchObservers.remove(state.shard, name.bytes, this));
        states.clear();
    }
}
