package io.synap.server.data.topic;

import static io.synap.protocol.command.CommonFields.CREATED_AT;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBER_COUNT;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBER_EPOCH;
import static io.synap.server.data.stream.ConsumerGroupFields.MEMBER_ID;
import static io.synap.server.data.stream.ConsumerGroupFields.PARTITIONS;
import static io.synap.server.data.stream.ConsumerGroupFields.PARTITION_COUNT;
import static io.synap.server.data.stream.ConsumerGroupFields.PARTITION_PROGRESS;
import static io.synap.server.data.stream.ConsumerGroupFields.REVOKED;
import static io.synap.server.data.stream.ConsumerGroupFields.SESSION_TIMEOUT_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.SESSION_TIMEOUT_SECS;
import static io.synap.server.data.stream.ConsumerGroupFields.STRATEGY;
import static io.synap.server.data.stream.StreamFields.GENERATION;
import static io.synap.server.data.stream.StreamFields.MAX_OFFSET;
import static io.synap.server.data.stream.StreamFields.MESSAGE_COUNT;
import static io.synap.server.data.stream.StreamFields.MIN_OFFSET;
import static io.synap.server.data.stream.StreamFields.NEXT_OFFSET;
import static io.synap.server.data.stream.StreamFields.OFFSET;
import static io.synap.server.data.stream.StreamFields.PARTITION_ID;
import static io.synap.server.data.stream.StreamFields.ROOM;
import static io.synap.server.data.stream.StreamFields.STORED_EVENT;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The fields of the commands on topics and exclusive consumer groups. Immutable. */
public final class TopicFields {
    // Arguments.
    public static final Field TOPIC = string("topic", "The name of the topic.");
    public static final Field NUM_PARTITIONS = integer(
                    "num_partitions", "The number of partitions; at most limits.partitions_max. It cannot be changed.")
            .atLeast(1);
    static final Field REPLICATION_FACTOR =
            integer("replication_factor", "Accepted for the published protocol; it has no effect.");
    public static final Field RETENTION_POLICY =
            map("retention_policy", ANY, "The retention in the form of the published protocol.");
    static final Field GROUP_ID = string("group_id", "The name of the group.");
    static final Field COMMIT_OFFSET = OFFSET.about("The offset of the next event to read.");
    public static final Field TO =
            string("to", "Set all offsets to the start or to the end.").oneOf("earliest", "latest");

    // Objects, and groups of fields.
    static final FieldSchema PARTITION_OFFSET = type("PartitionOffset", PARTITION_ID, OFFSET);
    static final FieldSchema SESSION_TIMEOUT = optional(SESSION_TIMEOUT_MS, SESSION_TIMEOUT_SECS);
    public static final Field COMMIT_OFFSETS =
            array("offsets", PARTITION_OFFSET, "Several offsets, in place of partition_id and offset.");
    static final FieldSchema TOPIC_EVENT = type(
            "TopicEvent",
            STORED_EVENT,
            string("event_type", "The type of the event.").orNull(),
            TOPIC,
            PARTITION_ID);
    static final FieldSchema TOPIC_SUMMARY = type("TopicSummary", TOPIC, NUM_PARTITIONS, CREATED_AT);
    static final FieldSchema PARTITION = type(
            "Partition",
            PARTITION_ID,
            TOPIC,
            ROOM,
            MESSAGE_COUNT,
            integer("total_bytes", "The size of the events."),
            MIN_OFFSET,
            MAX_OFFSET,
            NEXT_OFFSET);
    static final FieldSchema ASSIGNMENT = type(
            "Assignment",
            MEMBER_ID,
            GROUP_ID,
            optional(TOPIC, ROOM),
            GENERATION,
            SESSION_TIMEOUT_MS,
            PARTITIONS,
            optional(MEMBER_EPOCH, REVOKED));
    static final Field COMMITTED_OFFSETS = array("offsets", PARTITION_PROGRESS, "The offsets.");
    static final FieldSchema GROUP_SUMMARY =
            type("GroupSummary", GROUP_ID, optional(TOPIC, ROOM), STRATEGY, GENERATION, MEMBER_COUNT, PARTITION_COUNT);

    private TopicFields() {}
}
