package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.logs.descriptor.LogCommandFields.RECORD_SELECTION;
import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.ANY;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The commands and fields of exports. Immutable. */
public final class LogExportDescriptors {
    public static final Field EXPORT_ID = string("id", "The id of a completed analysis.");
    public static final Field REDACT = flag("redact", "Replace secrets and personal data.");
    public static final Field TABLE = string(
                    "table",
                    "The table to export. Without it, JSON has the whole report, and the other formats have the"
                            + " records.")
            .oneOf(
                    "records",
                    "patterns",
                    "anomalies",
                    "correlations",
                    "bottlenecks",
                    "timeline",
                    "levels",
                    "classes",
                    "suggestions");
    public static final Field PARTIAL = flag("partial", "Export the records that are left if some have expired.");
    public static final Field COLUMNS = string("columns", "The names of the columns, separated by commas.");
    public static final Field DELIMITER = string(
                    "delimiter", "The cell delimiter. With a semicolon, fractions have a decimal comma.")
            .oneOf("comma", "semicolon");
    public static final Field BOM = flag("bom", "Start with a byte order mark, which Excel needs to read UTF-8.");
    public static final Field EXCEL =
            flag("excel", "Start with a byte order mark, and truncate cells after 32,767 characters.");
    private static final Field Q = LogSearchDescriptors.Q.about("Only records with these words, as in a search.");

    private static final FieldSchema TABLE_OPTIONS = optional(TABLE, PARTIAL, REDACT);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup()
            .withDefaults(command -> command.with(CommandTrait.STREAMS, CommandTrait.WAITS)
                    .notCallableByName()
                    .returns(FieldSchema.ofValue(
                            ANY, "The file. A response that breaks is an export that has failed.")));

    public static final CommandSpec EXPORT_ANALYSIS_HTML = ALL.read(
                    "logs.export_analysis_html", "Exports an analysis as HTML.")
            .takes(EXPORT_ID, optional(REDACT))
            .route(get(PROJECT_PATH + "/analyses/{id}/export/html").produces("text/html"));
    public static final CommandSpec EXPORT_ANALYSIS_JSON = ALL.read(
                    "logs.export_analysis_json", "Exports an analysis as JSON.")
            .takes(EXPORT_ID, TABLE_OPTIONS)
            .route(get(PROJECT_PATH + "/analyses/{id}/export/json"));
    public static final CommandSpec EXPORT_ANALYSIS_JSONL = ALL.read(
                    "logs.export_analysis_jsonl", "Exports an analysis as JSON lines.")
            .takes(EXPORT_ID, TABLE_OPTIONS)
            .route(get(PROJECT_PATH + "/analyses/{id}/export/jsonl").produces("application/x-ndjson"));
    public static final CommandSpec EXPORT_ANALYSIS_CSV = ALL.read(
                    "logs.export_analysis_csv", "Exports an analysis as CSV.")
            .takes(EXPORT_ID, TABLE_OPTIONS, optional(COLUMNS, DELIMITER, BOM, EXCEL))
            .route(get(PROJECT_PATH + "/analyses/{id}/export/csv").produces("text/csv"));
    public static final CommandSpec EXPORT_RECORDS_JSON = ALL.read(
                    "logs.export_records_json", "Exports the records of a project as JSON.")
            .takes(optional(Q, REDACT), RECORD_SELECTION)
            .route(get(PROJECT_PATH + "/export/json"));
    public static final CommandSpec EXPORT_RECORDS_JSONL = ALL.read(
                    "logs.export_records_jsonl", "Exports the records of a project as JSON lines.")
            .takes(optional(Q, REDACT), RECORD_SELECTION)
            .route(get(PROJECT_PATH + "/export/jsonl").produces("application/x-ndjson"));
    public static final CommandSpec EXPORT_RECORDS_CSV = ALL.read(
                    "logs.export_records_csv", "Exports the records of a project as CSV.")
            .takes(optional(Q, REDACT, COLUMNS, DELIMITER, BOM, EXCEL), RECORD_SELECTION)
            .route(get(PROJECT_PATH + "/export/csv").produces("text/csv"));

    private LogExportDescriptors() {}
}
