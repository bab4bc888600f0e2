package io.synap.server.core.admin;

import static io.synap.protocol.command.CommonFields.MESSAGE;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.dispatch.DurabilityRequirement;

/** The fields of the commands on the server and the cluster. Immutable. */
public final class AdminFields {
    // Arguments.
    public static final Field NAME = string("name", "Its name.");
    static final Field NODE = string("node", "The name of the member.");
    static final Field TO =
            string("to", "The voter that takes over the leadership. With it, node can be absent and means the leader.");
    static final Field GROUP = integer("group", "The number of a group of nodes.");
    static final Field NODES =
            string("nodes", "Members of a cluster without data, as name@host:port, separated by commas.");
    static final Field LOST = array("lost", INTEGER, "The numbers of further groups that are lost.");
    static final Field SECTION =
            string("section", "One section, such as server or memory. Without it, all sections are returned.");
    static final Field SETTING_VALUE = string("value", "The value as text, written as in config.yml.");
    static final Field ADDRESS = string("address", "The host and the port for replication.");
    static final Field REPLACE = flag("replace", "Give up data that the primary does not have.");
    static final Field ID = integer("id", "The id of the connection.");
    public static final Field DURATION_MS = integer(
                    "duration_ms",
                    "How long to record, at most 300,000; 30,000 by default. The answer comes afterwards.")
            .atLeast(100);
    public static final Field EVENT = string(
                    "event", "What to sample: the CPU (default), only Java code, or allocations on the heap.")
            .oneOf("cpu", "java", "alloc");
    public static final Field COLLAPSED = flag("collapsed", "Also answer with collapsed stacks.");

    // Members of results.
    static final Field REQUEST_ID = string("request_id", "The id of the request, which the client can choose.");
    static final Field LEADER = string("leader", "The name of the leader; empty if there is none.");
    static final Field CHANGED = flag("changed", "False if it was so already.");
    private static final Field ADDR = string("addr", "The address of the client.");
    static final Field ROLE = string("role", "primary, replica, or loading while it has no data to serve.");
    static final Field OPERATIONS = integer("operations", "The number of operations.");
    private static final Field HTTP_PORT = integer("http_port", "Its port for clients.");
    private static final Field RESP_PORT = integer("resp_port", "Its port for clients.");
    private static final Field STAGE =
            string("stage", "What the connection does.").oneOf("connecting", "copying", "streaming", "away");
    private static final Field SILENT_SECONDS = number("silent_seconds", "The time since the last message.");
    static final Field STATUS = string("status", "The state of the server.");
    static final Field REASON = string("reason", "Why it is not ready, or what needs attention.");

    // Objects, and groups of fields.
    static final FieldSchema COMMAND = type(
            "Command",
            string(
                    "command",
                    "The name of the command, as in x-synap-command of the other operations. command.list returns all"
                            + " names."),
            optional(
                    map("payload", ANY, "The arguments of the command."),
                    field("request_id", anyOf(STRING, INTEGER), "The id of the request, which the response repeats."),
                    string(
                            "session",
                            "32 hexadecimal digits that the client chooses. In a session, a repeated request is"
                                    + " executed once."),
                    integer("number", "The number of the request in the session, from 1."),
                    integer("answered_below", "The client has the responses to all lower numbers."),
                    DurabilityRequirement.DISK,
                    DurabilityRequirement.REPLICAS,
                    integer("replicas_timeout_ms", "How long the response waits for replicas.")));
    static final FieldSchema OPERATION_RESULT = FieldSchema.of(
            SUCCESS,
            optional(NAME),
            MESSAGE,
            optional(REQUEST_ID, string("room", "The room to which the result is published.")));
    static final FieldSchema MEMBER = type(
            "Member",
            NAME.about("The name of the member."),
            ADDRESS.about("The address at which the members reach it."),
            ROLE.about("What the member does, such as leader, follower or spare."),
            flag("answers", "Whether it has answered."),
            optional(
                    integer("behind", "The number of entries that it lacks."),
                    string("version", "The version of its server."),
                    integer("understands", "The highest feature level that it understands."),
                    array("other_limits", STRING, "Its limits that differ from those of the leader.")));
    static final FieldSchema NODE_GROUP = type(
            "NodeGroup",
            GROUP,
            LEADER,
            array("members", STRING, "The members, as name@host:port."),
            array("shards", INTEGER, "The shards that it serves."),
            optional(
                    array("leaving", INTEGER, "The shards that are moving away."),
                    integer("keys", "The number of its keys."),
                    integer("used_bytes", "The memory of its data.")));
    private static final FieldSchema SETTING = type(
            "Setting",
            NAME,
            SETTING_VALUE.about("The value as text. Secrets are hidden."),
            optional(
                    string("source", "Where the value comes from."),
                    flag("live", "Whether a reload can change it."),
                    string("default", "The value that it has unless it is set."),
                    string("allowed", "Which values it can have."),
                    string("description", "What it does."),
                    flag("applied", "False if the change needs a restart.")));
    static final Field SETTINGS = array("settings", SETTING, "The settings.");
    static final FieldSchema SLOW_COMMAND = type(
            "SlowCommand",
            ID.about("The number of the entry."),
            integer("timestamp", "The time of the command."),
            integer("duration_micros", "Its duration in microseconds."),
            array("arguments", STRING, "The command and its arguments."),
            ADDR,
            NAME.about("The name of the client."));
    static final FieldSchema PRIMARY = type(
            "Primary",
            ADDRESS,
            HTTP_PORT,
            RESP_PORT,
            STAGE,
            string("problem", "Why the replica does not follow; empty if it does."),
            integer("copied_bytes", "How much of the copy has arrived."),
            integer("copy_bytes", "The size of the copy."),
            optional(SILENT_SECONDS));
    private static final FieldSchema LAG = type(
            "Lag",
            OPERATIONS,
            integer("bytes", "The size of these operations."),
            number("seconds", "The age of the oldest of them."));
    private static final FieldSchema REPLICA_LAG = type(
            "ReplicaLag",
            field("applied", LAG, "What it has not applied."),
            field("synced", LAG, "What it does not have on disk."));
    static final FieldSchema REPLICA = type(
            "Replica",
            NAME.about("The name of the replica."),
            ADDRESS,
            HTTP_PORT,
            RESP_PORT,
            STAGE,
            OPERATIONS,
            field("lag", REPLICA_LAG, "How far the replica is behind."),
            SILENT_SECONDS);
    static final FieldSchema CLIENT = type(
            "Client",
            string("protocol", "The protocol of the connection."),
            ID,
            ADDR,
            optional(string("user", "The user or the key that has logged in.")),
            integer("age", "The seconds since it connected."),
            optional(
                    integer("idle", "The seconds since its last request."),
                    integer("requests", "The number of its requests."),
                    flag("events", "Whether it receives server-sent events."),
                    NAME,
                    string("cmd", "Its last command.")));
    static final FieldSchema PROFILED_METHOD = type(
            "ProfiledMethod",
            string("method", "Its class and its name; for an allocation, new and the type."),
            number("self_percent", "The share of the stacks that end in it."),
            number("total_percent", "The share of the stacks that contain it."));

    private AdminFields() {}
}
