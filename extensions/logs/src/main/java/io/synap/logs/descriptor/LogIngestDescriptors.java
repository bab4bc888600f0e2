package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.inBothScopes;
import static io.synap.extension.command.ExtensionDescriptorFactory.shipperRoute;
import static io.synap.logs.descriptor.LogCommandFields.SOURCE;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The commands and fields of log ingestion. Immutable. */
public final class LogIngestDescriptors {
    public static final Field LINES = array("lines", ANY, "The lines, as texts or objects.");
    public static final Field BATCH_ID =
            string("batch_id", "Identifies the call, so that a retry with the same lines stores nothing twice.");
    public static final Field INDEX = string("index", "The name of an index of Elasticsearch.");

    private static final FieldSchema LINE_COUNTS = FieldSchema.of(
            integer("accepted", "The number of lines that are stored."),
            integer("rejected", "The number of lines that are refused."),
            integer("cut", "The number of lines that break off, or whose label names are too long."),
            LogCommandFields.ERRORS);
    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup SHIPPER =
            ALL.withDefaults(command -> command.notCallableByName().returns(LogCommandFields.SHIPPER_RESPONSE));
    private static final CommandGroup SCOPED = ExtensionDescriptorFactory.onProject(ALL);

    public static final CommandSpec INGEST = SCOPED.write("logs.ingest", "Adds lines to a project.")
            .takes(optional(SOURCE, BATCH_ID), LINES)
            .returns(LINE_COUNTS);
    public static final CommandSpec PUSH = SCOPED.write(
                    "logs.push", "Adds the lines of a body to a project: text, NDJSON or JSON.")
            .notCallableByName()
            .takes(optional(SOURCE, BATCH_ID, LogCommandFields.ENCODING))
            .returns(LINE_COUNTS, optional(array("warnings", STRING, "A warning about lines with invalid text.")))
            .route(CommandRoute.post(PROJECT_PATH + "/logs").withBody(CommandRoute.Body.BYTES));
    public static final CommandSpec LOKI = inBothScopes(
            SHIPPER.write("logs.loki", "Adds lines to a project, with Loki's push.")
                    .takes(optional(PROJECT, SOURCE)),
            shipperRoute("/loki/api/v1/push"));
    public static final CommandSpec OTLP = inBothScopes(
            SHIPPER.write("logs.otlp", "Adds lines to a project, with OTLP/HTTP.")
                    .takes(optional(PROJECT, SOURCE)),
            shipperRoute("/v1/logs"),
            "/otlp/v1/logs");
    public static final CommandSpec GELF = inBothScopes(
            SHIPPER.write("logs.gelf", "Adds lines to a project, with GELF.").takes(optional(PROJECT, SOURCE)),
            shipperRoute("/gelf"));
    // The /elasticsearch prefix gives clients that probe their base URL for the version a path that no other route
    // uses.
    public static final CommandSpec BULK = SHIPPER.write(
                    "logs.bulk", "Adds lines to a project, with Elasticsearch's bulk API.")
            .takes(optional(PROJECT, SOURCE, INDEX))
            .route(shipperRoute("/_bulk"))
            .route(shipperRoute(PROJECT_PATH + "/_bulk"))
            .route(shipperRoute(PROJECT_PATH + "/{index}/_bulk"))
            .route(shipperRoute(PROJECT_PATH + "/elasticsearch/_bulk"))
            .route(shipperRoute(PROJECT_PATH + "/elasticsearch/{index}/_bulk"));
    public static final CommandSpec BULK_INFO = SHIPPER.write(
                    "logs.bulk_info", "Handles the checks of Elasticsearch's clients.")
            .takes(ExtensionDescriptorFactory.ANY_PARAMETERS, optional(PROJECT))
            .route(infoRoute("/_cat/health"))
            .route(infoRoute(PROJECT_PATH + "/_cat/health"))
            .route(infoRoute("/_cluster/health"))
            .route(infoRoute(PROJECT_PATH + "/_cluster/health"))
            .route(infoRoute(PROJECT_PATH + "/elasticsearch"))
            .route(infoRoute(PROJECT_PATH + "/elasticsearch/"))
            .route(infoRoute(PROJECT_PATH + "/elasticsearch/_cluster/health"))
            .route(infoRoute(PROJECT_PATH + "/elasticsearch/_license"));

    private LogIngestDescriptors() {}

    private static CommandRoute infoRoute(String path) {
        return CommandRoute.get(path).produces("application/json", "text/plain").superseded();
    }
}
