package io.synap.protocol.oplog;

/**
 * The type byte of an operation in the write-ahead log, or of an item in a shard image (a snapshot). Values are part of
 * the on-disk format and are never reused.
 *
 * <p>ROOM_ types change rooms (streams), whose old events can be <em>sealed</em> into immutable history files on disk.
 * SHARED_ types change Redis-style consumer groups, and TOPIC_ types change Kafka-style topics and their (exclusive)
 * groups. MOVE_ types belong to shard migration. A <em>feature level</em> is the data format version that a reader must
 * support.
 */
public final class OperationType {
    /** Set a key: value, optional deadline, optional condition. */
    public static final byte SET = 1;
    /** Remove a key. */
    public static final byte DELETE = 2;
    /** Set a key's deadline, or remove it when the operation carries none. */
    public static final byte EXPIRE = 3;
    /** Add the argument to a decimal 64-bit integer. */
    public static final byte INCREMENT = 4;
    /** Add the value, a decimal number as text, to a decimal number. */
    public static final byte INCREMENT_FLOAT = 5;
    /** Append the value. */
    public static final byte APPEND = 6;
    /** Overwrite from the offset given as argument, zero-padded. */
    public static final byte SET_RANGE = 7;
    /** Remove every key of a database in the shard. Rooms stay. */
    public static final byte FLUSH = 8;
    /**
     * Advance the shard's clock and remove expired items, earliest first; the argument limits their number. In the
     * logged operation, the value lists the expired keys, each as a u16 length and the bytes. They all belong to the
     * operation's database.
     */
    public static final byte ADVANCE = 9;
    /**
     * Skip ahead in all sequence counters of the shard after a crash, so that no number is reused; see
     * {@link EpochSequenceNumbers}.
     */
    public static final byte SKIP = 10;
    /** Take from a rate limiter: the cost as argument, the capacity as an i64 value, both in nanoseconds. */
    public static final byte TAKE = 11;

    /** Set where the shard is served, see {@link ShardControlOperation.SetPlacement}. */
    public static final byte MOVE_PLACE = 12;

    /** Store the value as the next chunk of an incoming shard migration. */
    public static final byte MOVE_PIECE = 13;

    /** Load the stored migration chunks. The argument is the lowest sequence that the shard has afterwards. */
    public static final byte MOVE_LOAD = 14;

    /** Change a hash, list, set or sorted set, see {@link CollectionOperationWriter}. */
    public static final byte COLLECTION = 15;

    /** The first of the operations on queues, see QueueOperation. */
    public static final byte QUEUE_FIRST = 16;
    /** Create a queue or change its settings. */
    public static final byte QUEUE_CONFIGURE = 16;

    public static final byte QUEUE_DELETE = 17;
    public static final byte QUEUE_PURGE = 18;
    /** Publish messages: all, or none. */
    public static final byte QUEUE_PUBLISH = 19;
    /** Deliver messages. */
    public static final byte QUEUE_RECEIVE = 20;

    public static final byte QUEUE_ACK = 21;
    /** Nack messages. */
    public static final byte QUEUE_NACK = 22;
    /** Dead-letter messages. */
    public static final byte QUEUE_REJECT = 23;
    /** Extend leases. */
    public static final byte QUEUE_EXTEND = 24;
    /** Redrive dead letters by id, or promote delayed messages. */
    public static final byte QUEUE_REDRIVE = 25;
    /** Start a rate-limited redrive of the dead letters that match a filter. */
    public static final byte QUEUE_BEGIN_REDRIVE = 26;

    public static final byte QUEUE_END_REDRIVE = 27;
    /** Remove messages, whatever their state, or only dead letters. */
    public static final byte QUEUE_REMOVE = 28;
    /** Give a message key to an existing message or dead letter, or import messages. */
    public static final byte QUEUE_ADOPT = 29;
    /** Store the outcome of a message that no longer exists. */
    public static final byte QUEUE_STORE_OUTCOME = 30;

    /** Cache the reply to a request of an idempotency session, see {@link ShardControlOperation.CacheReply}. */
    public static final byte REMEMBER = 31;

    /** The first of the operations on rooms and their groups, see StreamOperation. */
    public static final byte STREAM_FIRST = 32;
    /** Create a room, or change its settings. */
    public static final byte ROOM_CONFIGURE = 32;
    /** Remove a room with its events. */
    public static final byte ROOM_DELETE = 33;
    /** Append events to a room, all or none. */
    public static final byte ROOM_APPEND = 34;
    /** Remove a room's oldest events. */
    public static final byte ROOM_TRIM = 35;
    /** Remove single events. */
    public static final byte ROOM_REMOVE = 36;
    /** Set the last id of a room. The body ends with a byte 1 if no id of a trimmed event may be assigned again. */
    public static final byte ROOM_SET_ID = 37;
    /** Set a room's deadline, or remove it when the operation carries none. */
    public static final byte ROOM_EXPIRE = 38;

    /** Remove a room because its deadline has passed. */
    public static final byte ROOM_EXPIRED = 39;

    /**
     * Move a room of the same shard to this database and name, which must be free. The body is the source: u8 database,
     * bytes name.
     */
    public static final byte ROOM_MOVE = 40;

    /** Create the copy of a room, without its events and groups. The body is a {@link #ROOM_ITEM}, as in an image. */
    public static final byte ROOM_LOAD = 41;

    /**
     * Add to the copy of a room, in the same log record. The body is a chunk, a history file outline, or a shared group
     * with its entries, as in an image.
     */
    public static final byte ROOM_LOAD_PART = 42;

    /**
     * Exchange the keys and rooms of the operation's database with those of the database in the argument. The body lists the names
     * of rooms that stay where they are: for each a u16 length and the bytes.
     */
    public static final byte SWAP_DATABASES = 43;

    /**
     * Notify readers of the log that the preceding {@link #ROOM_MOVE} has vacated this name. It only consumes a
     * sequence number.
     */
    public static final byte ROOM_LEFT = 44;

    /** Seal a room's oldest in-memory chunks into a history file. */
    public static final byte ROOM_SEAL = 45;

    /** Replace a history file with a copy without the fields of removed events, or merge several files. */
    public static final byte ROOM_RESEAL = 46;

    /**
     * Retain history files for an incoming shard migration, see {@link ShardControlOperation.RetainHistoryFiles}. Despite its value,
     * it is not a room operation.
     */
    public static final byte MOVE_HOLD = 47;

    /** The first of the operations on shared groups, see {@link SharedGroupOperation}. */
    public static final byte SHARED_FIRST = 48;

    public static final byte SHARED_CREATE = SHARED_FIRST;
    public static final byte SHARED_SET_POSITION = 49;
    public static final byte SHARED_DELETE = 50;
    public static final byte SHARED_CONFIGURE = 51;
    public static final byte SHARED_CREATE_CONSUMER = 52;
    public static final byte SHARED_DELETE_CONSUMER = 53;
    public static final byte SHARED_READ = 54;
    public static final byte SHARED_REREAD = 55;
    public static final byte SHARED_CLAIM = 56;
    public static final byte SHARED_AUTO_CLAIM = 57;
    public static final byte SHARED_ACK = 58;
    public static final byte SHARED_NACK = 59;
    public static final byte SHARED_EXTEND = 60;
    public static final byte SHARED_REDRIVE = 61;
    public static final byte SHARED_CONTROL_REDRIVE = 62;
    public static final byte SHARED_PURGE = 63;
    /** The first of the operations on topics and exclusive groups. */
    public static final byte TOPIC_FIRST = 64;

    public static final byte TOPIC_CREATE = TOPIC_FIRST;
    public static final byte TOPIC_DELETE = 65;
    public static final byte TOPIC_GROUP_CREATE = 66;
    public static final byte TOPIC_GROUP_DELETE = 67;
    public static final byte TOPIC_GROUP_JOIN = 68;
    public static final byte TOPIC_GROUP_LEAVE = 69;
    public static final byte TOPIC_GROUP_HEARTBEAT = 70;
    public static final byte TOPIC_GROUP_COMMIT = 71;
    public static final byte TOPIC_GROUP_RESET = 72;
    public static final byte TOPIC_RESUME_SESSIONS = 73;

    /** The first of the operations on records, see {@link SystemRecordOperation}. */
    public static final byte RECORD_FIRST = 74;

    public static final byte RECORD_PUT = RECORD_FIRST;
    public static final byte RECORD_REMOVE = 75;

    /** Raise the partition count of a topic. */
    public static final byte TOPIC_GROW = 76;

    /** Raise the partition count of an exclusive group. */
    public static final byte TOPIC_GROUP_GROW = 77;

    /** The first item type that occurs only in images: queues, then rooms, topics, sessions, records. */
    public static final byte IMAGE_FIRST = 80;
    /** A queue with its settings and counts. */
    public static final byte QUEUE_IMAGE = 80;
    /** A message of a queue, dead letters and outcomes included. */
    public static final byte QUEUE_MESSAGE_IMAGE = 81;
    /** A deduplication id that a queue remembers. */
    public static final byte QUEUE_DEDUP_IMAGE = 82;
    /** Turns of the fairness keys of a queue. */
    public static final byte QUEUE_TURN_IMAGE = 83;

    public static final byte STREAM_IMAGE_FIRST = 96;
    /** A room without its events. */
    public static final byte ROOM_ITEM = 96;
    /** A chunk of a room's events. */
    public static final byte CHUNK_ITEM = 97;
    /** The metadata (outline) of a history file, without its event data. */
    public static final byte HISTORY_FILE_ITEM = 98;
    /** A shared group: its description, consumers and progress. */
    public static final byte SHARED_IMAGE = 104;
    /** Events that are pending in a shared group. */
    public static final byte SHARED_PENDING_IMAGE = 105;
    /** Dead letters of a shared group. */
    public static final byte SHARED_DEAD_IMAGE = 106;

    public static final byte TOPIC_IMAGE_FIRST = 112;
    public static final byte TOPIC_ITEM = TOPIC_IMAGE_FIRST;
    public static final byte TOPIC_GROUP_ITEM = 113;

    /** An idempotency session with its cached results. */
    public static final byte SESSION_ITEM = 120;

    public static final byte RECORD_ITEM = 121;

    /** The placement of a shard that has been migrated. */
    public static final byte PLACEMENT_ITEM = 122;

    /** A chunk of an incoming shard migration. */
    public static final byte MIGRATION_CHUNK_ITEM = 123;

    /** A small collection. */
    public static final byte PACKED_ITEM = 124;

    /** A part of a large collection. */
    public static final byte TREE_ITEM = 125;

    /** The history files that are retained for an incoming shard migration. */
    public static final byte HOLD_ITEM = 126;

    /** The {@linkplain Incarnations incarnation} of a recovered shard. */
    public static final byte INCARNATION_ITEM = 127;

    /** The lowest feature level at which this release writes. */
    public static final int FEATURE_LEVEL_MIN = 9;

    /** The feature level of message keys, outcomes and fairness keys. */
    static final int FEATURE_LEVEL_MESSAGE_KEYS = 10;

    private OperationType() {}

    /** Whether the type is an operation or image item of shard migration. */
    public static boolean isMigrationType(byte type) {
        return (type >= MOVE_PLACE && type <= MOVE_LOAD)
                || type == MOVE_HOLD
                || type == PLACEMENT_ITEM
                || type == MIGRATION_CHUNK_ITEM
                || type == HOLD_ITEM;
    }

    /** Whether it is an operation, so it may be in the log. */
    public static boolean isOperation(byte type) {
        return (type >= SET && type <= COLLECTION) || (type >= QUEUE_FIRST && type < IMAGE_FIRST);
    }

    /** The feature level from which an operation may be written. */
    static int featureLevel(byte type) {
        return switch (type) {
            case QUEUE_ADOPT, QUEUE_STORE_OUTCOME -> FEATURE_LEVEL_MESSAGE_KEYS;
            // No release has these types, so an operation that takes one needs the next level.
            case 78, 79 -> FEATURE_LEVEL_MIN + 1;
            default -> FEATURE_LEVEL_MIN;
        };
    }

    /** Whether it is an operation on keys. */
    public static boolean isKeyOperation(byte type) {
        return type < ADVANCE || type == TAKE || type == COLLECTION;
    }

    /** Whether it is a read or a claim of a shared group, whose result has events. */
    public static boolean deliversEvents(byte type) {
        return type >= SHARED_READ && type <= SHARED_AUTO_CLAIM;
    }

    /** Whether the type applies to one of the numbered databases. */
    public static boolean hasDatabase(byte type) {
        return isKeyOperation(type) || isStreamType(type);
    }

    /** Whether it is an operation on a queue. */
    public static boolean isQueueOperation(byte type) {
        return type >= QUEUE_FIRST && type <= QUEUE_STORE_OUTCOME;
    }

    /** Whether it belongs to queues: an operation or an item of an image. */
    public static boolean isQueueType(byte type) {
        return isQueueOperation(type) || (type >= IMAGE_FIRST && type < STREAM_IMAGE_FIRST);
    }

    /** Whether the type is an operation or image item of rooms and shared groups. */
    public static boolean isStreamType(byte type) {
        return (type >= STREAM_FIRST && type < TOPIC_FIRST && type != MOVE_HOLD)
                || (type >= STREAM_IMAGE_FIRST && type < TOPIC_IMAGE_FIRST);
    }

    /** Whether it is an operation on topics or exclusive groups. */
    public static boolean isTopicOperation(byte type) {
        return (type >= TOPIC_FIRST && type < RECORD_FIRST) || type == TOPIC_GROW || type == TOPIC_GROUP_GROW;
    }

    /** Whether the type is an operation or image item of topics and exclusive groups. */
    public static boolean isTopicType(byte type) {
        return isTopicOperation(type) || (type >= TOPIC_IMAGE_FIRST && type < SESSION_ITEM);
    }

    /** Whether the type is an operation or image item of system records. */
    public static boolean isSystemRecordType(byte type) {
        return type == RECORD_PUT || type == RECORD_REMOVE || type == RECORD_ITEM;
    }

    /** Whether it is an item that only images hold. */
    public static boolean isImageItem(byte type) {
        return type >= IMAGE_FIRST;
    }
}
