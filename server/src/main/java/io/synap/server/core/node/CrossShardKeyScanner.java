package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.stream.ShardRoomIndex;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Visits the keys of all shards for one accessor. Confined to the thread of that accessor. */
public final class CrossShardKeyScanner {
    /** In the cursor within a shard: its keys are done, and the rest is the number of the next room. */
    private static final long ROOMS = 1L << 43;

    private static final int NUMBERS_PER_CALL_MAX = 4096;

    private final DataNode node;
    private final WalPositionTracker progress;
    private final ShardAccessor reader;

    CrossShardKeyScanner(DataNode node, WalPositionTracker progress, ShardAccessor reader) {
        this.reader = reader;
        this.node = node;
        this.progress = progress;
    }

    /**
     * Visits keys from a cursor; a scan starts with 0, and 0 is returned at its end. Every key that exists during the
     * whole scan is visited at least once. The visitor runs under a shard's lock.
     */
    public long scan(long cursor, int countHint, KeyScanVisitor visitor) {
        return scan(cursor, countHint, visitor, room -> {});
    }

    /** Also visits the rooms that count as keys. The lowest bits of the cursor are the shard, the others the cursor within the shard. */
    public long scan(long cursor, int countHint, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        int index = (int) (cursor & HashSlots.SHARDS - 1);
        Shard shard = node.shard(index);
        long inner = 0;
        if (shard.isServed()) {
            reader.acquire(shard);
            try {
                inner = cursor >>> 6;
                if ((inner & ROOMS) != 0) {
                    inner = scanRooms(shard.streams().tables(), inner & ROOMS - 1, countHint, roomVisitor);
                } else {
                    inner = shard.scanner().scan(inner, countHint, reader.now(), visitor);
                    inner = inner == 0 && roomCount(shard) > 0 ? ROOMS : inner;
                }
                progress.observe(index);
            } finally {
                shard.unlock();
            }
        }
        if (inner != 0) {
            return inner << 6 | index;
        }
        return index + 1 == HashSlots.SHARDS ? 0 : index + 1;
    }

    /** The number of rooms in the database; 0 if none can be a key for the client. */
    private long roomCount(Shard shard) {
        return reader.rooms().seesAny()
                ? shard.streams().tables().of(reader.database()).count()
                : 0;
    }

    private long scanRooms(ShardRoomIndex rooms, long from, int countHint, Consumer<StreamRoom> visitor) {
        long end = Math.min(rooms.numberEnd(), from + NUMBERS_PER_CALL_MAX);
        long number = from;
        for (int left = Math.max(1, countHint); left > 0 && number < end; number++) {
            StreamRoom room = rooms.byNumber(reader.database(), number);
            if (room != null && reader.rooms().isKey(room)) {
                visitor.accept(room);
                left--;
            }
        }
        return number < rooms.numberEnd() ? ROOMS | number : 0;
    }

    private @Nullable StreamRoom randomRoom(ShardRoomIndex rooms, long random) {
        for (int i = 0; i < rooms.numberEnd(); i++) {
            StreamRoom room = rooms.byNumber(reader.database(), Math.floorMod(random + i, rooms.numberEnd()));
            if (room != null && reader.rooms().isKey(room)) {
                return room;
            }
        }
        return null;
    }

    /** Runs a read while all shards of this group are locked. */
    public void atomically(Runnable read) {
        reader.lockAny(node.groups().served());
        try {
            read.run();
        } finally {
            reader.commit();
        }
    }

    /** As {@link #atomically}, for a read that visits each key. Returns false, and runs nothing, if they are too many for that. */
    public boolean atomicallyIfFew(Runnable read) {
        reader.lockAny(node.groups().served());
        try {
            int database = reader.database();
            long keys = node.engine().keyCount(database) + node.serverRooms().otherCount(database);
            if (keys > ShardTransaction.ATOMIC_KEYS_MAX) {
                return false;
            }
            read.run();
            return true;
        } finally {
            reader.commit();
        }
    }

    /** The number of keys in the database, without those whose deadline has passed. Locks one shard after the other. */
    public long keyCount() {
        if (!node.repliesAwaitSync()) {
            return KeyCounts.of(reader, reader.database()).keys();
        }
        // What is counted must be safe before the client sees it.
        long sum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            sum += reader.openAt(index).databases().liveKeyCount(reader.database(), reader.now());
            reader.close();
        }
        return sum;
    }

    /** Visits the key that the random bits select; none if there are no keys. */
    public void randomEntry(long random, KeyScanVisitor visitor) {
        randomEntry(random, visitor, room -> {});
    }

    /** It can also visit a room that counts as a key. */
    public void randomEntry(long random, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        if (!visitRandom(random, visitor, roomVisitor)) {
            // A key may have been renamed into a shard that was already searched.
            atomically(() -> visitRandom(random, visitor, roomVisitor));
        }
    }

    private boolean visitRandom(long random, KeyScanVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        int first = (int) (random >>> 58);
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            int index = first + i & HashSlots.SHARDS - 1;
            Shard shard = node.shard(index);
            if (!shard.isServed()) {
                continue;
            }
            reader.acquire(shard);
            try {
                long entry = shard.scanner().random(random, reader.now());
                long rooms = roomCount(shard);
                long all = rooms + shard.databases().keyCount(reader.database());
                boolean takesRoom = rooms > 0 && (entry == 0 || Math.floorMod(random >>> 24, all) < rooms);
                StreamRoom room = takesRoom ? randomRoom(shard.streams().tables(), random) : null;
                if (room != null) {
                    progress.observe(index);
                    roomVisitor.accept(room);
                    return true;
                }
                if (entry != 0) {
                    progress.observe(index);
                    visitor.entry(entry);
                    return true;
                }
            } finally {
                shard.unlock();
            }
        }
        return false;
    }
}
