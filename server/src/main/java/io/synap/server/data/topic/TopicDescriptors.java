package io.synap.server.data.topic;

import static io.synap.protocol.command.CommonFields.COUNT;
import static io.synap.protocol.command.CommonFields.CREATED_AT;
import static io.synap.protocol.command.CommonFields.CURSOR;
import static io.synap.protocol.command.CommonFields.LIMIT;
import static io.synap.protocol.command.CommonFields.NEXT_CURSOR;
import static io.synap.protocol.command.CommonFields.PAGING;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.CommonFields.WAIT_MS;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.server.data.stream.ConsumerGroupFields.COMMITTED_OFFSET;
import static io.synap.server.data.stream.ConsumerGroupFields.COMMITTED_PARTITIONS;
import static io.synap.server.data.stream.ConsumerGroupFields.END_OFFSET;
import static io.synap.server.data.stream.ConsumerGroupFields.FIRST_OFFSET;
import static io.synap.server.data.stream.ConsumerGroupFields.LAG;
import static io.synap.server.data.stream.ConsumerGroupFields.LAST_REBALANCE_SECS;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBERS;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBER_COUNT;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBER_ID;
import static io.synap.server.data.stream.ConsumerGroupFields.PARTITION_COUNT;
import static io.synap.server.data.stream.ConsumerGroupFields.PARTITION_LAG;
import static io.synap.server.data.stream.ConsumerGroupFields.SESSION_TIMEOUT_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.STATS_PARTITIONS;
import static io.synap.server.data.stream.ConsumerGroupFields.STRATEGY;
import static io.synap.server.data.stream.StreamFields.COMPACTION;
import static io.synap.server.data.stream.StreamFields.DELETED;
import static io.synap.server.data.stream.StreamFields.EVENT_TYPE;
import static io.synap.server.data.stream.StreamFields.FROM_OFFSET;
import static io.synap.server.data.stream.StreamFields.GENERATION;
import static io.synap.server.data.stream.StreamFields.NEW_EVENT;
import static io.synap.server.data.stream.StreamFields.NEW_TOPIC_EVENT;
import static io.synap.server.data.stream.StreamFields.NEXT_OFFSET;
import static io.synap.server.data.stream.StreamFields.PARTITION_ID;
import static io.synap.server.data.stream.StreamFields.RETENTION;
import static io.synap.server.data.stream.StreamFields.ROOM;
import static io.synap.server.data.topic.TopicFields.ASSIGNMENT;
import static io.synap.server.data.topic.TopicFields.COMMITTED_OFFSETS;
import static io.synap.server.data.topic.TopicFields.COMMIT_OFFSET;
import static io.synap.server.data.topic.TopicFields.COMMIT_OFFSETS;
import static io.synap.server.data.topic.TopicFields.GROUP_ID;
import static io.synap.server.data.topic.TopicFields.GROUP_SUMMARY;
import static io.synap.server.data.topic.TopicFields.NUM_PARTITIONS;
import static io.synap.server.data.topic.TopicFields.PARTITION;
import static io.synap.server.data.topic.TopicFields.PARTITION_OFFSET;
import static io.synap.server.data.topic.TopicFields.REPLICATION_FACTOR;
import static io.synap.server.data.topic.TopicFields.RETENTION_POLICY;
import static io.synap.server.data.topic.TopicFields.SESSION_TIMEOUT;
import static io.synap.server.data.topic.TopicFields.TO;
import static io.synap.server.data.topic.TopicFields.TOPIC;
import static io.synap.server.data.topic.TopicFields.TOPIC_EVENT;
import static io.synap.server.data.topic.TopicFields.TOPIC_SUMMARY;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Route;
import java.util.List;

/** The commands on topics and exclusive consumer groups. Immutable. */
public final class TopicDescriptors {
    // These routes have handlers of their own.
    public static final Route PUBLISH_ROUTE =
            post("/api/v1/topics/{topic}/events").status(201);

    public static final Route CONSUME_ROUTE = get("/api/v1/topics/{topic}/partitions/{partition}/events");

    public static final Route TOPICS_ROUTE = get("/api/v1/topics")
            .about("Lists topics with their number of partitions.")
            .query(PAGING)
            .answers(pageOf(TOPIC_SUMMARY, "The topics."));

    public static final Route GROUPS_ROUTE = get("/api/v1/consumer-groups")
            .about("Lists exclusive groups with their figures.")
            .query(PAGING)
            .answers(pageOf(GROUP_SUMMARY, "The groups."));

    public static final List<CommandSpec> ALL = List.of(
            topic(CommandSpec::configure, "create", "Creates a topic with its partitions.")
                    .takes(optional(
                            NUM_PARTITIONS,
                            REPLICATION_FACTOR,
                            RETENTION,
                            COMPACTION,
                            RETENTION_POLICY,
                            integer("segment_bytes", "Accepted for the published protocol; it has no effect.")))
                    .answers(SUCCESS, TOPIC, NUM_PARTITIONS, REPLICATION_FACTOR)
                    .at(post("/api/v1/topics/{topic}").status(201))
                    .at(post("/topics/{topic}").compatible()),
            topic(CommandSpec::write, "publish", "Appends an event, or several in one step, to a topic.")
                    .takes(
                            optional(EVENT_TYPE),
                            NEW_EVENT,
                            optional(
                                    PARTITION_ID,
                                    array("events", NEW_TOPIC_EVENT, "Several events, in place of the other fields.")))
                    .answers(
                            TOPIC,
                            optional(PARTITION_OFFSET, array("results", PARTITION_OFFSET, "One item for each event.")))
                    .at(PUBLISH_ROUTE)
                    .at(post("/topics/{topic}/publish").compatible()),
            topic(CommandSpec::read, "consume", "Returns the events of a partition, and can wait for them.")
                    .takes(PARTITION_ID, optional(FROM_OFFSET, LIMIT, WAIT_MS))
                    .answers(TOPIC, PARTITION_ID, array("events", TOPIC_EVENT, "The events."), NEXT_OFFSET, COUNT)
                    .with(CommandTrait.WAITS)
                    .at(CONSUME_ROUTE)
                    .at(post("/topics/{topic}/partitions/{partition}/consume").compatible()),
            topic(CommandSpec::read, "subscribe", "Subscribes to the events of a partition."),
            topic(CommandSpec::read, "unsubscribe", "Ends a subscription to a partition.")
                    .flagged(CommandFlag.LOADING),
            topic(CommandSpec::read, "stats", "Returns the settings and the figures of a topic.")
                    .answers(
                            TOPIC_SUMMARY,
                            array("partitions", PARTITION, "The partitions."),
                            optional(RETENTION, COMPACTION))
                    .at(get("/api/v1/topics/{topic}"))
                    .at(get("/topics/{topic}/stats").compatible()),
            CommandSpec.read(CommandFamily.TOPIC, "topic.list", "Lists topics.")
                    .takes(optional(CURSOR))
                    .answers(array("topics", STRING, "The names of the topics."), COUNT, NEXT_CURSOR)
                    .at(TOPICS_ROUTE)
                    .at(get("/topics").compatible()),
            topic(CommandSpec::configure, "delete", "Removes a topic with its events and its groups.")
                    .answers(SUCCESS, DELETED)
                    .at(delete("/api/v1/topics/{topic}").status(204))
                    .at(delete("/topics/{topic}").compatible()),
            group(CommandSpec::configure, "create", "Creates a group that reads a topic or a room.")
                    .takes(optional(TOPIC, ROOM, PARTITION_COUNT, STRATEGY), SESSION_TIMEOUT)
                    .answers(SUCCESS, GROUP_ID, optional(TOPIC, ROOM), PARTITION_COUNT, STRATEGY, SESSION_TIMEOUT_MS)
                    .at(post("/api/v1/consumer-groups/{group}").status(201))
                    .at(post("/consumer-groups/{group}").compatible()),
            group(CommandSpec::write, "join", "Joins a group as a member.")
                    .needs(Permission.READ)
                    .takes(optional(MEMBER_ID, GENERATION), SESSION_TIMEOUT)
                    .answers(ASSIGNMENT)
                    .retried(RetrySafety.FREELY)
                    .pathVariables(ROOM)
                    .at(post("/api/v1/consumer-groups/{group}/members").status(201))
                    .at(post("/api/v1/streams/{room}/groups/{group}/members").status(201))
                    .at(post("/consumer-groups/{group}/join").compatible()),
            group(CommandSpec::write, "leave", "Leaves a group.")
                    .needs(Permission.READ)
                    .takes(MEMBER_ID)
                    .answers(SUCCESS, MEMBER_ID)
                    .pathVariables(ROOM)
                    .at(delete("/api/v1/consumer-groups/{group}/members/{member}")
                            .status(204))
                    .at(delete("/api/v1/streams/{room}/groups/{group}/members/{member}")
                            .status(204))
                    .at(delete("/consumer-groups/{group}/members/{member}/leave")
                            .compatible()),
            group(CommandSpec::write, "heartbeat", "Keeps a member's session alive.")
                    .needs(Permission.READ)
                    .takes(MEMBER_ID, optional(GENERATION))
                    .answers(
                            SUCCESS,
                            GENERATION,
                            optional(flag(
                                    "rebalanced",
                                    "Whether the member's generation has passed. Then it must get its"
                                            + " assignment again.")))
                    .retried(RetrySafety.FREELY)
                    .pathVariables(ROOM)
                    .at(post("/api/v1/consumer-groups/{group}/members/{member}/heartbeat"))
                    .at(post("/api/v1/streams/{room}/groups/{group}/members/{member}/heartbeat"))
                    .at(post("/consumer-groups/{group}/members/{member}/heartbeat")
                            .compatible()),
            group(CommandSpec::read, "assignment", "Returns the partitions of a member.")
                    .takes(MEMBER_ID)
                    .answers(ASSIGNMENT)
                    .pathVariables(ROOM)
                    .at(get("/api/v1/consumer-groups/{group}/members/{member}"))
                    .at(get("/api/v1/streams/{room}/groups/{group}/members/{member}"))
                    .at(get("/consumer-groups/{group}/members/{member}/assignment")
                            .compatible()),
            group(CommandSpec::write, "commit", "Commits offsets.")
                    .needs(Permission.READ)
                    .takes(optional(PARTITION_ID, COMMIT_OFFSET, COMMIT_OFFSETS, MEMBER_ID, GENERATION))
                    .answers(SUCCESS, optional(PARTITION_OFFSET, COMMITTED_OFFSETS), GENERATION)
                    .retried(RetrySafety.IN_SESSION)
                    .pathVariables(ROOM)
                    .at(post("/api/v1/consumer-groups/{group}/offsets/commit"))
                    .at(post("/api/v1/streams/{room}/groups/{group}/offsets/commit"))
                    .at(post("/consumer-groups/{group}/offsets/commit").compatible()),
            group(CommandSpec::read, "offset", "Returns the committed offset of a partition.")
                    .takes(PARTITION_ID)
                    .answers(GROUP_ID, PARTITION_ID, COMMITTED_OFFSET, FIRST_OFFSET, END_OFFSET, PARTITION_LAG)
                    .at(get("/api/v1/consumer-groups/{group}/offsets/{partition}"))
                    .at(get("/consumer-groups/{group}/offsets/{partition}").compatible()),
            group(CommandSpec::read, "offsets", "Returns the committed offsets of all partitions.")
                    .answers(GROUP_ID, GENERATION, COMMITTED_OFFSETS)
                    .countedAs("offset")
                    .pathVariables(ROOM)
                    .at(get("/api/v1/consumer-groups/{group}/offsets"))
                    .at(get("/api/v1/streams/{room}/groups/{group}/offsets")),
            group(CommandSpec::configure, "reset", "Sets the offsets of a group.")
                    .takes(optional(PARTITION_ID, COMMIT_OFFSET, COMMIT_OFFSETS, TO))
                    .answers(SUCCESS, GROUP_ID, GENERATION, COMMITTED_OFFSETS)
                    .pathVariables(ROOM)
                    .at(post("/api/v1/consumer-groups/{group}/offsets/reset"))
                    .at(post("/api/v1/streams/{room}/groups/{group}/offsets/reset")),
            group(CommandSpec::read, "stats", "Returns the members, the offsets and the lag of a group.")
                    .answers(
                            GROUP_ID,
                            optional(TOPIC, ROOM),
                            string("state", "Empty without members, else Stable."),
                            STRATEGY,
                            SESSION_TIMEOUT_MS,
                            GENERATION,
                            MEMBER_COUNT,
                            PARTITION_COUNT,
                            COMMITTED_PARTITIONS,
                            LAST_REBALANCE_SECS,
                            CREATED_AT,
                            MEMBERS,
                            STATS_PARTITIONS,
                            LAG)
                    .at(get("/api/v1/consumer-groups/{group}"))
                    .at(get("/consumer-groups/{group}/stats").compatible()),
            CommandSpec.read(CommandFamily.GROUP, "group.list", "Lists groups.")
                    .takes(optional(CURSOR))
                    .answers(array("groups", STRING, "The names of the groups."), COUNT, NEXT_CURSOR)
                    .at(GROUPS_ROUTE)
                    .at(get("/consumer-groups").compatible()),
            group(CommandSpec::configure, "delete", "Removes a group with its offsets.")
                    .answers(SUCCESS, DELETED)
                    .at(delete("/api/v1/consumer-groups/{group}").status(204)));

    private TopicDescriptors() {}

    private static CommandSpec topic(Kind kind, String verb, String summary) {
        return kind.make(CommandFamily.TOPIC, "topic." + verb, summary).of(ResourceKind.TOPIC, TOPIC);
    }

    /** Makes a command by what it does. */
    private interface Kind {
        CommandSpec make(CommandFamily family, String name, String summary);
    }

    private static CommandSpec group(Kind kind, String verb, String summary) {
        return kind.make(CommandFamily.GROUP, "group." + verb, summary).of(ResourceKind.GROUP, GROUP_ID);
    }
}
