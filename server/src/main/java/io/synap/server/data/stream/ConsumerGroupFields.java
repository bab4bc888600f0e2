package io.synap.server.data.stream;

import static io.synap.protocol.command.CommonFields.CREATED_AT;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.operation.SharedGroupOperation.Config.MILLIS_MAX;
import static io.synap.server.core.command.DeliveryFields.DEAD_LETTERS;
import static io.synap.server.core.command.DeliveryFields.DEAD_LETTERS_MAX;
import static io.synap.server.core.command.DeliveryFields.DEATH_REASON;
import static io.synap.server.core.command.DeliveryFields.DELAYED;
import static io.synap.server.core.command.DeliveryFields.DELIVERY_COUNT;
import static io.synap.server.core.command.DeliveryFields.RECEIPT;
import static io.synap.server.core.command.DeliveryFields.REDELIVERED;
import static io.synap.server.data.stream.StreamFields.GENERATION;
import static io.synap.server.data.stream.StreamFields.LAST_STREAM_ID;
import static io.synap.server.data.stream.StreamFields.NAME;
import static io.synap.server.data.stream.StreamFields.OFFSET;
import static io.synap.server.data.stream.StreamFields.PARTITION_ID;
import static io.synap.server.data.stream.StreamFields.ROOM;
import static io.synap.server.data.stream.StreamFields.STORED_EVENT;
import static io.synap.server.data.stream.StreamFields.STREAM_ID;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The fields of the commands on consumer groups. Immutable. */
public final class ConsumerGroupFields {
    // Arguments.
    public static final Field GROUP = string("group", "The name of the group.");
    public static final Field TYPE = string(
                    "type", "Whether the group divides events or partitions; shared by default.")
            .oneOf("shared", "exclusive");
    public static final Field LEASE_MS = integer(
                    "lease_ms",
                    "How long a consumer has for an event. 0 is no limit for a group, and the group's setting for one"
                            + " request.")
            .range(0, MILLIS_MAX);
    public static final Field MAX_DELIVERIES = integer(
                    "max_deliveries",
                    "The failed deliveries after which an event becomes a dead letter; 0 for no limit.")
            .range(0, Integer.MAX_VALUE);
    public static final Field BACKOFF_MIN_MS =
            integer("backoff_min_ms", "The first backoff; 0 for none.").range(0, MILLIS_MAX);
    public static final Field BACKOFF_MAX_MS =
            integer("backoff_max_ms", "The longest backoff.").range(0, MILLIS_MAX);
    public static final Field PROTECTS_EVENTS =
            flag("protects_events", "Retention keeps an event until the group is done with it.");
    public static final Field PENDING_MAX = integer("pending_max", "The most events that are delivered and not done.")
            .atLeast(1);
    public static final Field STRATEGY = string("strategy", "How an exclusive group assigns the partitions.")
            .oneOf("round_robin", "range", "sticky");
    public static final Field SESSION_TIMEOUT_MS =
            integer("session_timeout_ms", "A member that sends nothing for so long is removed.");
    public static final Field PARTITION_COUNT = integer("partition_count", "The number of partitions.");
    public static final Field MEMBER_ID = string("member_id", "The name of the member.");
    public static final Field SESSION_TIMEOUT_SECS = integer("session_timeout_secs", "The same in seconds.");
    public static final Field DELAY_MS =
            integer("delay_ms", "The time until it is delivered again.").range(0, MILLIS_MAX);
    public static final Field EXTEND_LEASE_MS =
            integer("lease_ms", "The new lease, which starts now.").range(1, MILLIS_MAX);
    public static final Field OFFSETS =
            array("offsets", INTEGER, "The offsets of the dead letters, in place of a filter.");
    public static final Field RESUME = flag("resume", "Continue a redrive that has stopped.");

    // Members of results.
    public static final Field LAG = integer("lag", "The number of events that the group has yet to read.");
    private static final Field PENDING = integer("pending", "The number of events that are delivered and not done.");
    static final Field STATE = string("state", "The state of the delivery or the group.");
    public static final Field MEMBER_COUNT = integer("member_count", "The number of members.");
    public static final Field COMMITTED_PARTITIONS =
            integer("committed_partitions", "The number of partitions with a committed offset.");
    public static final Field LAST_REBALANCE_SECS = integer(
                    "last_rebalance_secs", "The seconds since the generation began.")
            .orNull();
    public static final Field PARTITIONS = array("partitions", INTEGER, "The partitions of the member.");
    public static final Field MEMBER_EPOCH =
            integer("member_epoch", "Distinguishes the member from earlier members with its name.");
    public static final Field REVOKED =
            array("revoked", INTEGER, "The partitions that the member must release, by joining again.");
    public static final Field COMMITTED_OFFSET = integer(
                    "offset", "The committed offset: that of the next event to read.")
            .orNull();
    public static final Field FIRST_OFFSET =
            integer("first_offset", "The offset of the oldest event.").orNull();
    public static final Field END_OFFSET =
            integer("next_offset", "The offset that the next event gets.").orNull();
    public static final Field PARTITION_LAG = integer("lag", "The number of events that the group has yet to read.")
            .orNull();
    static final Field DELIVERED_TO =
            string("consumer", "The consumer of the delivery.").orNull();
    static final Field HANDED_OUT_AT = integer("handed_out_at", "The time of the last delivery.");
    static final Field DIED_AT = integer("died_at", "When it became a dead letter.");
    static final Field LAST_ERROR =
            string("last_error", "The error of the last failed delivery.").orNull();

    // Objects, and groups of fields.
    static final FieldSchema SHARED_GROUP_SETTINGS = type(
            "SharedGroupSettings",
            LEASE_MS,
            MAX_DELIVERIES,
            BACKOFF_MIN_MS,
            BACKOFF_MAX_MS,
            PROTECTS_EVENTS,
            DEAD_LETTERS_MAX,
            PENDING_MAX);
    private static final FieldSchema CONSUMER_INFO =
            type("Consumer", NAME, PENDING, integer("seen_at", "The time of its last request."));
    private static final FieldSchema GROUP_MEMBER = type(
            "GroupMember",
            MEMBER_ID,
            SESSION_TIMEOUT_MS,
            integer("session_expires_at", "When the member is removed unless it sends a heartbeat."),
            PARTITIONS,
            optional(MEMBER_EPOCH, REVOKED));
    public static final Field MEMBERS = array("members", GROUP_MEMBER, "The members.");
    public static final FieldSchema PARTITION_PROGRESS = type(
            "PartitionProgress",
            PARTITION_ID,
            optional(string("member_id", "The member that has the partition.").orNull()),
            COMMITTED_OFFSET,
            optional(FIRST_OFFSET, END_OFFSET, PARTITION_LAG));
    public static final Field STATS_PARTITIONS =
            array("partitions", PARTITION_PROGRESS, "The progress in each partition.");
    static final FieldSchema ROOM_GROUP = type(
            "RoomGroup",
            GROUP,
            ROOM,
            TYPE,
            LAG,
            optional(
                    integer("cursor", "The offset of the next event to deliver."),
                    LAST_STREAM_ID,
                    PENDING,
                    integer("available", "How many of them can be delivered again now."),
                    DELAYED,
                    DEAD_LETTERS,
                    array("consumers", CONSUMER_INFO, "The consumers."),
                    map("counts", INTEGER, "How often each thing has happened since the group was created."),
                    field("settings", SHARED_GROUP_SETTINGS, "The settings of a shared group."),
                    STATE,
                    STRATEGY,
                    SESSION_TIMEOUT_MS,
                    GENERATION,
                    MEMBER_COUNT,
                    PARTITION_COUNT,
                    COMMITTED_PARTITIONS,
                    LAST_REBALANCE_SECS,
                    CREATED_AT,
                    MEMBERS,
                    STATS_PARTITIONS));
    static final FieldSchema DELIVERY = type(
            "Delivery",
            RECEIPT,
            DELIVERY_COUNT,
            REDELIVERED,
            integer("lease_ends_at", "The end of the lease or the delay.").orNull(),
            STORED_EVENT);
    private static final FieldSchema DELIVERY_HISTORY = type(
            "DeliveryHistory",
            integer("ended_at", "When the delivery ended."),
            string("how", "How it ended, such as rejected."),
            DELIVERED_TO);
    static final Field HISTORY = array("history", DELIVERY_HISTORY, "How its last deliveries ended.");
    private static final FieldSchema PENDING_EVENT = type(
            "PendingEvent",
            OFFSET,
            STREAM_ID,
            RECEIPT,
            STATE,
            DELIVERED_TO,
            DELIVERY_COUNT,
            HANDED_OUT_AT,
            optional(integer("deadline", "The end of the lease or the delay.").orNull(), DEATH_REASON, DIED_AT),
            LAST_ERROR,
            HISTORY);
    static final Field PENDING_EVENTS = array("data", PENDING_EVENT, "The events.");

    private ConsumerGroupFields() {}
}
