package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.ERROR;
import static io.synap.extension.command.ExtensionCommandFields.PAGE_POSITION;
import static io.synap.extension.command.ExtensionCommandFields.TO;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;

/**
 * The request and response fields that several groups of log commands share. Immutable.
 *
 * <p>A project is a named collection of logs. An entry is one parsed log message of one or more lines, and a record is
 * a stored entry. A pattern is a message template mined from the records; remining rebuilds all patterns from the
 * stored records.
 */
public final class LogCommandFields {
    static final Field CATEGORY = string("category", "The assigned category.").orNull();
    static final Field SEVERITY = string("severity", "The assigned severity.").orNull();
    static final Field EVICTED_PATTERNS = integer("evicted_patterns", "The number of patterns that were evicted.");
    static final Field PAGE_ROW_CURSORS =
            array("row_cursors", JsonType.STRING, "For each row, the cursor that continues after it.");
    public static final Field ID = string("id", "The id of the resource.");
    public static final Field NAME = string("name", "The name of the resource.");
    public static final Field CREATED_MS = integer("created_ms", "The creation time.");
    public static final Field UPDATED_MS = integer("updated_ms", "The time of the last update.");
    static final Field DELETED_MS = integer("deleted_ms", "When it was soft-deleted.");
    static final Field BYTES = integer("bytes", "The size in bytes.");
    public static final Field SOURCE =
            string("source", "The id of the source or the file under which the lines are counted.");
    static final Field SOURCE_NAME = string("source_name", "The name of the source or the file.");
    static final Field LINES = integer("lines", "The number of lines.");
    static final Field ENTRIES = integer("entries", "The number of entries. An entry can have several lines.");
    static final Field FORMATS = map("formats", JsonType.INTEGER, "The number of entries in each format.");
    static final Field PROBLEMS = map(
            "problems",
            JsonType.INTEGER,
            "Line counts by ingestion problem: cut (truncated), rejected, dropped, unparsed, wrong_time, failed,"
                    + " ambiguous_date, out_of_order, duplicate or invalid_text.");
    public static final Field ENCODING = string(
            "encoding",
            "The charset of the text, such as windows-1252 or Shift_JIS. The default is UTF-8, and a byte order mark"
                    + " overrides it.");
    public static final Field ERROR_TEXT = string("error", "The reason, as a sentence.");
    static final Field TEMPLATE = string("template", "The message, with <*> for each variable.");
    public static final Field ENTRY_COUNT = integer("count", "The number of entries.");
    static final Field TIME_MS = integer("time_ms", "The entry's timestamp, or its ingestion time if it has none.");
    static final Field PATTERN_ID =
            string("pattern_id", "The id of the log pattern.").orNull();
    static final Field RECEIVED_MS = integer("received_ms", "The ingestion time.");
    public static final Field LEVEL = string("level", "The level of the entry.")
            .oneOf("unknown", "trace", "debug", "info", "warn", "error", "fatal");
    static final Field MESSAGE = string("message", "The text of the entry, without its header and its further lines.");
    static final Field BODY = string("body", "The entry as it was received.");
    static final Field LOGGER = string("logger", "The logger of the log entry.").orNull();
    static final Field THREAD = string("thread", "The thread of the log entry.").orNull();
    static final Field TRACE_ID =
            string("trace_id", "The trace id of the log entry.").orNull();
    static final Field SPAN_ID =
            string("span_id", "The span id of the log entry.").orNull();
    static final Field FORMAT = string("format", "The format in which it was parsed.");
    public static final Field DELETED = flag("deleted", "List only soft-deleted items.");

    public static final Field HARD =
            flag("hard", "Remove the resource and its data permanently, instead of soft-deleting it.");
    static final Field REMOVED = flag("removed", "Whether the data was removed permanently.");
    public static final Field COUNT = flag("count", "Continue the scan after a full page to compute the total.");

    /** One reason why the error classifier assigned a category or severity to a pattern. */
    static final FieldSchema CLASS_EVIDENCE_TYPE = type(
            "ClassEvidence",
            string(
                    "rule",
                    "The origin of the evidence: a rule id, 'level' for the log level, or 'correction:ID' or"
                            + " 'similar:ID' for a user's correction of this or a similar pattern."),
            CATEGORY,
            SEVERITY,
            string("matched", "The words that have matched."),
            number("weight", "The weight of the evidence."));

    private static final FieldSchema LOG_PAGE_TYPE = type(
            "LogPage",
            PAGE_POSITION,
            optional(
                    flag("timed_out", "Whether the search has stopped after 2 seconds. The cursor continues it."),
                    EVICTED_PATTERNS,
                    integer(
                                    "remined_until_ms",
                                    "The ingestion time up to which patterns have been rebuilt; null unless remining"
                                            + " is running.")
                            .orNull(),
                    PAGE_ROW_CURSORS));
    private static final FieldSchema REJECTED_LINE_TYPE = type(
            "RejectedLine",
            integer("index", "The position of the line, from 0."),
            string("message", "The reason why the line was rejected."));
    public static final Field METADATA = field("metadata", LOG_PAGE_TYPE, "The position of this page.");

    /** The record fields that a query can filter on. */
    static final FieldSchema SEARCHABLE = FieldSchema.of(
            TIME_MS,
            RECEIVED_MS,
            SOURCE.about("The id or the name of a source or a file."),
            string("service", "The service, as anomalies name it."),
            LEVEL,
            LOGGER,
            THREAD,
            TRACE_ID,
            SPAN_ID,
            PATTERN_ID,
            FORMAT,
            MESSAGE,
            BODY,
            LINES);

    static final FieldSchema RECORD_FILTERS =
            filters(SEARCHABLE).and(optional(ExtensionCommandFields.SEARCH)).withFilters();

    /** A free-form response whose shape is dictated by a log shipper's protocol, such as Loki's push API. */
    static final FieldSchema SHIPPER_RESPONSE =
            FieldSchema.ofValue(JsonType.mapOf(JsonType.ANY), "The reply in the shipper's protocol.");

    static final FieldSchema SUBSCRIPTION_RESPONSE =
            FieldSchema.ofValue(JsonType.mapOf(JsonType.ANY), "The confirmation.");

    static final FieldSchema RECORD_SELECTION =
            FieldSchema.of(filters(ExtensionCommandFields.FROM, TO, ID), RECORD_FILTERS);
    public static final Field ERRORS =
            array("errors", REJECTED_LINE_TYPE, "The first ten rejected items, with the reasons.");

    private LogCommandFields() {}

    /** Returns the schema of a paginated list reply. */
    public static FieldSchema pageOf(FieldSchema items, String description) {
        return FieldSchema.of(array("data", items, description), ERROR, METADATA);
    }
}
