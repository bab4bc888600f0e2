package io.synap.monitoring.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.logs.descriptor.LogCommandFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.PermissionDomain;

/**
 * The commands and fields of request snapshots and their replay. A capture is an HTTP request and response that a
 * service reports. A snapshot is a stored capture, in which placeholders replace redacted secrets. Immutable.
 */
public final class HttpReplayDescriptors {
    public static final Field ID = string("id", "The id of the snapshot.");
    private static final Field REQUEST_METHOD = string("method", "The method of the request.");
    private static final Field TRUNCATED = flag("truncated", "Whether one of the bodies is truncated.");
    public static final Field METHOD =
            string("method", "The methods to capture, such as POST or POST,PUT; empty for all.");
    public static final Field PATH_GLOB =
            string("path", "A path glob: * matches within one segment, and ** across segments.");
    public static final Field STATUS = field(
            "status",
            anyOf(STRING, JsonType.INTEGER),
            "The statuses to capture, such as 404, 5xx or 404,5xx; empty for all.");
    public static final Field DURATION_MS_MIN =
            integer("duration_ms_min", "The minimum request duration.").range(0, Integer.MAX_VALUE);
    public static final Field SAMPLE_RATE =
            number("sample", "The share of the matching requests that is kept, from 0 to 1. The default is 1.");
    public static final Field QUERY = filter("query");
    public static final Field BODY = filter("body");
    public static final Field PATH = filter("path");
    public static final Field ORDER_BY = string("order_by", "The field by which the snapshots are ordered.");
    public static final Field TARGET = string(
            "target",
            "A base URL whose host is in replay.allowed_hosts. In project settings, the default replay target; empty"
                    + " for none.");
    public static final Field HEADERS =
            map("headers", JsonType.ANY, "Request header overrides. A null value removes the header.");
    public static final Field BODY_ENCODING = string(
                    "body_encoding", "The encoding of a body that is given as a string.")
            .oneOf("text", "base64");
    public static final Field REDACTED_VALUE_HANDLING = string(
                    "redacted",
                    "How to handle redacted values: refuse the replay (default), omit the header or parameter, or send"
                            + " as is.")
            .oneOf("refuse", "omit", "send");
    public static final Field IGNORED_PATHS =
            array("ignore", STRING, "Up to 50 paths in JSON that are not compared, such as /items/*/updated_at.");

    private static final FieldSchema REQUEST_CONTEXT = FieldSchema.of(
            requestRecordField("service"),
            requestRecordField("request_id"),
            requestRecordField("correlation_id"),
            requestRecordField("causation_id"),
            requestRecordField("trace_id"),
            requestRecordField("span_id"),
            requestRecordField("parent_span_id"),
            requestRecordField("user"),
            requestRecordField("version"),
            requestRecordField("stage"),
            requestRecordField("ip"));
    private static final FieldSchema SNAPSHOT_HEADER = FieldSchema.of(
            ID,
            PROJECT,
            RequestRecordDescriptors.TIME_MS,
            REQUEST_METHOD,
            string("endpoint", "The route template of the request."),
            RequestRecordDescriptors.REQUEST_OUTCOME);
    private static final FieldSchema REQUEST_SNAPSHOT_TYPE =
            type("RequestSnapshot", SNAPSHOT_HEADER, REQUEST_CONTEXT, RequestRecordDescriptors.GEO, TRUNCATED);
    private static final FieldSchema RESPONSE_DIFFERENCE_TYPE = type(
            "ResponseDifference",
            string("path", "A JSON pointer."),
            optional(
                    string("recorded", "The type, or for a changed value the start of its JSON; null if it is absent.")
                            .orNull(),
                    string("replayed", "The type, or for a changed value the start of its JSON; null if it is absent.")
                            .orNull()));
    private static final FieldSchema RESPONSE_COMPARISON_TYPE = type(
            "ResponseComparison",
            flag(
                    "same_structure",
                    "Whether the status, the media type, and the paths in JSON with their types are the same. False if"
                            + " a body is truncated."),
            flag("same_values", "Whether the bodies were compared, and no value has changed."),
            map("status", JsonType.INTEGER, "The status, as recorded and as replayed."),
            map("content_type", STRING, "The media type, as recorded and as replayed."),
            array(
                    "added",
                    RESPONSE_DIFFERENCE_TYPE,
                    "Paths that only one response has. A star stands for the elements of an array."),
            array(
                    "removed",
                    RESPONSE_DIFFERENCE_TYPE,
                    "Paths that only one response has. A star stands for the elements of an array."),
            array("type_changed", RESPONSE_DIFFERENCE_TYPE, "JSON paths whose type differs between the responses."),
            array("changed", RESPONSE_DIFFERENCE_TYPE, "Values that differ."),
            string("compared_as", "How the bodies were compared; truncated and binary ones are not.")
                    .oneOf("json", "text", "truncated", "binary"),
            integer("differences_omitted", "The differences beyond the first 100 of each list."));
    private static final FieldSchema SNAPSHOT_RULE_TYPE =
            type("SnapshotRule", optional(METHOD, PATH_GLOB, STATUS, DURATION_MS_MIN, SAMPLE_RATE));
    private static final FieldSchema SNAPSHOT_STATISTICS_TYPE = type(
            "SnapshotStatistics",
            integer("snapshots", "The number of snapshots that are kept."),
            integer("bytes", "The total size of the snapshots."),
            integer("stored", "Captures that have become snapshots."),
            integer("skipped", "The number of captures that were not sampled or came from a replay."),
            integer("dropped", "The number of captures dropped by the limit replay.snapshots_per_second."),
            integer("failed", "Captures that could not be stored."),
            string("last_error", "The error of the last failed capture.").orNull());
    private static final FieldSchema RESPONSE = FieldSchema.of(
            map("response_headers", STRING, "The headers, with lower-case names."),
            string("response_body", "The body as text, decompressed."),
            flag("response_body_truncated", "Whether the real body was longer."),
            flag("response_body_binary", "Whether the body is omitted, because it is binary."),
            array(
                    "redacted",
                    STRING,
                    "The locations of redacted values, such as /headers/cookie or /body/user/password."));
    public static final Field RULES = array(
            "rules",
            SNAPSHOT_RULE_TYPE,
            "Up to 50 sampling rules. The first matching rule applies; without rules, all captures are kept.");
    private static final Field STATISTICS = field(
            "statistics",
            SNAPSHOT_STATISTICS_TYPE,
            "The project's snapshot storage, and its capture counters since server start.");

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup SCOPED = ExtensionDescriptorFactory.onProject(ALL);

    public static final CommandSpec LIST = ALL.read("replay.list", "Lists the snapshots of requests, the newest first.")
            .takes(
                    optional(
                            PROJECT,
                            filter("id"),
                            filter("time_ms"),
                            filter("duration_ms"),
                            filter("truncated"),
                            QUERY,
                            BODY,
                            filter("response_body"),
                            filter("status"),
                            filter("request_bytes"),
                            filter("response_bytes"),
                            filter("method"),
                            filter("endpoint"),
                            PATH,
                            filter("service"),
                            filter("request_id"),
                            filter("correlation_id"),
                            filter("trace_id"),
                            filter("user"),
                            filter("version"),
                            filter("stage"),
                            filter("ip"),
                            filter("country"),
                            filter("region"),
                            filter("city"),
                            ExtensionCommandFields.SEARCH.about(
                                    "Only snapshots that contain all these words, also in their query and"
                                            + " their bodies."),
                            ORDER_BY,
                            ExtensionCommandFields.ORDER,
                            RequestRecordDescriptors.LIMIT,
                            ExtensionCommandFields.OFFSET.about("The number of snapshots to skip."),
                            ExtensionCommandFields.CURSOR),
                    ExtensionDescriptorFactory.FILTER_OPERATORS)
            .returns(LogCommandFields.pageOf(REQUEST_SNAPSHOT_TYPE, "The snapshots, without headers and bodies."))
            .route(CommandRoute.get("/api/v1/replay"));
    public static final CommandSpec GET = ALL.read("replay.get", "Shows a snapshot with its headers and bodies.")
            .takes(ID)
            .returns(
                    SNAPSHOT_HEADER,
                    optional(REQUEST_CONTEXT),
                    RequestRecordDescriptors.GEO,
                    TRUNCATED,
                    string("query", "The query, without the question mark."),
                    map("headers", STRING, "The headers, with lower-case names."),
                    string("body", "The body as text, decompressed."),
                    flag("body_truncated", "Whether the real body was longer."),
                    flag("body_binary", "Whether the body is omitted, because it is binary."),
                    RESPONSE)
            .route(CommandRoute.get("/api/v1/replay/{id}"));
    public static final CommandSpec DELETE = ALL.configure("replay.delete", "Removes a snapshot.")
            .takes(ID, optional(flag("hard", "Has no effect: a snapshot is always removed.")))
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete("/api/v1/replay/{id}"));
    public static final CommandSpec SEND = ALL.write(
                    "replay.send", "Sends a snapshot to a target, and compares the responses.")
            .inDomain(PermissionDomain.REPLAY)
            .with(CommandTrait.SLOW, CommandTrait.WAITS)
            .takes(
                    ID,
                    optional(
                            TARGET,
                            string("path", "Replaces the path."),
                            any(
                                    "query",
                                    "A text replaces the query. An object sets parameters, and removes those that are"
                                            + " null."),
                            HEADERS,
                            any("body", "Replaces the body: a text, or JSON."),
                            BODY_ENCODING,
                            REDACTED_VALUE_HANDLING,
                            IGNORED_PATHS))
            .returns(
                    ID,
                    REQUEST_METHOD,
                    string("url", "Where the request was sent, redacted."),
                    RequestRecordDescriptors.STATUS,
                    RequestRecordDescriptors.DURATION_MS,
                    RESPONSE,
                    array(
                            "omitted",
                            STRING,
                            "The headers and parameters that were omitted because of their placeholders."),
                    field("comparison", RESPONSE_COMPARISON_TYPE, "How the response differs from the recorded one."))
            .route(CommandRoute.post("/api/v1/replay/{id}/replay"));
    public static final CommandSpec GET_SETTINGS = SCOPED.read(
                    "replay.get_settings", "Shows which snapshots a project keeps, and their counts.")
            .returns(PROJECT, RULES, TARGET, IGNORED_PATHS, STATISTICS)
            .route(CommandRoute.get(ExtensionDescriptorFactory.PROJECT_PATH + "/replay"));
    public static final CommandSpec CONFIGURE_COMMAND = SCOPED.configure(
                    "replay.configure", "Updates the given snapshot settings of a project.")
            .takes(optional(RULES, TARGET, IGNORED_PATHS))
            .returns(PROJECT, RULES, TARGET, IGNORED_PATHS, STATISTICS)
            .route(CommandRoute.put(ExtensionDescriptorFactory.PROJECT_PATH + "/replay"))
            .auditedAsAdministrative();

    private HttpReplayDescriptors() {}

    private static Field requestRecordField(String name) {
        return string(name, "The value of this field in the request record.").orNull();
    }

    private static Field filter(String name) {
        return any(name, "Only snapshots with this value.");
    }
}
