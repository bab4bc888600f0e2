package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys and rooms that one client watches. Confined to one thread, except {@link #changed}; {@link #close} must be called.
 *
 * <p>Operations on a name report themselves. Expiry and changes of whole databases are found by comparing the state with that at the
 * beginning. So a flush does not break the watch of a key that does not exist.
 */
public final class WatchedKeys implements KeyChangeNotifier.Observer, AutoCloseable {
    /** The memory for the names of all watches in the table. The watches themselves take about as much. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(24L << 20);

    private record Name(Bytes bytes, int database) {}

    /** @param seesRoom whether the client may read a room with the name; if not, only the key is watched */
    private record State(int shard, boolean seesRoom, long version, long roomEpoch, long roomLength) {}

    private final KeyChangeNotifier changes;
    private final Map<Name, State> states = new ConcurrentHashMap<>(2);
    private long shards;
    private int slot = -1;
    private volatile boolean broken;

    public WatchedKeys(DataNode node) {
        this.changes = node.keyChanges();
        changes.use();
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
     * @param seesRoom whether the client may read a room with this name
     * @throws SynapException OVERLOADED if the watches use too much memory, or as {@link ShardAccessor#open}
     */
    public void add(ShardAccessor access, long key, int length, boolean seesRoom) {
        Name name = new Name(Bytes.of(RawMemory.toArray(key, length)), access.database());
        if (states.containsKey(name)) {
            return;
        }
        if (changes.watched.bytes() > BYTES_MAX) {
            // A client that pipelines its transaction must not execute it unguarded.
            broken = true;
            throw LimitHitCounter.WATCHED_KEYS.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "too many keys are watched"));
        }
        Shard shard = access.open(key, length);
        try {
            states.put(name, state(shard, key, length, seesRoom, access.now()));
            changes.watched.add(shard.index(), name.bytes, this);
            slot = HashSlots.slotOf(key, length);
            shards |= 1L << HashSlots.shardOfSlot(slot);
        } finally {
            access.close();
        }
    }

    private static State state(Shard shard, long key, int length, boolean seesRoom, long now) {
        long entry = shard.peek(key, length, now);
        StreamRoom room = seesRoom ? shard.streams().find(key, length, now) : null;
        return new State(
                shard.index(),
                seesRoom,
                entry == 0 ? 0 : KeyValueEntry.version(entry),
                room == null ? -1 : room.epoch(),
                room == null ? -1 : room.length());
    }

    @Override
    public boolean observes(Bytes name, int database, boolean isRoom) {
        State state = states.get(new Name(name, database));
        return state != null && (state.seesRoom || !isRoom);
    }

    @Override
    public void changed(Bytes name, int database) {
        broken = true;
    }

    /** Whether an operation on one of the names is known. From any thread. */
    public boolean isTouched() {
        return broken;
    }

    /** Whether one of the names has changed. The accessor must hold {@link #shards} in a transaction. */
    public boolean isBroken(ShardAccessor access) {
        int selected = access.database();
        for (var each : states.entrySet()) {
            if (broken) {
                break;
            }
            access.select(each.getKey().database);
            byte[] name = each.getKey().bytes.toArray();
            long key = access.scratch(name.length);
            RawMemory.copy(name, 0, key, name.length);
            State before = each.getValue();
            broken = !before.equals(state(access.shard(before.shard), key, name.length, before.seesRoom, access.now()));
        }
        access.select(selected);
        return broken;
    }

    @Override
    public void close() {
        states.forEach((name, state) -> changes.watched.remove(state.shard, name.bytes, this));
        states.clear();
    }
}
