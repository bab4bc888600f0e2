package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.stream.ShardRoomIndex;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements SCAN, RANDOMKEY and key counts across all shards. Confined to the thread of its accessor.
 *
 * <p>Redis clients see rooms (streams) as keys, but rooms are stored separately, so each shard is scanned in two
 * phases: keys, then rooms. A room's number is its slot in the shard's room index; slots can be empty.
 */
public final class CrossShardKeyScanner {
    /** A listing of a database with up to this many keys holds all shards at once. */
    private static final int ATOMIC_KEYS_MAX = 1024;

    /** The number of low cursor bits that hold the shard index. */
    private static final int SHARD_BITS = 6;

    /** A flag in the per-shard cursor: the keys are done, and the lower bits are the number of the next room. */
    private static final long ROOM_PHASE_FLAG = 1L << 43;

    private static final int ROOM_NUMBERS_PER_CALL_MAX = 4096;

    private final DataNode node;

    /**
     * Tracks the log position that the reply must wait for; {@code observe} adds the last write of a shard that was
     * read.
     */
    private final WalPositionTracker walPositions;

    private final ShardAccessor access;
    private final ShardWeights weights = new ShardWeights(this::keyAndRoomCount);

    CrossShardKeyScanner(DataNode node, WalPositionTracker walPositions, ShardAccessor access) {
        this.access = access;
        this.node = node;
        this.walPositions = walPositions;
    }

    /**
     * Visits keys from a cursor; a scan starts with 0, and 0 is returned at its end. Every key that exists during the
     * whole scan is visited at least once. The visitor runs under a shard's lock.
     */
    public long scan(long cursor, int countHint, KeyScanVisitor visitor) {
        return scan(cursor, countHint, visitor, room -> {});
    }

    /**
     * Scans the keys, and the rooms that count as keys. The lowest 6 bits of the cursor are the shard; the others are
     * the cursor within the shard.
     */
    public long scan(long cursor, int countHint, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        return scan(cursor, countHint, /* distinct= */ false, visitor, roomVisitor);
    }

    /** Scans like SCAN, but visits no key twice. A call visits up to a segment of the hash table, whatever the hint. */
    public long scanDistinct(long cursor, int countHint, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        return scan(cursor, countHint, /* distinct= */ true, visitor, roomVisitor);
    }

    private long scan(
            long cursor, int countHint, boolean distinct, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        int index = (int) (cursor & HashSlots.SHARDS - 1);
        Shard shard = node.shard(index);
        long shardCursor = 0;
        if (shard.isServed()) {
            access.lockShard(shard);
            try {
                shardCursor = cursor >>> SHARD_BITS;
                if ((shardCursor & ROOM_PHASE_FLAG) != 0) {
                    shardCursor = scanRooms(
                            shard.streams().roomIndex(), shardCursor & ROOM_PHASE_FLAG - 1, countHint, roomVisitor);
                } else {
                    shardCursor = distinct
                            ? shard.scanner().scanDistinct(shardCursor, access.now(), visitor)
                            : shard.scanner().scan(shardCursor, countHint, access.now(), visitor);
                    shardCursor = shardCursor == 0 && roomCount(shard) > 0 ? ROOM_PHASE_FLAG : shardCursor;
                }
                walPositions.observe(index);
            } finally {
                shard.unlock();
            }
        }
        if (shardCursor != 0) {
            return shardCursor << SHARD_BITS | index;
        }
        // This shard is finished: continue at the start of the next one, or end the scan.
        return index + 1 == HashSlots.SHARDS ? 0 : index + 1;
    }

    /** Returns the cursor at which a scan reaches a shard. */
    public static long firstCursor(int shard) {
        return shard;
    }

    /** Returns whether a cursor that {@link #scan} has returned is still within a shard. */
    public static boolean continuesIn(int shard, long cursor) {
        return cursor != 0 && (cursor & HashSlots.SHARDS - 1) == shard;
    }

    /** The number of rooms in the database; 0 if none can be a key for the client. */
    private long roomCount(Shard shard) {
        return access.rooms().canSeeAnyRoom()
                ? shard.streams().roomIndex().of(access.database()).count()
                : 0;
    }

    /**
     * Visits rooms starting at slot {@code from}, and returns the next per-shard cursor, or 0 at the end of the shard.
     */
    private long scanRooms(ShardRoomIndex rooms, long from, int countHint, Consumer<StreamRoom> visitor) {
        long end = Math.min(rooms.numberEnd(), from + ROOM_NUMBERS_PER_CALL_MAX);
        long number = from;
        for (int left = Math.max(1, countHint); left > 0 && number < end; number++) {
            StreamRoom room = rooms.byNumber(access.database(), number);
            if (room != null && access.rooms().isVisibleAsKey(room)) {
                visitor.accept(room);
                left--;
            }
        }
        return number < rooms.numberEnd() ? ROOM_PHASE_FLAG | number : 0;
    }

    private @Nullable StreamRoom randomRoom(ShardRoomIndex rooms, long random) {
        for (int i = 0; i < rooms.numberEnd(); i++) {
            StreamRoom room = rooms.byNumber(access.database(), Math.floorMod(random + i, rooms.numberEnd()));
            if (room != null && access.rooms().isVisibleAsKey(room)) {
                return room;
            }
        }
        return null;
    }

    /** Runs a read while all shards of this group are locked. */
    public void atomically(Runnable read) {
        access.beginWithoutOwnershipCheck(node.groups().servedShards());
        try {
            read.run();
        } finally {
            access.commit();
        }
    }

    /**
     * Like {@link #atomically}, for a read that visits every key. Returns false, without running it, if there are too
     * many keys.
     */
    public boolean atomicallyIfFew(Runnable read) {
        access.beginWithoutOwnershipCheck(node.groups().servedShards());
        try {
            int database = access.database();
            long keys = node.engine().keyCount(database) + node.internalRooms().userRoomCount(database);
            if (keys > ATOMIC_KEYS_MAX) {
                return false;
            }
            read.run();
            return true;
        } finally {
            access.commit();
        }
    }

    /** The number of keys in the database, without those whose deadline has passed. Locks one shard after the other. */
    public long keyCount() {
        if (node.log() == null) {
            return KeyCounts.of(access, access.database()).keys();
        }
        // Open each shard, so that the reply waits until the counted writes are durable.
        long sum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            sum += access.openShardOrPlaceholder(index).databases().liveKeyCount(access.database(), access.now());
            access.close();
        }
        return sum;
    }

    /** Visits the key that the random bits select; none if there are no keys. */
    public void randomEntry(long random, KeyScanVisitor visitor) {
        randomEntry(random, visitor, room -> {});
    }

    /** Visits a random key, or a room that counts as a key. */
    public void randomEntry(long random, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        if (!visitRandom(random, visitor, roomVisitor)) {
            // A key may have been renamed into a shard that was already searched.
            atomically(() -> visitRandom(random, visitor, roomVisitor));
        }
    }

    /** The keys of the database in a shard, and about the rooms that count as keys. It takes no lock. */
    private long keyAndRoomCount(int index) {
        Shard shard = node.shard(index);
        if (!shard.isServed()) {
            return 0;
        }
        // Internal rooms are marked. An exact count would look each of them up, in all shards.
        int marked = shard.streams().roomIndex().of(access.database()).markedCount();
        return shard.databases().keyCount(access.database()) + Math.max(0, roomCount(shard) - marked);
    }

    private long userRoomCount(Shard shard) {
        return roomCount(shard) == 0 ? 0 : node.internalRooms().userRoomCount(shard, access.database());
    }

    /** Searches from a shard that is drawn by its size; its keys may all be expired or invisible. */
    private boolean visitRandom(long random, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        weights.refresh();
        int first = Math.max(0, weights.draw(KeyHash.mix(random, 2)));
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            int index = first + i & HashSlots.SHARDS - 1;
            Shard shard = node.shard(index);
            if (!shard.isServed()) {
                continue;
            }
            access.lockShard(shard);
            try {
                long entryAddress = shard.scanner().randomEntry(random, access.now());
                long rooms = userRoomCount(shard);
                long total = rooms + shard.databases().keyCount(access.database());
                // Choose a room with a probability equal to the rooms' share of the shard's entries, or always if no
                // key was found.
                boolean choosesRoom = rooms > 0 && (entryAddress == 0 || Math.floorMod(random >>> 24, total) < rooms);
                StreamRoom room = choosesRoom ? randomRoom(shard.streams().roomIndex(), random) : null;
                if (room != null) {
                    walPositions.observe(index);
                    roomVisitor.accept(room);
                    return true;
                }
                if (entryAddress != 0) {
                    walPositions.observe(index);
                    visitor.entry(entryAddress);
                    return true;
                }
            } finally {
                shard.unlock();
            }
        }
        return false;
    }
}
