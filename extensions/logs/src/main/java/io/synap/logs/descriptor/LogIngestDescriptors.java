package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommands.ANY_PARAMETERS;
import static io.synap.extension.command.ExtensionCommands.PROJECT_PATH;
import static io.synap.extension.command.ExtensionCommands.inBothScopes;
import static io.synap.extension.command.ExtensionFields.PROJECT;
import static io.synap.logs.descriptor.LogFields.ERRORS;
import static io.synap.logs.descriptor.LogFields.SOURCE;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.mapOf;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;

import io.synap.extension.command.ExtensionCommands;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;

/** The commands and fields of log ingestion. Immutable. */
public final class LogIngestDescriptors {
    public static final Field LINES = array("lines", ANY, "The lines, as texts or objects.");
    private static final Field ACCEPTED = integer("accepted", "The number of lines that are stored.");
    private static final Field REJECTED = integer("rejected", "The number of lines that are refused.");
    private static final Field CUT = integer("cut", "The number of lines that were too long, and are stored in part.");
    public static final Field INDEX = string("index", "The name of an index of Elasticsearch.");

    public static final CommandGroup ALL = ExtensionCommands.newGroup();
    private static final CommandGroup SCOPED = ExtensionCommands.onProject(ALL);

    public static final CommandSpec INGEST = SCOPED.write("logs.ingest", "Adds lines to a project.")
            .takes(optional(SOURCE), LINES)
            .answers(ACCEPTED, REJECTED, CUT, ERRORS);
    public static final CommandSpec PUSH = SCOPED.write(
                    "logs.push", "Adds the lines of a body to a project: text, NDJSON or JSON.")
            .unnamed()
            .takes(optional(SOURCE))
            .answers(ACCEPTED, REJECTED, CUT, ERRORS)
            .at(post(PROJECT_PATH + "/logs").body(Route.Body.BYTES));
    public static final CommandSpec LOKI = inBothScopes(
            ALL.write("logs.loki", "Adds lines to a project, with Loki's push.")
                    .unnamed()
                    .takes(optional(PROJECT, SOURCE))
                    .answers(FieldSchema.ofValue(mapOf(ANY), "The answer in the shipper's protocol.")),
            post("/loki/api/v1/push")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"));
    public static final CommandSpec OTLP = inBothScopes(
            ALL.write("logs.otlp", "Adds lines to a project, with OTLP/HTTP.")
                    .unnamed()
                    .takes(optional(PROJECT, SOURCE))
                    .answers(FieldSchema.ofValue(mapOf(ANY), "The answer in the shipper's protocol.")),
            post("/v1/logs")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"),
            "/otlp/v1/logs");
    public static final CommandSpec GELF = inBothScopes(
            ALL.write("logs.gelf", "Adds lines to a project, with GELF.")
                    .unnamed()
                    .takes(optional(PROJECT, SOURCE))
                    .answers(FieldSchema.ofValue(mapOf(ANY), "The answer in the shipper's protocol.")),
            post("/gelf").body(Route.Body.BYTES).answersAs("application/json", "application/x-protobuf", "text/plain"));
    // A client that asks its base URL for the version needs one that is no other route: /elasticsearch.
    public static final CommandSpec BULK = ALL.write(
                    "logs.bulk", "Adds lines to a project, with Elasticsearch's bulk API.")
            .unnamed()
            .takes(optional(PROJECT, SOURCE, INDEX))
            .answers(FieldSchema.ofValue(mapOf(ANY), "The answer in the shipper's protocol."))
            .at(post("/_bulk")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"))
            .at(post(PROJECT_PATH + "/_bulk")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"))
            .at(post(PROJECT_PATH + "/{index}/_bulk")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"))
            .at(post(PROJECT_PATH + "/elasticsearch/_bulk")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"))
            .at(post(PROJECT_PATH + "/elasticsearch/{index}/_bulk")
                    .body(Route.Body.BYTES)
                    .answersAs("application/json", "application/x-protobuf", "text/plain"));
    public static final CommandSpec BULK_INFO = ALL.write(
                    "logs.bulk_info", "Answers the checks of Elasticsearch's clients.")
            .unnamed()
            .takes(ANY_PARAMETERS, optional(PROJECT))
            .answers(FieldSchema.ofValue(mapOf(ANY), "The answer in the shipper's protocol."))
            .at(get("/_cat/health").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/_cat/health").answersAs("application/json", "text/plain"))
            .at(get("/_cluster/health").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/_cluster/health").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/elasticsearch").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/elasticsearch/").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/elasticsearch/_cluster/health").answersAs("application/json", "text/plain"))
            .at(get(PROJECT_PATH + "/elasticsearch/_license").answersAs("application/json", "text/plain"));

    private LogIngestDescriptors() {}
}
