package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.security.NamespaceResolver;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The internal rooms, which are not keys: the audit log, the rooms of log analysis, and partitions of topics. All are
 * in database 0. Thread-safe.
 */
public final class InternalRoomRegistry {
    private static final byte[] INTERNAL_PREFIX = ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final byte[] AUDIT_PREFIX = EffectivePermissions.AUDIT_PREFIX.getBytes(StandardCharsets.UTF_8);

    private final StorageEngine engine;
    private final SharedTopicTable sharedTopics;
    private volatile byte[] reservedRoom = new byte[0];
    private volatile NamespaceResolver namespaces = NamespaceResolver.NONE;

    InternalRoomRegistry(StorageEngine engine, SharedTopicTable sharedTopics) {
        this.engine = engine;
        this.sharedTopics = sharedTopics;
        markCandidates();
    }

    /** Lets only the server write to a room. There is one such room. */
    void reserve(byte[] name) {
        reservedRoom = name.clone();
        markCandidates();
    }

    /** Sets the namespaces that provide the default settings of non-internal rooms. */
    public void setNamespaces(NamespaceResolver configured) {
        namespaces = configured;
    }

    /** The settings that a room gets if it is created without its own; null if it is in no namespace, or belongs to the server. */
    public @Nullable Settings defaultsOf(int database, NativeRange room) {
        Namespace namespace = namespaces.of(room.address(), room.length());
        return namespace == null || contains(database, room.toArray()) ? null : namespace.retention();
    }

    /** Makes each shard index the rooms whose names may be internal, so that counting keys need not visit all rooms. */
    private void markCandidates() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = engine.shard(index);
            shard.lock();
            try {
                shard.streams()
                        .roomIndex()
                        .mark(name -> isInternal(name) || TopicPartitioner.partitionOfRoom(name) >= 0);
            } finally {
                shard.unlock();
            }
        }
    }

    /** The name of the audit room. */
    public byte[] reservedRoom() {
        return reservedRoom.clone();
    }

    boolean isReserved(long name, int length) {
        return RawMemory.contentEquals(name, length, reservedRoom);
    }

    boolean isReserved(byte[] name) {
        return Arrays.equals(name, reservedRoom);
    }

    /** Whether a room with this name in this database belongs to the server. */
    public boolean contains(int database, byte[] name) {
        return database == 0 && (isInternal(name) || isPartition(name));
    }

    /** The error for deleting an internal room or queue without {@code force}. */
    public static SynapException forceRequiredError(String kind) {
        return new SynapException(
                ErrorCode.INVALID_ARGUMENT, "this " + kind + " is internal to the server; deleting it needs force");
    }

    /** Whether the server keeps its own data in a room with this name. */
    public boolean isInternal(byte[] name) {
        return (name.length > 0 && isReserved(name))
                || Bytes.startsWith(name, INTERNAL_PREFIX)
                || Bytes.startsWith(name, AUDIT_PREFIX);
    }

    /** Whether a room of database 0 is a partition of a topic that this shard group knows. */
    public boolean isPartition(byte[] name) {
        int partition = TopicPartitioner.partitionOfRoom(name);
        if (partition < 0) {
            return false;
        }
        byte[] topic = TopicPartitioner.topicOfRoom(name);
        Bytes topicName = Bytes.of(topic);
        SharedTopic shared = sharedTopics.find(topicName);
        return (shared != null && partition < shared.partitions())
                || partition < engine.shard(HashSlots.shardOf(topic)).topics().partitionCount(topicName);
    }

    /** Returns the names of the internal rooms and topic partitions in a shard. */
    List<Bytes> roomsIn(Shard shard) {
        List<Bytes> names = new ArrayList<>();
        for (Bytes name : shard.streams().roomIndex().of(0).marked()) {
            if (contains(0, name.toArray())) {
                names.add(name);
            }
        }
        return names;
    }

    /** The number of rooms in a database that are keys. It takes no lock. */
    public long userRoomCount(int database) {
        long count = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            count += userRoomCount(engine.shard(index), database);
        }
        return count;
    }

    long userRoomCount(Shard shard, int database) {
        return Math.max(
                0,
                shard.streams().roomIndex().of(database).count()
                        - (database == 0 ? roomsIn(shard).size() : 0));
    }
}
