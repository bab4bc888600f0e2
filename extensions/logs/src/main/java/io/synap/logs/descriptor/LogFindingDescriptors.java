package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionCommandFields.SEARCH;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.LEVEL;
import static io.synap.logs.descriptor.LogCommandFields.PATTERN_ID;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Spelling.Format;
import java.time.Duration;

/**
 * Declares the commands, HTTP routes and schemas for findings in logs. Immutable.
 *
 * <p>A finding is an anomaly, a correlation (two patterns, sources or projects whose records follow each other more
 * often than by chance) or a bottleneck (statistics of the durations that a pattern's messages report). A pattern is a
 * mined message template. An episode is a burst of records, counted once.
 */
public final class LogFindingDescriptors {
    private static final Field SCORE = number(
            "score", "The strength of the finding, where 1 is the detection threshold of the chosen sensitivity.");
    private static final Field EXPLANATION = string("explanation", "The reason, in words.");
    private static final Field FINDING_LEVEL = LEVEL.about("The most severe level of the pattern or the source.");
    private static final Field FINDING_TEMPLATE =
            string("template", "The template of the pattern.").orNull();
    private static final FieldSchema FINDING_SOURCE = FieldSchema.of(
            string("source", "The log source; null if the records come from several.")
                    .orNull(),
            optional(LogCommandFields.SOURCE_NAME.orNull()));
    private static final Field RECORDS = integer("records", "The number of its records.");
    public static final Field BOTTLENECK_LIMIT = integer("limit", "The maximum number of bottlenecks; 20 by default.")
            .range(1, 500);
    public static final Field SENSITIVITY = string("sensitivity", "The detection sensitivity; medium by default.")
            .oneOf("low", "medium", "high");
    public static final Field KINDS = array(
            "kinds",
            STRING,
            "Only these of new_pattern, frequency, mix, session, value, silence, error_rate, status and latency.");
    public static final Field WINDOW_MS = integer(
                    "window_ms",
                    "Counts are compared in windows of at least this length. By default the range decides.")
            .range(1000, Duration.ofDays(1));
    public static final Field HISTORY_MS = integer(
                    "history_ms",
                    "The length of the baseline period that precedes the requested range; 28 days by default.")
            .range(0, Duration.ofDays(366));
    public static final Field SESSION = string(
            "session",
            "The field that groups records into sessions: trace_id (the default), thread, or an attribute name.");
    public static final Field LIMIT = integer(
                    "limit", "The maximum number of findings, pairs or entries; 100 by default.")
            .range(1, 1000);
    public static final Field TIMEOUT_MS = integer(
                    "timeout_ms",
                    "The time limit, after which the result covers only the newest records; 10,000 by default.")
            .range(1, 60_000);
    public static final Field FINDING_FROM = field(
                    "from",
                    anyOf(STRING, INTEGER),
                    "Only entries from this time on: milliseconds, or a time such as 2026-01-31T12:00:00Z.")
            .withCanonicalName("from_ms", Format.MILLIS_OR_TEXT, "Only entries from this time on.");
    public static final Field FINDING_TO = field("to", anyOf(STRING, INTEGER), "Only entries before this time.")
            .withCanonicalName("to_ms", Format.MILLIS_OR_TEXT);
    private static final Field TOTAL = integer("total", "The number of results, with those beyond the limit.");
    private static final Field SCANNED_RECORD_COUNT = integer("records", "The number of records that were read.");
    public static final Field PROJECTS =
            array("projects", STRING, "Up to 8 further projects. The caller must be allowed to read each.");
    public static final Field BY =
            string("by", "What is compared; pattern by default.").oneOf("pattern", "source", "project");
    public static final Field ACROSS = flag("across", "Only pairs from different sources or projects.");
    public static final Field LAG_MS = integer(
                    "lag_ms", "The longest time between two records that belong together; 60,000 by default.")
            .range(1, 3_600_000);
    public static final Field SUPPORT_MIN = integer(
                    "support_min", "The minimum number of co-occurrences of a pair; 3 by default.")
            .range(2, 1_000_000);
    public static final Field REFERENCE =
            string("reference", "The source or file whose clock is right; by default the one with the most records.");
    public static final Field APPLY_SKEW = flag("apply_skew", "Correct all times by the estimated skews.");
    public static final Field SKEW_MAX_MS = integer(
                    "skew_max_ms",
                    "The maximum clock skew to search for if the sources share no request ids; 600,000 by default.")
            .range(1000, Duration.ofDays(2));
    public static final Field ID_ATTRIBUTE =
            string("id_attribute", "The attribute with the id of a request, if it is not in a usual place.");
    public static final Field BUCKETS =
            integer("buckets", "The maximum number of buckets; 100 by default.").range(2, 1000);

    static final Field SERVICE = string("service", "The service; the file or source if the records name none.");
    static final Field ORIGIN =
            string("origin", "The innermost stack frame outside libraries.").orNull();
    private static final FieldSchema INCIDENT_CHANGE_TYPE = type(
            "IncidentChange",
            integer("incident", "The number of the incident; 1 is the largest."),
            integer("began_ms", "The start of the incident."),
            integer("resolution_ms", "The precision of the finding's start time."),
            flag("ongoing", "Whether it lasts until the end of the records."),
            SERVICE,
            string("peer", "The service that the failed calls point to.").orNull(),
            string("route", "The method and the path, if only one route has changed.")
                    .orNull(),
            string("exception", "The type and the message of its exception.").orNull(),
            ORIGIN,
            RECORDS,
            string(
                    "evidence",
                    "An excerpt of the finding's first record. For a silence, the last record before the gap, or"
                            + " empty."),
            array("preceded_by", STRING, "Up to three rare records of the service just before it."));
    static final FieldSchema ANOMALY_FINDING_TYPE = type(
            "AnomalyFinding",
            string("kind", "The anomaly type.")
                    .oneOf(
                            "new_pattern",
                            "frequency",
                            "mix",
                            "session",
                            "value",
                            "silence",
                            "error_rate",
                            "status",
                            "latency"),
            integer("from_ms", "The start time of the anomaly."),
            integer("to_ms", "The exclusive end time of the anomaly."),
            SCORE,
            number("observed", "The observed value. Its unit depends on the kind."),
            number("expected", "The baseline value."),
            number("threshold", "The threshold that was crossed."),
            EXPLANATION,
            string("record_id", "The id of an example record; for a silence, of a record before the gap.")
                    .orNull(),
            FINDING_LEVEL,
            PATTERN_ID,
            FINDING_TEMPLATE,
            FINDING_SOURCE,
            string("session", "The name of the session.").orNull(),
            array("related_pattern_ids", STRING, "Up to 100 further patterns with the same anomaly at the same time."),
            optional(field(
                    "change", anyOf(INCIDENT_CHANGE_TYPE, JsonType.NULL), "The incident details of the finding.")));
    static final FieldSchema PERCENTILES = FieldSchema.of(
            number("p50_ms", "A percentile, within 1 %."),
            number("p95_ms", "A percentile, within 1 %."),
            number("p99_ms", "A percentile, within 1 %."));

    /** The response fields that report whether a time or memory limit truncated the result. */
    private static final FieldSchema COMPLETENESS = FieldSchema.of(
            flag("partial", "Whether a limit of time or memory has left something out."),
            array("limits_reached", STRING, "What was omitted, as sentences."));

    private static final FieldSchema TREND_TYPE = type(
            "Trend",
            string("direction", "The direction of the trend; unknown with fewer than 8 time buckets.")
                    .oneOf("rising", "falling", "steady", "unknown"),
            number("factor", "The change along the trend, from the first time bucket to the last."));
    private static final FieldSchema CHANGE_POINT_TYPE = type(
            "ChangePoint",
            LogCommandFields.TIME_MS.about("The start of the first time bucket after the change."),
            number("before_ms", "The geometric mean before or after the change."),
            number("after_ms", "The geometric mean before or after the change."));
    private static final FieldSchema BOTTLENECK_TYPE = type(
            "Bottleneck",
            PATTERN_ID,
            LogCommandFields.TEMPLATE,
            LogCommandFields.NAME.about("The name of the duration in the entries, such as an attribute's name."),
            LogCommandFields.ENTRY_COUNT,
            number("total_ms", "The sum of the durations."),
            number("share", "The ratio of total_ms to the sum of the durations of all series."),
            PERCENTILES,
            number("max_ms", "The longest duration."),
            field("trend", TREND_TYPE, "The trend of the duration."),
            array("change_points", CHANGE_POINT_TYPE, "The change points of the duration."));
    private static final FieldSchema CLOCK_SKEW_TYPE = type(
            "ClockSkew",
            integer("offset_ms", "How far the clock is ahead; null if the logs do not show it.")
                    .orNull(),
            integer("uncertainty_ms", "By how much the offset can be wrong.").orNull(),
            string("method", "The estimation method.").oneOf("reference", "shared_ids", "cross_correlation", "none"),
            integer("matches", "The number of ids or events that support it."),
            EXPLANATION);

    /** One side of a correlated pair. */
    private static final FieldSchema CORRELATION_SIDE_TYPE =
            type("CorrelationParty", PROJECT, FINDING_SOURCE, PATTERN_ID, FINDING_TEMPLATE, FINDING_LEVEL, RECORDS);

    static final FieldSchema LOG_CORRELATION_TYPE = type(
            "LogCorrelation",
            field(
                    "first",
                    CORRELATION_SIDE_TYPE,
                    "One side of the pair. Records of the second side follow those of the first."),
            field(
                    "second",
                    CORRELATION_SIDE_TYPE,
                    "One side of the pair. Records of the second side follow those of the first."),
            integer("support", "How many episodes of the first were followed by the second."),
            integer("episodes", "The number of bursts of the first side, separated by gaps longer than within_ms."),
            number("confidence", "The support as a share of the episodes."),
            number("expected", "The support that chance would give."),
            number("lift", "The support divided by the expected support."),
            integer("lag_ms", "The median time from the first to the second."),
            integer("within_ms", "The maximum delay that counted as a co-occurrence."),
            string("direction", "Whether the order is nearly always the same.").oneOf("first_leads", "unclear"),
            SCORE,
            integer("example_ms", "The time of the latest co-occurrence."),
            EXPLANATION);
    private static final FieldSchema TIMELINE_ENTRY_TYPE = type(
            "TimelineEntry",
            integer("time_ms", "The entry's time, corrected for clock skew if requested."),
            integer("logged_ms", "The entry's original timestamp."),
            PROJECT,
            LogCommandFields.SOURCE,
            string("record_id", "The id of the record."),
            LEVEL,
            PATTERN_ID,
            LogCommandFields.MESSAGE,
            integer("count", "The number of records of the same pattern that this entry represents."));
    private static final FieldSchema TIMELINE_SOURCE_TYPE = type(
            "TimelineSource",
            PROJECT,
            LogCommandFields.SOURCE,
            string("name", "The name of the file.").orNull(),
            RECORDS,
            integer("first_ms", "The times of its first and its last record on the timeline."),
            integer("last_ms", "The times of its first and its last record on the timeline."),
            field("skew", CLOCK_SKEW_TYPE, "How far its clock is ahead of the reference."),
            array("counts", INTEGER, "The source's record count in each bucket."),
            array("errors", INTEGER, "The number of records with the level error or fatal."));
    static final Field BOTTLENECKS =
            array("bottlenecks", BOTTLENECK_TYPE, "The durations of each pattern and name, the greatest total first.");
    static final FieldSchema BODY_FILTERS =
            optional(LogCommandFields.ID, LogCommandFields.SEARCHABLE, SEARCH).withFilters();
    private static final FieldSchema SCAN_OPTIONS =
            FieldSchema.of(optional(LIMIT, TIMEOUT_MS, FINDING_FROM, FINDING_TO), BODY_FILTERS);
    private static final FieldSchema CORRELATION_OPTIONS =
            optional(PROJECTS, BY, ACROSS, LAG_MS, SUPPORT_MIN, SENSITIVITY);
    private static final FieldSchema CORRELATION_RESULT = FieldSchema.of(
            array("correlations", LOG_CORRELATION_TYPE, "The pairs, the strongest first."),
            TOTAL,
            SCANNED_RECORD_COUNT,
            integer("compared", "The number of patterns, sources or projects that were compared."),
            COMPLETENESS);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec BOTTLENECKS_COMMAND = ALL.read(
                    "logs.bottlenecks", "Shows the durations in records, the greatest total first.")
            .takes(optional(BOTTLENECK_LIMIT), LogCommandFields.RECORD_SELECTION)
            .returns(
                    BOTTLENECKS,
                    integer("series", "The number of series before the limit is applied."),
                    integer(
                            "omitted_durations",
                            "Durations that were not counted, because there were more than 500 series."),
                    flag("timed_out", "Whether the reading has stopped after 10 seconds."))
            .route(CommandRoute.get(PROJECT_PATH + "/bottlenecks"));
    public static final CommandSpec FIND_ANOMALIES = ALL.read(
                    "logs.find_anomalies", "Detects anomalies in the records of a project.")
            .takes(optional(SENSITIVITY, KINDS, WINDOW_MS, HISTORY_MS, SESSION), SCAN_OPTIONS)
            .returns(
                    array(
                            "findings",
                            ANOMALY_FINDING_TYPE,
                            "The findings: those of incidents, the probable cause first; then errors; then by score."),
                    TOTAL,
                    map("kinds", INTEGER, "The number of findings of each kind."),
                    SCANNED_RECORD_COUNT,
                    integer("window_ms", "The length of the windows in which counts were compared."),
                    COMPLETENESS)
            .route(CommandRoute.post(PROJECT_PATH + "/anomalies"));
    public static final CommandSpec FIND_CORRELATIONS = ALL.read(
                    "logs.find_correlations", "Finds the patterns, sources or projects that follow each other.")
            .takes(CORRELATION_OPTIONS, SCAN_OPTIONS)
            .returns(CORRELATION_RESULT)
            .route(CommandRoute.post(PROJECT_PATH + "/correlations"));
    public static final CommandSpec FIND_ERROR_CORRELATIONS = ALL.read(
                    "logs.find_error_correlations", "Finds what comes before and after errors.")
            .takes(
                    CORRELATION_OPTIONS,
                    optional(LIMIT, TIMEOUT_MS),
                    filters(FINDING_FROM, FINDING_TO, LogCommandFields.ID),
                    LogCommandFields.RECORD_FILTERS)
            .returns(CORRELATION_RESULT)
            .route(CommandRoute.get(PROJECT_PATH + "/error-correlations"));
    public static final CommandSpec MULTI_LOG = ALL.read(
                    "logs.multi_log", "Puts several files or sources on one timeline, and compares their clocks.")
            .takes(optional(PROJECTS, REFERENCE, APPLY_SKEW, SKEW_MAX_MS, ID_ATTRIBUTE, BUCKETS), SCAN_OPTIONS)
            .returns(
                    integer("start_ms", "The start of the first bucket."),
                    integer("bucket_ms", "The length of a bucket."),
                    flag("skew_applied", "Whether the times are corrected."),
                    array("sources", TIMELINE_SOURCE_TYPE, "The sources and files, the reference first."),
                    array(
                            "entries",
                            TIMELINE_ENTRY_TYPE,
                            "Errors, warnings and rare messages from all sources, in chronological order."),
                    COMPLETENESS)
            .route(CommandRoute.post(PROJECT_PATH + "/multi-log"));

    private LogFindingDescriptors() {}
}
