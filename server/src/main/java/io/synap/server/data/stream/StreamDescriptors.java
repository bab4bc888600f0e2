package io.synap.server.data.stream;

import static io.synap.protocol.command.CommonCommandFields.pageOf;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.server.core.command.DeliveryFields.INTERNAL_NAMES;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Spelling.Format;
import io.synap.server.core.command.DeliveryFields;

/**
 * Declares the commands, fields and routes for rooms and their events. A room is an event stream, like a Redis stream
 * or a Kafka partition. Routes marked {@code compatible()}, also called short routes, belong to the
 * hivellm/synap-compatible API. A negative Redis arity is a minimum argument count. Immutable.
 */
public final class StreamDescriptors {
    // Arguments.
    public static final Field ROOM = string("room", "The name of the room.");
    public static final Field EVENT = string("event", "The type of the event.");
    public static final Field DATA = any(
            "data", "The payload: any JSON. The hivellm/synap-compatible routes return its text as an array of bytes.");
    public static final Field DATA_BASE64 = string("data_base64", "The payload as base64, instead of data.");
    public static final Field KEY = string("key", "The key for compaction and for the choice of a partition.");
    public static final Field HEADERS = map("headers", ANY, "Values that the server stores with the event.");
    public static final Field STREAM_ID =
            string("stream_id", "The id of the event in the Redis protocol: milliseconds and a number.");
    public static final Field FIELDS = map("fields", ANY, "Further fields by their names.");
    public static final Field ID = string("id", "The id of the event, room:epoch:offset. It is unique in the server.");
    public static final Field OFFSET = integer("offset", "The position of the event in its room.");
    public static final Field TRIM_TO_COUNT =
            integer("count", "Keep this many events.").atLeast(0);
    public static final Field TRIM_TO_BYTES =
            integer("bytes", "Keep this many bytes.").atLeast(0);
    public static final Field BEFORE_OFFSET =
            integer("before_offset", "Remove the events before this offset.").atLeast(0);
    public static final Field BEFORE_STREAM_ID = string("before_stream_id", "Remove the events before this stream id.");
    public static final Field BEFORE_MS =
            integer("before_ms", "Remove the events before this time.").atLeast(0);
    public static final Field APPROXIMATE = flag("approximate", "Remove only whole blocks, which is faster.");
    public static final Field TRIM_LIMIT = integer("limit", "The maximum number of events to remove.");
    public static final Field FROM_OFFSET =
            integer("from_offset", "The offset of the first event.").atLeast(0);
    public static final Field SUBSCRIBER = string("subscriber", "The name of the reader.");
    public static final Field FROM = string(
            "from",
            "Where to start: first, last, next, an offset, a stream id, or a time such as 2026-01-31T12:00:00Z.");
    public static final Field PAGE_FROM =
            FROM.about("Where to start: first, last, an offset, a stream id, or a time such as 2026-01-31T12:00:00Z.");
    public static final Field FROM_MS = integer("from_ms", "Start at this time, instead of from.");
    public static final Field REVERSE = flag("reverse", "Read from newer to older events.");
    public static final Field CORRELATION_ID = string("correlation_id", "Only events with this correlation id.");
    public static final Field EVENT_CURSOR = string("cursor", "Continue after this cursor.");
    public static final Field RETENTION_COUNT = integer(
                    "count", "The maximum number of events; null or 0 for no limit.")
            .orNull();
    public static final Field RETENTION_BYTES = integer("bytes", "The maximum number of bytes; null or 0 for no limit.")
            .orNull();
    public static final Field AGE_MS =
            integer("age_ms", "The maximum age; null or 0 for no limit.").orNull();
    public static final Field MEMORY_BYTES = integer(
                    "memory_bytes",
                    "The size of the newest events, which stay in memory; older ones are sealed to disk. With null or"
                            + " 0, none are sealed.")
            .orNull();
    public static final FieldSchema HISTORY_SIZES = optional(
            integer("memory_bytes", "The size of the events in memory, if the room moves old events to disk."),
            integer(
                    "sealed_bytes",
                    "The uncompressed size of the events on disk, if the room moves old events there."));
    public static final Field COMPACTION = string(
                    "compaction", "If set to key, an event replaces the previous event with the same key.")
            .oneOf("none", "key");
    public static final Field EPOCH = integer("epoch", "Distinguishes the room from earlier rooms with its name.");
    public static final Field GENERATION = integer(
            "generation",
            "The generation of the group, which increases with each change of the members or of their partitions.");
    public static final Field PARTITION_ID = integer("partition_id", "The number of the partition, from 0.");
    public static final Field EVENT_TYPE = string("event_type", "The type of the event.");
    public static final Field START_TIME = string("time", "For server-sent events: start at this time.")
            .withCanonicalName("from_ms", Format.MILLIS_OR_TEXT, "Start at this time.");
    public static final Field CREATE_IF_MISSING =
            flag("create", "For server-sent events: create the room if it does not exist.");
    public static final Field XX = flag("xx", "Fail if the room does not exist.");

    // Response fields.
    public static final Field NEXT_OFFSET = integer("next_offset", "The offset of the next event.");
    static final Field LAST_STREAM_ID = string("last_stream_id", "The stream id of the last event.");
    static final Field NAME = string("name", "The name.");
    public static final Field MESSAGE_COUNT = integer("message_count", "The number of events.");
    public static final Field MIN_OFFSET = integer("min_offset", "The offset of the oldest event.");
    public static final Field MAX_OFFSET = integer("max_offset", "The offset of the newest event.");
    public static final Field DELETED_NAME = string("deleted", "The name of the deleted resource.");

    // Objects, and groups of fields.
    private static final FieldSchema EVENT_METADATA = type(
            "EventMetadata",
            optional(
                    CORRELATION_ID.about("Connects the events of one transaction."),
                    string("causation_id", "The id of the event that has caused this one."),
                    string("request_id", "Metadata that the server stores with the event."),
                    string("user_id", "Metadata that the server stores with the event."),
                    string("source", "Metadata that the server stores with the event."),
                    any("version", "The version of the event's format."),
                    string("aggregate_id", "Metadata that the server stores with the event."),
                    string("aggregate_type", "Metadata that the server stores with the event.")));
    public static final Field METADATA = field(
            "metadata",
            EVENT_METADATA,
            "The event's origin and correlation fields. A request can also give them at the top level.");
    public static final FieldSchema NEW_EVENT = type(
            "EventToPublish",
            optional(EVENT, DATA, DATA_BASE64, KEY, HEADERS, METADATA, STREAM_ID),
            EVENT_METADATA,
            optional(FIELDS));
    public static final Field EVENTS = array("events", NEW_EVENT, "Several events, instead of the other fields.");
    private static final FieldSchema RETENTION_LIMITS =
            type("Retention", optional(RETENTION_COUNT, RETENTION_BYTES, AGE_MS, MEMORY_BYTES));
    public static final Field RETENTION = field("retention", RETENTION_LIMITS, "Which events are kept.");
    public static final FieldSchema NEW_TOPIC_EVENT =
            type("TopicEventToPublish", NEW_EVENT, optional(EVENT_TYPE, PARTITION_ID));
    public static final FieldSchema SUBSCRIPTION_START =
            optional(FROM, string(START_TIME.name(), "Start at this time: Unix milliseconds, or ISO 8601."));
    public static final FieldSchema ROOM_QUERY = optional(
            FROM,
            START_TIME,
            EVENT_CURSOR,
            EPOCH,
            OFFSET.about("For server-sent events: the offset of the last event received, together with epoch."),
            CREATE_IF_MISSING,
            flag("presence", "For server-sent events: also send joins and leaves."),
            string("member", "For server-sent events: join the room with this name."));
    private static final FieldSchema PRESENCE_MEMBER = FieldSchema.of(
            string("member", "The name of the member."),
            any("info", "The metadata of the member.").optional());
    private static final FieldSchema APPENDED_EVENT = type("AppendedEvent", ID, STREAM_ID, OFFSET);
    private static final Field APPENDED_EVENTS = array("events", APPENDED_EVENT, "One item for each event.");
    private static final FieldSchema EVENT_FIELD = type(
            "EventField",
            optional(
                    NAME.about("The name of the field."),
                    string("name_base64", "The field as base64, if it is not UTF-8."),
                    any("value", "The value of the field."),
                    string("value_base64", "The field as base64, if it is not UTF-8."),
                    CommonCommandFields.ENCODING));
    public static final FieldSchema STORED_EVENT = type(
            "Event",
            APPENDED_EVENT,
            ROOM,
            string("event", "The type of the event.").orNull(),
            optional(DATA, KEY, HEADERS),
            integer("timestamp", "The time at which the event was appended.").withCanonicalName("time_ms"),
            METADATA,
            optional(array("fields", EVENT_FIELD, "Further fields, such as those of XADD."), DATA_BASE64));
    private static final FieldSchema LISTED_EVENT = type(
            "FoundEvent",
            STORED_EVENT,
            optional(integer(
                    "depth", "In a descendant search, the distance from the requested event; 1 for a direct effect.")));
    private static final Field LISTED_EVENTS = array("data", LISTED_EVENT, "The events.");
    private static final FieldSchema EVENT_PAGE = type(
            "EventPage",
            CommonCommandFields.PAGE_LIMIT,
            optional(
                    integer("next_offset", "Where the next page starts; null at the end of a reverse listing.")
                            .orNull(),
                    flag("more", "Whether further events follow."),
                    string("cursor", "The cursor for the next page; null on the last one.")
                            .orNull()));
    public static final Field EVENT_PAGE_METADATA = field("metadata", EVENT_PAGE, "The position of this page.");
    private static final FieldSchema ROOM_INFO = type(
            "Room",
            ROOM,
            EPOCH,
            integer("length", "The number of events."),
            integer("first_offset", "The offset of the oldest event."),
            NEXT_OFFSET,
            LAST_STREAM_ID,
            integer("bytes", "The size of the events."),
            HISTORY_SIZES,
            integer("entries_added", "The number of events that were ever appended."),
            CommonCommandFields.CREATED_AT,
            integer("oldest_event_at", "The time of the oldest event.")
                    .withCanonicalName("oldest_event_ms")
                    .orNull(),
            RETENTION,
            COMPACTION,
            optional(DeliveryFields.INTERNAL));

    // These routes have handlers of their own.
    public static final CommandRoute PUBLISH_ROUTE = CommandRoute.post("/api/v1/streams/{room}/events")
            .withStatus(201)
            .withSummary("Appends an event, or several atomically.")
            .requestBody(NEW_EVENT, optional(EVENTS))
            .returns(optional(APPENDED_EVENT), ROOM, optional(APPENDED_EVENTS));

    public static final CommandRoute CONFIGURE_ROUTE = CommandRoute.put("/api/v1/streams/{room}")
            .requestBody(optional(RETENTION, COMPACTION, XX))
            .returns(ROOM_INFO);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.STREAM);
    private static final CommandGroup ON_ROOM = ALL.onResource(ResourceKind.ROOM, ROOM);

    public static final CommandSpec PUBLISH = ON_ROOM.write("stream.publish", "Appends an event to a room.")
            .takes(NEW_EVENT)
            .returns(APPENDED_EVENT, ROOM)
            .withRetrySafety(RetrySafety.IN_SESSION)
            .redis("XADD", -5, KeySpec.ONE, DENYOOM, RedisCommandFlag.FAST)
            .route(PUBLISH_ROUTE)
            .route(CommandRoute.post("/stream/{room}/publish").compatible());
    public static final CommandSpec MPUBLISH = ON_ROOM.write(
                    "stream.mpublish", "Appends several events to a room atomically.")
            .takes(EVENTS)
            .returns(ROOM, APPENDED_EVENTS)
            .flagged(DENYOOM)
            .withRetrySafety(RetrySafety.IN_SESSION);
    public static final CommandSpec XDEL = ON_ROOM.write("stream.xdel", "Removes events.")
            .takes(OFFSET)
            .returns(CommonCommandFields.SUCCESS)
            .redis("XDEL", -3, KeySpec.ONE, RedisCommandFlag.FAST)
            .withMetricLabel("remove")
            .with(CommandTrait.IN_TRANSACTION)
            .route(CommandRoute.delete("/api/v1/streams/{room}/events/{offset}").withStatus(204));
    public static final CommandSpec XTRIM = ON_ROOM.write("stream.xtrim", "Removes the oldest events.")
            .takes(optional(
                    TRIM_TO_COUNT, TRIM_TO_BYTES, BEFORE_OFFSET, BEFORE_STREAM_ID, BEFORE_MS, APPROXIMATE, TRIM_LIMIT))
            .returns(integer("removed", "The number of removed events."))
            .redis("XTRIM", -4, KeySpec.ONE)
            .withMetricLabel("trim")
            .with(CommandTrait.IN_TRANSACTION)
            .route(CommandRoute.post("/api/v1/streams/{room}/trim"));
    public static final CommandSpec CONSUME = ON_ROOM.watch(
                    "stream.consume", "Returns the events of a room from an offset on, with optional long polling.")
            .takes(
                    Field.withoutEffect("subscriber_id", STRING),
                    optional(FROM_OFFSET, CommonCommandFields.LIMIT, CommonCommandFields.WAIT_MS))
            .returns(array("events", STORED_EVENT, "The events."), NEXT_OFFSET)
            .redis("SREAD", -4, KeySpec.ONE)
            .pathVariables(SUBSCRIBER)
            .with(CommandTrait.WAITS)
            .route(CommandRoute.get("/stream/{room}/consume/{subscriber}").compatible());
    public static final CommandSpec READ = ON_ROOM.watch(
                    "stream.read", "Returns a page of a room's events, with optional long polling.")
            .takes(optional(
                    PAGE_FROM,
                    FROM_MS,
                    CommonCommandFields.LIMIT,
                    CommonCommandFields.WAIT_MS,
                    REVERSE,
                    CORRELATION_ID,
                    EVENT_CURSOR))
            .returns(LISTED_EVENTS, EVENT_PAGE_METADATA)
            .withMetricLabel("consume")
            .with(CommandTrait.WAITS)
            .route(CommandRoute.get("/api/v1/streams/{room}/events"));
    public static final CommandSpec GET = ON_ROOM.watch("stream.get", "Returns one event.")
            .takes(OFFSET)
            .returns(STORED_EVENT)
            .withMetricLabel("consume")
            .route(CommandRoute.get("/api/v1/streams/{room}/events/{offset}"));
    public static final CommandSpec XLEN = ON_ROOM.watch("stream.xlen", "Returns the number of events in a room.")
            .redisOnly("XLEN", 2, KeySpec.ONE, RedisCommandFlag.FAST)
            .withMetricLabel("length");
    public static final CommandSpec XRANGE = ON_ROOM.watch("stream.xrange", "Returns the events between two ids.")
            .redisOnly("XRANGE", -4, KeySpec.ONE)
            .withMetricLabel("consume");
    public static final CommandSpec XREVRANGE = ON_ROOM.watch(
                    "stream.xrevrange", "Returns the events between two ids, newest first.")
            .redisOnly("XREVRANGE", -4, KeySpec.ONE)
            .withMetricLabel("consume");
    public static final CommandSpec XREAD = ALL.watch(
                    "stream.xread", "Returns the events after an id, with optional long polling.")
            .redisOnly("XREAD", -4, KeySpec.AFTER_STREAMS, RedisCommandFlag.BLOCKING)
            .withMetricLabel("consume")
            .with(CommandTrait.WAITS);
    public static final CommandSpec SUBSCRIBE = ON_ROOM.watch("stream.subscribe", "Subscribes to the events of a room.")
            .takes(
                    SUBSCRIPTION_START,
                    optional(
                            EVENT_CURSOR,
                            EPOCH,
                            OFFSET.about("The offset of the last event received, together with epoch."),
                            CREATE_IF_MISSING.about("Create the room if it does not exist."),
                            field(
                                    "presence",
                                    JsonType.anyOf(JsonType.BOOLEAN, PRESENCE_MEMBER),
                                    "True to receive joins and leaves, or an object with member and info to join as"
                                            + " well.")),
                    CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .with(CommandTrait.ON_MEMBER);
    public static final CommandSpec UNSUBSCRIBE = ON_ROOM.watch("stream.unsubscribe", "Ends a subscription to a room.")
            .takes(CommonCommandFields.SUBSCRIPTION)
            .flagged(RedisCommandFlag.LOADING)
            .withMetricLabel("subscribe")
            .with(CommandTrait.ON_MEMBER);
    public static final CommandSpec CORRELATED = ALL.watch(
                    "stream.correlated", "Returns the events with a correlation id, from all rooms.")
            .takes(CORRELATION_ID, CommonCommandFields.PAGING)
            .returns(LISTED_EVENTS, EVENT_PAGE_METADATA)
            .withMetricLabel("search")
            .route(CommandRoute.get("/api/v1/events"));
    public static final CommandSpec DESCENDANTS = ALL.watch(
                    "stream.descendants", "Returns the events that an event has caused.")
            .takes(ID, CommonCommandFields.PAGING)
            .returns(LISTED_EVENTS, EVENT_PAGE_METADATA)
            .withMetricLabel("search")
            .route(CommandRoute.get("/api/v1/events/{id}/descendants"));
    public static final CommandSpec CREATE_ROOM = ON_ROOM.configure("stream.create", "Creates a room.")
            .takes(optional(RETENTION, COMPACTION), Field.withoutEffect("max_events", JsonType.INTEGER))
            .returns(CommonCommandFields.SUCCESS, ROOM, CommonCommandFields.CREATED)
            .redis("SCREATE", -2, KeySpec.ONE, DENYOOM)
            .with(CommandTrait.IN_TRANSACTION)
            .route(CommandRoute.post("/stream/{room}").compatible());
    public static final CommandSpec GET_OR_CREATE = ON_ROOM.configure(
                    "stream.get_or_create", "Creates a room, or changes its settings.")
            .variantOf(CREATE_ROOM)
            .takes(optional(XX))
            .withRetrySafety(RetrySafety.FREELY)
            .redis("SGETORCREATE", 2, KeySpec.ONE, DENYOOM)
            .with(CommandTrait.IN_TRANSACTION)
            .route(CONFIGURE_ROUTE)
            .route(CommandRoute.put("/stream/{room}").compatible());
    public static final CommandSpec SCONFIGURE = ALL.configure(
                    "stream.sconfigure", "Creates a room, or changes its retention.")
            .redisOnly("SCONFIGURE", -4, KeySpec.ONE, DENYOOM);
    public static final CommandSpec SLOAD = ALL.configure(
                    "stream.sload", "Creates a room with its offsets and groups, in the steps of 'import folder'.")
            .redisOnly("SLOAD", -4, KeySpec.ONE)
            .with(CommandTrait.DANGEROUS)
            .audited(AuditRule.ROOM_DELETION);
    public static final CommandSpec XSETID = ALL.configure("stream.xsetid", "Sets the last id of a room.")
            .redisOnly("XSETID", -3, KeySpec.ONE, DENYOOM, RedisCommandFlag.FAST);
    public static final CommandSpec LIST = ALL.watch("stream.list", "Lists the names of all rooms.")
            .returns(
                    array("rooms", STRING, "The names of the rooms."),
                    optional(INTERNAL_NAMES),
                    CommonCommandFields.COUNT)
            .route(CommandRoute.get("/stream/list").compatible());
    public static final CommandSpec LIST_WITH_STATS = ALL.watch("stream.rooms", "Lists rooms with their statistics.")
            .takes(optional(CommonCommandFields.PREFIX), CommonCommandFields.PAGING)
            .returns(pageOf(ROOM_INFO, "The rooms."))
            .withMetricLabel("list")
            .route(CommandRoute.get("/api/v1/streams"));
    public static final CommandSpec INFO = ON_ROOM.watch(
                    "stream.info", "Returns the settings and the statistics of a room.")
            .returns(ROOM_INFO)
            .withMetricLabel("stats")
            .route(CommandRoute.get("/api/v1/streams/{room}"));
    public static final CommandSpec STATS = ON_ROOM.watch("stream.stats", "Returns statistics for a room.")
            .returns(
                    NAME,
                    MESSAGE_COUNT,
                    MIN_OFFSET,
                    MAX_OFFSET,
                    integer("subscriber_count", "A statistic of the hivellm/synap-compatible API."),
                    integer("total_published", "The number of events that were ever appended."),
                    integer("total_consumed", "A statistic of the hivellm/synap-compatible API."),
                    integer("dropped", "A statistic of the hivellm/synap-compatible API."),
                    CommonCommandFields.CREATED_AT,
                    GENERATION.about("The epoch of the room."))
            .route(CommandRoute.get("/stream/{room}/stats").compatible());
    public static final CommandSpec XINFO = ALL.declare(
                    Permission.READ, "stream.xinfo", "Describes rooms, groups and consumers.")
            .redisOnly("XINFO", -2, KeySpec.AFTER_SUBCOMMAND)
            .withMetricLabel("stats");
    public static final CommandSpec DELETE = ON_ROOM.configure("stream.delete", "Removes a room with its events.")
            .takes(optional(DeliveryFields.FORCE))
            .returns(CommonCommandFields.SUCCESS, DELETED_NAME)
            .with(CommandTrait.IN_TRANSACTION)
            .route(CommandRoute.delete("/api/v1/streams/{room}").withStatus(204))
            .route(CommandRoute.delete("/stream/{room}").compatible())
            .auditedAsDestructive();

    private StreamDescriptors() {}
}
