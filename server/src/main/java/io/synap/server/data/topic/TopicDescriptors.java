package io.synap.server.data.topic;

import static io.synap.protocol.command.CommandRoute.delete;
import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.patch;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommonCommandFields.CREATED_AT;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.CommonCommandFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.server.data.stream.SharedGroupDescriptors.COMMITTED_OFFSET;
import static io.synap.server.data.stream.SharedGroupDescriptors.END_OFFSET;
import static io.synap.server.data.stream.SharedGroupDescriptors.FIRST_OFFSET;
import static io.synap.server.data.stream.SharedGroupDescriptors.MEMBER_COUNT;
import static io.synap.server.data.stream.SharedGroupDescriptors.MEMBER_ID;
import static io.synap.server.data.stream.SharedGroupDescriptors.PARTITION_COUNT;
import static io.synap.server.data.stream.SharedGroupDescriptors.PARTITION_LAG;
import static io.synap.server.data.stream.SharedGroupDescriptors.PARTITION_PROGRESS;
import static io.synap.server.data.stream.SharedGroupDescriptors.SESSION_TIMEOUT_MS;
import static io.synap.server.data.stream.SharedGroupDescriptors.SESSION_TIMEOUT_SECS;
import static io.synap.server.data.stream.SharedGroupDescriptors.STRATEGY;
import static io.synap.server.data.stream.StreamDescriptors.COMPACTION;
import static io.synap.server.data.stream.StreamDescriptors.GENERATION;
import static io.synap.server.data.stream.StreamDescriptors.NEW_TOPIC_EVENT;
import static io.synap.server.data.stream.StreamDescriptors.NEXT_OFFSET;
import static io.synap.server.data.stream.StreamDescriptors.PARTITION_ID;
import static io.synap.server.data.stream.StreamDescriptors.RETENTION;
import static io.synap.server.data.stream.StreamDescriptors.ROOM;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.dispatch.RequestedCharts;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamDescriptors;

/**
 * Declares the commands and fields of Kafka-style topics and their exclusive consumer groups, which assign each
 * partition to one member. Each partition is a room (a stream). Immutable.
 *
 * <p>{@code at} adds an HTTP route, and {@code compatible} marks a route of the hivellm/synap-compatible API. ON_MEMBER
 * means that a follower executes the command itself.
 */
public final class TopicDescriptors {
    // Arguments.
    public static final Field TOPIC = string("topic", "The name of the topic.");
    public static final Field NUM_PARTITIONS = integer(
                    "num_partitions", "The number of partitions; at most limits.partitions_max. It can only be raised.")
            .atLeast(1);
    private static final Field REPLICATION_FACTOR =
            integer("replication_factor", "Accepted for the hivellm/synap-compatible API; it has no effect.");
    public static final Field RETENTION_POLICY = field(
            "retention_policy",
            FieldSchema.of(
                    string("type", "Time, Size, Messages, Combined or Infinite."),
                    optional(
                            integer("retention_secs", "The maximum age, for Time and Combined.")
                                    .superseded(),
                            integer("max_bytes", "The maximum size, for Size and Combined."),
                            integer("max_messages", "The maximum number of events, for Messages and Combined."))),
            "The retention in the form of the hivellm/synap-compatible API.");
    private static final Field GROUP_ID = string("group_id", "The name of the group.");
    private static final Field GROUP_ALIAS =
            string("group", "The same as group_id.").optional();
    private static final Field COMMIT_OFFSET = StreamDescriptors.OFFSET.about("The offset of the next event to read.");
    public static final Field RESET_TO =
            string("to", "Set all offsets to the start or to the end.").oneOf("earliest", "latest");

    // Objects, and groups of fields.
    private static final FieldSchema PARTITION_OFFSET = type("PartitionOffset", PARTITION_ID, StreamDescriptors.OFFSET);
    private static final FieldSchema SESSION_TIMEOUT = optional(SESSION_TIMEOUT_MS, SESSION_TIMEOUT_SECS);
    public static final Field COMMIT_OFFSETS =
            array("offsets", PARTITION_OFFSET, "Several offsets, instead of partition_id and offset.");
    private static final FieldSchema TOPIC_EVENT = type(
            "TopicEvent",
            StreamDescriptors.STORED_EVENT,
            string("event_type", "The type of the event.").orNull(),
            TOPIC,
            PARTITION_ID);
    private static final FieldSchema TOPIC_SUMMARY = type("TopicSummary", TOPIC, NUM_PARTITIONS, CREATED_AT);
    private static final FieldSchema PARTITION = type(
            "Partition",
            PARTITION_ID,
            TOPIC,
            ROOM,
            StreamDescriptors.MESSAGE_COUNT,
            integer("total_bytes", "The size of the events."),
            StreamDescriptors.HISTORY_SIZES,
            StreamDescriptors.MIN_OFFSET,
            StreamDescriptors.MAX_OFFSET,
            NEXT_OFFSET);
    private static final FieldSchema ASSIGNMENT = type(
            "Assignment",
            MEMBER_ID,
            GROUP_ID,
            optional(TOPIC, ROOM),
            GENERATION,
            SESSION_TIMEOUT_MS,
            SharedGroupDescriptors.PARTITIONS,
            optional(SharedGroupDescriptors.MEMBER_EPOCH, SharedGroupDescriptors.REVOKED_PARTITIONS));
    private static final Field COMMITTED_OFFSETS = array("offsets", PARTITION_PROGRESS, "The offsets.");
    private static final FieldSchema GROUP_SUMMARY =
            type("GroupSummary", GROUP_ID, optional(TOPIC, ROOM), STRATEGY, GENERATION, MEMBER_COUNT, PARTITION_COUNT);

    // These routes have handlers of their own.
    public static final CommandRoute PUBLISH_ROUTE =
            post("/api/v1/topics/{topic}/events").withStatus(201);

    public static final CommandRoute CONSUME_ROUTE =
            get("/api/v1/topics/{topic}/partitions/{partition}/events").superseded();

    public static final CommandRoute RECORDS_ROUTE = get("/api/v1/topics/{topic}/partitions/{partition}/records")
            .query(optional(
                    StreamDescriptors.PAGE_FROM,
                    StreamDescriptors.FROM_MS,
                    CommonCommandFields.PAGING,
                    CommonCommandFields.WAIT_MS))
            .returns(array("data", TOPIC_EVENT, "The events."), StreamDescriptors.EVENT_PAGE_METADATA);

    public static final CommandRoute LIST_TOPICS_ROUTE = get("/api/v1/topics")
            .withSummary("Lists topics with their number of partitions.")
            .query(CommonCommandFields.PAGING)
            .returns(pageOf(TOPIC_SUMMARY, "The topics."));

    public static final CommandRoute LIST_GROUPS_ROUTE = get("/api/v1/consumer-groups")
            .withSummary("Lists exclusive groups with their statistics.")
            .query(CommonCommandFields.PAGING)
            .returns(pageOf(GROUP_SUMMARY, "The groups."));

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.TOPIC);
    private static final CommandGroup TOPIC_COMMANDS = ALL.onResource(ResourceKind.TOPIC, TOPIC);
    private static final CommandGroup GROUP_FAMILY_COMMANDS = ALL.withFamily(CommandFamily.GROUP);
    private static final CommandGroup SINGLE_GROUP_COMMANDS = GROUP_FAMILY_COMMANDS
            .onResource(ResourceKind.GROUP, GROUP_ID)
            .withDefaults(command -> command.pathVariables(ROOM).takes(GROUP_ALIAS));

    public static final CommandSpec TOPIC_CREATE = TOPIC_COMMANDS
            .configure("topic.create", "Creates a topic with its partitions.")
            .takes(optional(
                    NUM_PARTITIONS,
                    REPLICATION_FACTOR,
                    RETENTION,
                    COMPACTION,
                    RETENTION_POLICY,
                    integer("segment_bytes", "Accepted for the hivellm/synap-compatible API; it has no effect.")))
            .returns(SUCCESS, TOPIC, NUM_PARTITIONS, REPLICATION_FACTOR)
            .route(post("/api/v1/topics/{topic}").withStatus(201))
            .route(post("/topics/{topic}").compatible());
    public static final CommandSpec TOPIC_ALTER = TOPIC_COMMANDS
            .configure("topic.alter", "Adds partitions to a topic, or changes the settings of all its partitions.")
            .takes(optional(NUM_PARTITIONS, RETENTION, COMPACTION))
            .returns(SUCCESS, TOPIC, NUM_PARTITIONS)
            .route(patch("/api/v1/topics/{topic}"))
            .auditedAsAdministrative("num_partitions");
    public static final CommandSpec TOPIC_PUBLISH = TOPIC_COMMANDS
            .write("topic.publish", "Appends an event, or several atomically, to a topic.")
            .takes(
                    optional(StreamDescriptors.EVENT_TYPE),
                    StreamDescriptors.NEW_EVENT,
                    optional(
                            PARTITION_ID,
                            array("events", NEW_TOPIC_EVENT, "Several events, instead of the other fields.")))
            .returns(TOPIC, optional(PARTITION_OFFSET, array("results", PARTITION_OFFSET, "One item for each event.")))
            .withRetrySafety(RetrySafety.IN_SESSION)
            .route(PUBLISH_ROUTE)
            .route(post("/topics/{topic}/publish").compatible());
    public static final CommandSpec TOPIC_CONSUME = TOPIC_COMMANDS
            .watch("topic.consume", "Returns the events of a partition, with optional long polling.")
            .takes(
                    PARTITION_ID,
                    optional(StreamDescriptors.FROM_OFFSET, CommonCommandFields.LIMIT, CommonCommandFields.WAIT_MS))
            .returns(
                    TOPIC,
                    PARTITION_ID,
                    array("events", TOPIC_EVENT, "The events."),
                    NEXT_OFFSET,
                    CommonCommandFields.COUNT)
            .with(CommandTrait.WAITS)
            .route(RECORDS_ROUTE)
            .route(CONSUME_ROUTE)
            .route(post("/topics/{topic}/partitions/{partition}/consume").compatible());
    public static final CommandSpec TOPIC_SUBSCRIBE = TOPIC_COMMANDS
            .watch("topic.subscribe", "Subscribes to the events of a topic's partitions.")
            .takes(
                    StreamDescriptors.SUBSCRIPTION_START,
                    optional(
                            array("partitions", INTEGER, "Only these partitions; default: all."),
                            map("cursors", STRING, "The cursor to continue after, by partition number.")),
                    CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .with(CommandTrait.ON_MEMBER);
    public static final CommandSpec TOPIC_UNSUBSCRIBE = TOPIC_COMMANDS
            .watch("topic.unsubscribe", "Ends a subscription to a topic.")
            .takes(CommonCommandFields.SUBSCRIPTION)
            .flagged(RedisCommandFlag.LOADING)
            .with(CommandTrait.ON_MEMBER);
    public static final CommandSpec TOPIC_STATS = TOPIC_COMMANDS
            .watch("topic.stats", "Returns the settings and the statistics of a topic.")
            .returns(TOPIC_SUMMARY, array("partitions", PARTITION, "The partitions."), optional(RETENTION, COMPACTION))
            .route(get("/api/v1/topics/{topic}"))
            .route(get("/topics/{topic}/stats").compatible());
    public static final CommandSpec TOPIC_LIST = ALL.watch("topic.list", "Lists topics.")
            .takes(optional(CommonCommandFields.CURSOR))
            .returns(
                    array("topics", STRING, "The names of the topics."),
                    CommonCommandFields.COUNT,
                    CommonCommandFields.NEXT_CURSOR)
            .route(LIST_TOPICS_ROUTE)
            .route(get("/topics").compatible());
    public static final CommandSpec TOPIC_DELETE = TOPIC_COMMANDS
            .configure("topic.delete", "Removes a topic with its events and its groups.")
            .returns(SUCCESS, StreamDescriptors.DELETED_NAME)
            .route(delete("/api/v1/topics/{topic}").withStatus(204))
            .route(delete("/topics/{topic}").compatible())
            .auditedAsDestructive();
    public static final CommandSpec GROUP_CREATE = SINGLE_GROUP_COMMANDS
            .configure("group.create", "Creates a group that reads a topic or a room.")
            .takes(optional(TOPIC, ROOM, PARTITION_COUNT, STRATEGY), SESSION_TIMEOUT)
            .returns(SUCCESS, GROUP_ID, optional(TOPIC, ROOM), PARTITION_COUNT, STRATEGY, SESSION_TIMEOUT_MS)
            .route(post("/api/v1/consumer-groups/{group}").withStatus(201))
            .route(post("/consumer-groups/{group}").compatible());
    public static final CommandSpec GROUP_JOIN = SINGLE_GROUP_COMMANDS
            .write("group.join", "Joins a group as a member.")
            .needs(Permission.READ)
            .takes(optional(MEMBER_ID, GENERATION), SESSION_TIMEOUT)
            .returns(ASSIGNMENT)
            .withRetrySafety(RetrySafety.FREELY)
            .route(post("/api/v1/consumer-groups/{group}/members").withStatus(201))
            .route(post("/api/v1/streams/{room}/groups/{group}/members").withStatus(201))
            .route(post("/consumer-groups/{group}/join").compatible());
    public static final CommandSpec GROUP_LEAVE = SINGLE_GROUP_COMMANDS
            .write("group.leave", "Leaves a group.")
            .needs(Permission.READ)
            .takes(MEMBER_ID)
            .returns(SUCCESS, MEMBER_ID)
            .route(delete("/api/v1/consumer-groups/{group}/members/{member}").withStatus(204))
            .route(delete("/api/v1/streams/{room}/groups/{group}/members/{member}")
                    .withStatus(204))
            .route(delete("/consumer-groups/{group}/members/{member}/leave").compatible());
    public static final CommandSpec GROUP_HEARTBEAT = SINGLE_GROUP_COMMANDS
            .write("group.heartbeat", "Keeps a member's session alive.")
            .needs(Permission.READ)
            .takes(MEMBER_ID, optional(GENERATION))
            .returns(
                    SUCCESS,
                    GENERATION,
                    optional(flag(
                            "rebalanced",
                            "Whether the member's generation is stale. Then it must get its" + " assignment again.")))
            .withRetrySafety(RetrySafety.FREELY)
            .route(post("/api/v1/consumer-groups/{group}/members/{member}/heartbeat"))
            .route(post("/api/v1/streams/{room}/groups/{group}/members/{member}/heartbeat"))
            .route(post("/consumer-groups/{group}/members/{member}/heartbeat").compatible());
    public static final CommandSpec GROUP_ASSIGNMENT = SINGLE_GROUP_COMMANDS
            .read("group.assignment", "Returns the partitions of a member.")
            .takes(MEMBER_ID)
            .returns(ASSIGNMENT)
            .route(get("/api/v1/consumer-groups/{group}/members/{member}"))
            .route(get("/api/v1/streams/{room}/groups/{group}/members/{member}"))
            .route(get("/consumer-groups/{group}/members/{member}/assignment").compatible());
    public static final CommandSpec GROUP_COMMIT = SINGLE_GROUP_COMMANDS
            .write("group.commit", "Commits offsets.")
            .needs(Permission.READ)
            .takes(optional(PARTITION_ID, COMMIT_OFFSET, COMMIT_OFFSETS, MEMBER_ID, GENERATION))
            .returns(SUCCESS, optional(PARTITION_OFFSET, COMMITTED_OFFSETS), GENERATION)
            .withRetrySafety(RetrySafety.IN_SESSION)
            .route(post("/api/v1/consumer-groups/{group}/offsets/commit"))
            .route(post("/api/v1/streams/{room}/groups/{group}/offsets/commit"))
            .route(post("/consumer-groups/{group}/offsets/commit").compatible());
    public static final CommandSpec GROUP_OFFSET = SINGLE_GROUP_COMMANDS
            .read("group.offset", "Returns the committed offset of a partition.")
            .takes(PARTITION_ID)
            .returns(GROUP_ID, PARTITION_ID, COMMITTED_OFFSET, FIRST_OFFSET, END_OFFSET, PARTITION_LAG)
            .with(CommandTrait.IN_TRANSACTION)
            .route(get("/api/v1/consumer-groups/{group}/offsets/{partition}"))
            .route(get("/consumer-groups/{group}/offsets/{partition}").compatible());
    public static final CommandSpec GROUP_OFFSETS = SINGLE_GROUP_COMMANDS
            .read("group.offsets", "Returns the committed offsets of all partitions.")
            .returns(GROUP_ID, GENERATION, COMMITTED_OFFSETS)
            .withMetricLabel("offset")
            .route(get("/api/v1/consumer-groups/{group}/offsets"))
            .route(get("/api/v1/streams/{room}/groups/{group}/offsets"));
    public static final CommandSpec GROUP_RESET = SINGLE_GROUP_COMMANDS
            .configure("group.reset", "Sets the offsets of a group.")
            .takes(optional(PARTITION_ID, COMMIT_OFFSET, COMMIT_OFFSETS, RESET_TO))
            .returns(SUCCESS, GROUP_ID, GENERATION, COMMITTED_OFFSETS)
            .route(post("/api/v1/consumer-groups/{group}/offsets/reset"))
            .route(post("/api/v1/streams/{room}/groups/{group}/offsets/reset"))
            .auditedAsAdministrative();
    public static final CommandSpec GROUP_STATS = SINGLE_GROUP_COMMANDS
            .read("group.stats", "Returns the members, the offsets and the lag of a group.")
            .takes(RequestedCharts.ARGUMENT)
            .returns(
                    GROUP_ID,
                    optional(TOPIC, ROOM),
                    string("state", "The group state: Empty if it has no members, otherwise Stable."),
                    SharedGroupDescriptors.EXCLUSIVE_GROUP,
                    SharedGroupDescriptors.LAG,
                    RequestedCharts.RESULT)
            .route(get("/api/v1/consumer-groups/{group}"))
            .route(get("/consumer-groups/{group}/stats").compatible());
    public static final CommandSpec GROUP_LIST = GROUP_FAMILY_COMMANDS
            .read("group.list", "Lists groups.")
            .takes(optional(CommonCommandFields.CURSOR))
            .returns(
                    array("groups", STRING, "The names of the groups."),
                    CommonCommandFields.COUNT,
                    CommonCommandFields.NEXT_CURSOR)
            .route(LIST_GROUPS_ROUTE)
            .route(get("/consumer-groups").compatible());
    public static final CommandSpec GROUP_DELETE = SINGLE_GROUP_COMMANDS
            .configure("group.delete", "Removes a group with its offsets.")
            .returns(SUCCESS, StreamDescriptors.DELETED_NAME)
            .route(delete("/api/v1/consumer-groups/{group}").withStatus(204))
            .auditedAsDestructive();

    private TopicDescriptors() {}
}
