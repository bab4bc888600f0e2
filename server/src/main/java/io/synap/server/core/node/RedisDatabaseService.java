package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.security.EffectivePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Implements DBSIZE, FLUSHDB, FLUSHALL and SWAPDB, which cover both keys and rooms. Confined to the thread of its
 * accessor.
 */
public final class RedisDatabaseService {
    /** The usual size of the operation that removes a room, with a long name. */
    private static final int ROOM_REMOVAL_BYTES = 128;

    private final DataNode node;
    private final ShardAccessor access;
    private final OperationWriter writer = new OperationWriter();

    public RedisDatabaseService(DataNode node, ShardAccessor access) {
        this.node = node;
        this.access = access;
    }

    /**
     * Returns the number of keys in the current database, including the rooms (streams) that the client sees as keys.
     */
    public long size(EffectivePermissions permissions) {
        long size = access.keys().keyCount();
        if (permissions.allowsAllClientRooms(Permission.WATCH)) {
            return size + node.internalRooms().userRoomCount(access.database());
        }
        for (int index = 0;
                index < HashSlots.SHARDS && permissions.allowsAny(PermissionDomain.STREAM, Permission.WATCH);
                index++) {
            try {
                size += roomsVisibleAsKeys(access.openShardOrPlaceholder(index), access.database())
                        .size();
            } finally {
                access.close();
            }
        }
        return size;
    }

    private List<StreamRoom> roomsVisibleAsKeys(Shard shard, int database) {
        List<StreamRoom> rooms = new ArrayList<>();
        for (StreamRoom room : shard.streams().roomIndex().of(database).all()) {
            if (access.rooms().isVisibleAsKey(room)) {
                rooms.add(room);
            }
        }
        return rooms;
    }

    /** The approximate size of {@link #flush} in the log. */
    public long logBytes() {
        // Count one FLUSH operation per shard, plus one removal per room.
        long operationCount = HashSlots.SHARDS;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            operationCount += node.shard(index).streams().roomCount();
        }
        return operationCount * ROOM_REMOVAL_BYTES;
    }

    /**
     * Removes the keys of the databases {@code first} to {@code last} inclusive, and the rooms that the client may
     * remove, atomically in one log record.
     */
    public void flush(int first, int last) {
        access.requireCanLogWrite();
        long shards = access.batches().lockServed();
        try {
            List<StreamRoom> rooms = new ArrayList<>();
            // Expired rooms are no longer visible as keys, but DBSIZE counts them until they are removed.
            List<StreamRoom> expired = new ArrayList<>();
            for (int database = first; database <= last; database++) {
                for (Shard shard : shardsOf(shards)) {
                    rooms.addAll(roomsVisibleAsKeys(shard, database));
                    for (StreamRoom room :
                            shard.streams().roomIndex().of(database).all()) {
                        if (room.isExpired(access.now())) {
                            expired.add(room);
                        }
                    }
                }
            }
            rooms.removeIf(room -> !access.rooms().hasPermission(Permission.CONFIGURE, room));
            access.rooms().removeRoomsAndGroups(expired, OperationType.ROOM_EXPIRED, null);
            access.rooms().removeRoomsAndGroups(rooms, OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
            for (int database = last; database >= first; database--) {
                if (node.engine().keyCount(database) > 0) {
                    long operation =
                            writer.begin(OperationType.FLUSH, Bytes.EMPTY).end();
                    EncodedOperation.setDatabase(operation, database);
                    var _ = access.batches().applyToAll(operation, shards);
                }
            }
        } finally {
            access.commit();
        }
    }

    /**
     * Swaps two databases. Internal rooms and topic partitions are no keys, so they stay in database 0.
     *
     * @throws SynapException NO_PERMISSION if a room would move, and the client may not read and configure all rooms;
     *     INVALID_ARGUMENT if an exclusive consumer group reads a room that would move
     */
    public void swap(int first, int second, EffectivePermissions permissions) {
        access.requireCanLogWrite();
        if (!node.groups().servesAll()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "SWAPDB is not allowed in cluster mode");
        }
        long shards = access.batches().lockServed();
        try {
            boolean hasRooms = node.internalRooms().userRoomCount(first)
                            + node.internalRooms().userRoomCount(second)
                    > 0;
            if (hasRooms) {
                permissions.requireControlOfAllClientRooms();
            }
            if (first != second) {
                swapInShards(first, second, shardsOf(shards));
            }
        } finally {
            access.commit();
        }
    }

    private void swapInShards(int first, int second, List<Shard> shards) {
        Set<Bytes> excludedRooms = new HashSet<>();
        // Only database 0 has rooms that must stay in place.
        for (Shard shard : first == 0 || second == 0 ? shards : List.<Shard>of()) {
            excludedRooms.addAll(node.internalRooms().roomsIn(shard));
            for (Bytes room : shard.topics().consumedRoomNames()) {
                if (!node.internalRooms().contains(0, room.toArray())) {
                    throw new SynapException(
                            ErrorCode.INVALID_ARGUMENT,
                            "exclusive groups read a room of database 0; delete them first");
                }
            }
        }
        Map<Integer, List<Bytes>> byShard =
                excludedRooms.stream().collect(Collectors.groupingBy(name -> HashSlots.shardOf(name.toArray())));
        for (Shard shard : shards) {
            // The operation's database and argument are the two databases. Its value lists the rooms that stay in
            // place.
            writer.begin(
                    OperationType.SWAP_DATABASES,
                    OperationFlags.HAS_ARGUMENT,
                    /* name= */ 0,
                    /* nameLength= */ 0,
                    /* deadline= */ 0,
                    second);
            byShard.getOrDefault(shard.index(), List.of()).forEach(writer::putShortBytes);
            long operation = writer.end();
            EncodedOperation.setDatabase(operation, first);
            var _ = access.batches().applyToAll(operation, 1L << shard.index());
        }
    }

    private List<Shard> shardsOf(long shards) {
        return IntStream.range(0, HashSlots.SHARDS)
                .filter(index -> (shards >>> index & 1) != 0)
                .mapToObj(node::shard)
                .toList();
    }
}
