package io.synap.server.data.feed;

import io.synap.protocol.oplog.OperationType;
import org.jspecify.annotations.Nullable;

/**
 * Maps write-ahead log operation types to the operation names and object types that change feed clients see. A room is
 * a stream, and the SHARED types act on its consumer groups. Stateless.
 */
final class ChangeOperationNames {
    static final String EXPIRED = "expired";
    static final String EVICTED = "evicted";
    static final String DELETED = "del";
    static final String PERSISTED = "persist";
    static final String PROMOTED = "promoted";
    static final String ANNOTATED = "annotated";
    static final String IMPORTED = "imported";
    static final String RENAMED = "renamed";

    private static final @Nullable String[] NAMES = names();

    private ChangeOperationNames() {}

    /** Returns the name of an operation type; {@code operation_<number>} if it has none. */
    static String of(byte type) {
        String name = type < 0 ? null : NAMES[type];
        return name == null ? "operation_" + (type & 0xff) : name;
    }

    static ChangedObjectType family(byte type) {
        if (type == OperationType.ADVANCE
                || type == OperationType.SKIP
                || type == OperationType.TOPIC_RESUME_SESSIONS) {
            return ChangedObjectType.SYSTEM;
        }
        if (type == OperationType.SWAP_DATABASES) {
            return ChangedObjectType.KV;
        }
        if (OperationType.isQueueType(type)) {
            return ChangedObjectType.QUEUE;
        }
        if (OperationType.isStreamType(type)) {
            return ChangedObjectType.STREAM;
        }
        return OperationType.isTopicType(type) ? ChangedObjectType.TOPIC : ChangedObjectType.KV;
    }

    private static @Nullable String[] names() {
        @Nullable String[] names = new String[Byte.MAX_VALUE + 1];
        addKeyNames(names);
        addQueueNames(names);
        addRoomNames(names);
        addGroupNames(names);
        addTopicNames(names);
        return names;
    }

    private static void addKeyNames(@Nullable String[] names) {
        names[OperationType.SET] = "set";
        names[OperationType.DELETE] = DELETED;
        names[OperationType.EXPIRE] = "expire";
        names[OperationType.INCREMENT] = "incr";
        names[OperationType.INCREMENT_FLOAT] = "incrbyfloat";
        names[OperationType.APPEND] = "append";
        names[OperationType.SET_RANGE] = "setrange";
        names[OperationType.TAKE] = "take";
        names[OperationType.COLLECTION] = "changed";
        names[OperationType.FLUSH] = "flushed";
        names[OperationType.ADVANCE] = "advanced";
        names[OperationType.REMEMBER] = "reply_kept";
        names[OperationType.SKIP] = "numbers_skipped";
    }

    private static void addQueueNames(@Nullable String[] names) {
        names[OperationType.QUEUE_CONFIGURE] = "configured";
        names[OperationType.QUEUE_DELETE] = "deleted";
        names[OperationType.QUEUE_PURGE] = "purged";
        names[OperationType.QUEUE_PUBLISH] = "published";
        names[OperationType.QUEUE_RECEIVE] = "received";
        names[OperationType.QUEUE_ACK] = "acked";
        names[OperationType.QUEUE_NACK] = "nacked";
        names[OperationType.QUEUE_REJECT] = "rejected";
        names[OperationType.QUEUE_EXTEND] = "extended";
        names[OperationType.QUEUE_REDRIVE] = "redriven";
        names[OperationType.QUEUE_BEGIN_REDRIVE] = "redrive_begun";
        names[OperationType.QUEUE_END_REDRIVE] = "redrive_ended";
        names[OperationType.QUEUE_REMOVE] = "removed";
        names[OperationType.QUEUE_ADOPT] = "adopted";
        names[OperationType.QUEUE_STORE_OUTCOME] = "outcome_stored";
    }

    private static void addRoomNames(@Nullable String[] names) {
        names[OperationType.ROOM_CONFIGURE] = "configured";
        names[OperationType.ROOM_DELETE] = "deleted";
        names[OperationType.ROOM_APPEND] = "appended";
        names[OperationType.ROOM_TRIM] = "trimmed";
        names[OperationType.ROOM_REMOVE] = "removed";
        names[OperationType.ROOM_SET_ID] = "last_id_set";
        names[OperationType.ROOM_EXPIRE] = "expire";
        names[OperationType.ROOM_EXPIRED] = EXPIRED;
        names[OperationType.ROOM_MOVE] = "arrived";
        names[OperationType.ROOM_LOAD] = "arrived";
        names[OperationType.ROOM_LOAD_PART] = "arrived";
        names[OperationType.ROOM_LEFT] = "deleted";
        names[OperationType.ROOM_SEAL] = "sealed";
        names[OperationType.ROOM_RESEAL] = "resealed";
        names[OperationType.SWAP_DATABASES] = "swapped";
    }

    private static void addGroupNames(@Nullable String[] names) {
        names[OperationType.SHARED_CREATE] = "group_created";
        names[OperationType.SHARED_SET_POSITION] = "group_position_set";
        names[OperationType.SHARED_DELETE] = "group_deleted";
        names[OperationType.SHARED_CONFIGURE] = "group_configured";
        names[OperationType.SHARED_CREATE_CONSUMER] = "group_consumer_created";
        names[OperationType.SHARED_DELETE_CONSUMER] = "group_consumer_deleted";
        names[OperationType.SHARED_READ] = "group_received";
        names[OperationType.SHARED_REREAD] = "group_received_again";
        names[OperationType.SHARED_CLAIM] = "group_claimed";
        names[OperationType.SHARED_AUTO_CLAIM] = "group_claimed";
        names[OperationType.SHARED_ACK] = "group_acked";
        names[OperationType.SHARED_NACK] = "group_nacked";
        names[OperationType.SHARED_EXTEND] = "group_extended";
        names[OperationType.SHARED_REDRIVE] = "group_redriven";
        names[OperationType.SHARED_CONTROL_REDRIVE] = "group_redrive_controlled";
        names[OperationType.SHARED_PURGE] = "group_purged";
    }

    private static void addTopicNames(@Nullable String[] names) {
        names[OperationType.TOPIC_CREATE] = "created";
        names[OperationType.TOPIC_GROW] = "partitions_added";
        names[OperationType.TOPIC_GROUP_GROW] = "group_partitions_added";
        names[OperationType.TOPIC_DELETE] = "deleted";
        names[OperationType.TOPIC_GROUP_CREATE] = "group_created";
        names[OperationType.TOPIC_GROUP_DELETE] = "group_deleted";
        names[OperationType.TOPIC_GROUP_JOIN] = "group_joined";
        names[OperationType.TOPIC_GROUP_LEAVE] = "group_left";
        names[OperationType.TOPIC_GROUP_HEARTBEAT] = "group_heartbeat";
        names[OperationType.TOPIC_GROUP_COMMIT] = "group_committed";
        names[OperationType.TOPIC_GROUP_RESET] = "group_reset";
        names[OperationType.TOPIC_RESUME_SESSIONS] = "sessions_resumed";
    }
}
