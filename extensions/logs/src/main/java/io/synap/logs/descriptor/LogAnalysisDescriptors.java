package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.FROM;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionCommandFields.TO;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ENTRY_COUNT;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.logs.descriptor.LogCommandFields.PATTERN_ID;
import static io.synap.logs.descriptor.LogCommandFields.TEMPLATE;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.NULL;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;

/**
 * Declares the commands, HTTP routes and schemas of analyses. An analysis is a background job that reads a file, a room
 * (stream) or a project's log records, and stores a report. A pattern is a mined message template, and its class is its
 * error category. Immutable.
 */
public final class LogAnalysisDescriptors {
    private static final Field STATUS = string("status", "The status of the analysis.")
            .oneOf("queued", "running", "completed", "failed", "cancelled");
    private static final Field ERROR =
            string("error", "The reason why the analysis failed.").orNull();
    private static final Field ERROR_RECORD_COUNT =
            integer("errors", "The number of records with the level error or fatal.");
    private static final Field FIRST_MS =
            integer("first_ms", "The time of the earliest record.").orNull();
    private static final Field LAST_MS =
            integer("last_ms", "The time of the latest record.").orNull();
    private static final Field BEFORE = integer("before", "The value in the earlier analysis.");
    private static final Field AFTER = integer("after", "The value in the later analysis.");
    private static final Field FACTOR = number("factor", "The later value as a multiple of the earlier one.")
            .orNull();
    public static final Field FILE = string("file", "The id of the uploaded file to analyse.");
    public static final Field ROOM =
            string("room", "The room whose events are analysed. Only clients that may read it see the analysis.");
    public static final Field REFRESH = flag("refresh", "Run the analysis even if a cached result exists.");
    public static final Field WAIT = flag("wait", "Wait for the analysis to end; after 20 seconds, reply with 202.");
    public static final Field COUNT = flag("count", "Read all analyses, to find the total.");
    public static final Field CANCEL_ONLY =
            flag("cancel_only", "Only cancel; do not delete an analysis that has ended.");
    public static final Field EARLIER =
            string("earlier", "The id of the earlier analysis; by default the last completed one of the same kind.");

    private static final FieldSchema ANALYSIS_SUMMARY_TYPE = type(
            "AnalysisSummary",
            integer("records", "The number of records."),
            LogCommandFields.LINES,
            ERROR_RECORD_COUNT,
            LogProjectDescriptors.PATTERNS,
            integer("anomalies", "The number of anomalies."),
            integer("correlations", "The number of correlations."),
            FIRST_MS,
            LAST_MS,
            LogPatternDescriptors.LEVELS,
            map("classes", JsonType.INTEGER, "The number of records of each class."),
            string("partial", "Why not all records were read; null if they were.")
                    .orNull(),
            array(
                    "limits_reached",
                    JsonType.STRING,
                    "What was omitted to bound the memory, and warnings about its files."));
    private static final FieldSchema ANALYSIS_QUALITY_TYPE = type(
            "AnalysisQuality",
            number("score", "The completion times the mean of accuracy and confidence; 0 without records."),
            number(
                            "accuracy",
                            "The mean of two shares of the records: those in a known format, and those with a pattern.")
                    .orNull(),
            number("completion", "The share of the input that was read."),
            number("confidence", "The mean confidence of the classes, weighted by records.")
                    .orNull());
    private static final FieldSchema ANALYSIS_PATTERN_TYPE = type(
            "AnalysisPattern",
            PATTERN_ID,
            TEMPLATE,
            ENTRY_COUNT,
            LogCommandFields.LEVEL,
            FIRST_MS,
            LAST_MS,
            string("example", "The start of a record."),
            string("category", "The class of the pattern; none if it reports no error."),
            string("severity", "How urgent the error is."),
            number("confidence", "The confidence of the classification, from 0 to 1."),
            array("evidence", LogCommandFields.CLASS_EVIDENCE_TYPE, "The evidence for the classification."),
            optional(integer("problem_count", "How many of its records report a problem.")
                    .orNull()));
    private static final FieldSchema EXCEPTION_GROUP_TYPE = type(
            "ExceptionGroup",
            LogFindingDescriptors.SERVICE,
            string("type", "The class of the exception."),
            LogFindingDescriptors.ORIGIN,
            ENTRY_COUNT,
            FIRST_MS,
            LAST_MS,
            string("example", "An excerpt of a record."));
    private static final FieldSchema TIMELINE_BUCKET_TYPE = type(
            "AnalysisStep",
            LogPatternDescriptors.START_MS,
            LogPatternDescriptors.WIDTH_MS,
            ENTRY_COUNT,
            ERROR_RECORD_COUNT);
    private static final FieldSchema CITED_LINE_TYPE = type(
            "AnalysisCitedLine",
            string("source", "The id of the file or source, or the room."),
            string("source_name", "Its name."),
            string("record_id", "The record that has the line."),
            integer("line_offset", "The number of lines before it in the record."),
            string("text", "The line without its header, cut at about 400 characters."),
            integer("count", "The number of lines with this wording in the source."));
    private static final FieldSchema VERDICT_TYPE = type(
            "AnalysisVerdict",
            string("status", "The first of these values that applies. Only clear is an all-clear.")
                    .oneOf("failed", "changed", "new_errors", "errors", "unknown", "clear"),
            string("text", "The status as a sentence."),
            array("lines", CITED_LINE_TYPE, "Up to five lines, the most probable explanation first."));
    private static final FieldSchema ANALYSIS_RESULT_TYPE = type(
            "AnalysisResult",
            optional(field("verdict", VERDICT_TYPE, "How the log ends, and why. A stored result can lack it.")),
            field("summary", ANALYSIS_SUMMARY_TYPE, "The record and finding counts."),
            field("quality", ANALYSIS_QUALITY_TYPE, "How far the result can be trusted."),
            array(
                    "patterns",
                    ANALYSIS_PATTERN_TYPE,
                    "Up to 25 each of the most frequent patterns, error patterns and critical patterns."),
            array(
                    "anomalies",
                    LogFindingDescriptors.ANOMALY_FINDING_TYPE,
                    "The first 20 anomalies, the probable cause first."),
            array("exceptions", EXCEPTION_GROUP_TYPE, "The 20 most frequent exceptions, by service, type and origin."),
            array(
                    "correlations",
                    LogFindingDescriptors.LOG_CORRELATION_TYPE,
                    "The 20 strongest correlations with a pattern of errors."),
            LogFindingDescriptors.BOTTLENECKS,
            array("timeline", TIMELINE_BUCKET_TYPE, "The non-empty time buckets."));
    private static final FieldSchema ANALYSIS_TYPE = type(
            "Analysis",
            ID,
            PROJECT,
            NAME,
            string("kind", "The type of the input.").oneOf("file", "range", "room"),
            string("file", "The id of the file that it reads.").orNull(),
            string("room", "The room that it reads.").orNull(),
            map("filters", JsonType.ANY, "The filters of its request."),
            STATUS,
            integer("progress", "The progress in percent. Only the leader knows it while the analysis runs."),
            ERROR,
            LogCommandFields.CREATED_MS,
            integer("started_ms", "When its last attempt began.").orNull(),
            integer("ended_ms", "When it ended.").orNull(),
            integer("records", "The number of records that it has read.").orNull(),
            integer("errors", "How many of them have the level error or fatal.").orNull(),
            integer("anomalies", "The number of anomalies.").orNull(),
            number("score", "The quality score of the result.").orNull(),
            optional(field("result", ANALYSIS_RESULT_TYPE, "The analysis report.")));
    private static final FieldSchema STORAGE_USAGE_TYPE = type(
            "KeptAnalyses",
            ENTRY_COUNT,
            integer("count_max", "The maximum number of analyses per project."),
            LogCommandFields.BYTES,
            integer("bytes_max", "The maximum number of bytes of a project's analyses."));
    private static final FieldSchema ANALYSIS_PAGE_TYPE = type(
            "AnalysisPage",
            ExtensionCommandFields.PAGE_POSITION,
            field("kept", STORAGE_USAGE_TYPE, "The project's storage usage, including soft-deleted analyses."));
    private static final FieldSchema ANALYSIS_PERFORMANCE_TYPE = type(
            "AnalysisPerformance",
            integer("queued_ms", "The time spent queued or waiting for input."),
            integer("running_ms", "How long its last attempt has taken."),
            integer("attempts", "The number of attempts."),
            integer("records_per_second", "The speed of its last attempt.").orNull(),
            integer("stored_bytes", "The size of its compressed result.").orNull());
    private static final FieldSchema BEFORE_AND_AFTER_TYPE = type("BeforeAndAfter", BEFORE, AFTER);
    private static final FieldSchema TIMING_TYPE =
            type("Timing", PATTERN_ID, NAME, ENTRY_COUNT, LogFindingDescriptors.PERCENTILES);
    private static final FieldSchema DURATION_CHANGE_TYPE = type(
            "DurationChange",
            PATTERN_ID,
            TEMPLATE,
            NAME,
            field("earlier_timing", TIMING_TYPE, "The value in the earlier analysis."),
            field("timing", TIMING_TYPE, "The value in the later analysis."),
            FACTOR);
    private static final FieldSchema PATTERN_CHANGE_TYPE = type(
            "PatternChange",
            PATTERN_ID,
            TEMPLATE,
            string("category", "The class of the pattern."),
            BEFORE,
            AFTER,
            FACTOR);
    public static final FieldSchema PROGRESS_QUERY = optional(
            PROJECT,
            string(
                    "analysis_id",
                    "Only events of this analysis. Its final status is sent even if it has already ended."),
            string("cursor", "Continue after the event with this cursor."));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup PROJECT_COMMANDS = ExtensionDescriptorFactory.onProject(ALL);

    public static final CommandSpec START_ANALYSIS = PROJECT_COMMANDS
            .write("logs.start_analysis", "Starts an analysis of a file, a room or all records.")
            .takes(optional(FILE, ROOM, NAME, REFRESH, WAIT, FROM, TO), LogFindingDescriptors.BODY_FILTERS)
            .returns(ANALYSIS_TYPE, flag("cached", "Whether this is an earlier analysis of the same records."))
            .route(CommandRoute.post(PROJECT_PATH + "/analyses").withStatus(202));
    public static final CommandSpec LIST_ANALYSES = PROJECT_COMMANDS
            .read("logs.list_analyses", "Lists the analyses of a project, the newest first.")
            .takes(
                    optional(LogCommandFields.DELETED, COUNT),
                    filters(
                            ID,
                            NAME,
                            string(
                                    "status",
                                    "Only analyses with this status: queued, running, completed, failed or cancelled."),
                            string("kind", "Only analyses of this kind: file, range or room."),
                            string("file", "Only analyses of this file."),
                            string("room", "Only analyses of this room."),
                            string("error", "Only analyses that failed with this error."),
                            integer("records", "Only analyses with this number of records."),
                            integer("errors", "Only analyses with this number of error or fatal records."),
                            integer("anomalies", "Only analyses with this number of anomalies."),
                            number("score", "Only analyses with this quality score."),
                            LogCommandFields.CREATED_MS,
                            integer("ended_ms", "The time at which the analysis ended.")),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(
                    array("data", ANALYSIS_TYPE, "The analyses, without their results."),
                    ERROR,
                    field("metadata", ANALYSIS_PAGE_TYPE, "The position of this page."))
            .route(CommandRoute.get(PROJECT_PATH + "/analyses"));
    public static final CommandSpec GET_ANALYSIS = PROJECT_COMMANDS
            .read("logs.get_analysis", "Shows an analysis, with its result if it is completed.")
            .takes(ID)
            .returns(ANALYSIS_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/analyses/{id}"));
    public static final CommandSpec DELETE_ANALYSIS = PROJECT_COMMANDS
            .configure("logs.delete_analysis", "Cancels an analysis, or deletes one that has ended.")
            .takes(ID, optional(LogCommandFields.HARD, CANCEL_ONLY))
            .returns(ID, STATUS, ExtensionCommandFields.WAS_DELETED, LogCommandFields.REMOVED)
            .route(CommandRoute.delete(PROJECT_PATH + "/analyses/{id}"))
            .auditedAsDestructive("id", "hard", "cancel_only");
    public static final CommandSpec COMPARE_ANALYSES = PROJECT_COMMANDS
            .read("logs.compare_analyses", "Shows what has changed since an earlier analysis.")
            .takes(ID, optional(EARLIER))
            .returns(
                    ID,
                    EARLIER,
                    field("records", BEFORE_AND_AFTER_TYPE, "The number of records."),
                    array("appeared", PATTERN_CHANGE_TYPE, "Patterns that only the later analysis has."),
                    array("vanished", PATTERN_CHANGE_TYPE, "Patterns that only the earlier analysis has."),
                    array("changed", PATTERN_CHANGE_TYPE, "Patterns whose share of the records has doubled or halved."),
                    map("classes", BEFORE_AND_AFTER_TYPE, "The number of records of each class."),
                    array(
                            "durations",
                            DURATION_CHANGE_TYPE,
                            "Durations whose median or p95 has changed by a factor of 1.25."),
                    flag("partial", "Whether differences can be missing."))
            .route(CommandRoute.get(PROJECT_PATH + "/analyses/{id}/comparison"));
    public static final CommandSpec ANALYSIS_METRICS = ALL.read(
                    "logs.analysis_metrics", "Shows the counts, the times and the quality of an analysis.")
            .takes(ID)
            .returns(
                    ID,
                    PROJECT,
                    STATUS,
                    field(
                            "summary",
                            anyOf(ANALYSIS_SUMMARY_TYPE, NULL),
                            "The record and finding counts; null unless the analysis is completed."),
                    field(
                            "quality",
                            anyOf(ANALYSIS_QUALITY_TYPE, NULL),
                            "The quality scores; null unless the analysis is completed."),
                    field(
                            "performance",
                            ANALYSIS_PERFORMANCE_TYPE,
                            "The queue time, run time and result size of the analysis."))
            .route(CommandRoute.get("/api/v1/analyses/{id}/metrics"))
            .route(CommandRoute.get("/api/v1/analyses/{id}/performance-metrics").superseded());
    public static final CommandSpec SUBSCRIBE_ANALYSES = ALL.read(
                    "logs.subscribe_analyses", "Subscribes to the progress of analyses.")
            .takes(PROGRESS_QUERY, CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .returns(LogCommandFields.SUBSCRIPTION_RESPONSE)
            .with(CommandTrait.LEADER_SUBSCRIPTION);

    private LogAnalysisDescriptors() {}
}
