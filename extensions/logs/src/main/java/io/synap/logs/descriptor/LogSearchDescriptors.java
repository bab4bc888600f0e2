package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.ERROR;
import static io.synap.extension.command.ExtensionCommandFields.FROM;
import static io.synap.extension.command.ExtensionCommandFields.LIMIT;
import static io.synap.extension.command.ExtensionCommandFields.LIST_OPTIONS;
import static io.synap.extension.command.ExtensionCommandFields.OFFSET;
import static io.synap.extension.command.ExtensionCommandFields.ORDER;
import static io.synap.extension.command.ExtensionCommandFields.PAGING;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionCommandFields.TO;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.logs.descriptor.LogCommandFields.RECORD_SELECTION;
import static io.synap.logs.descriptor.LogCommandFields.UPDATED_MS;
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
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;

/**
 * Declares the commands, HTTP routes and schemas for listing, searching and tailing log records. A semantic search
 * first finds the patterns (message templates) that match a question, and then their records. Immutable.
 */
public final class LogSearchDescriptors {
    public static final Field DESCRIPTION =
            string("description", "A description of the saved search.").range(0, 1000);
    public static final Field QUERY = map("query", JsonType.ANY, "The arguments of a search, with its filters.");
    public static final Field Q = string(
                    "q", "Words, phrases in quotes, start*, field:value, OR, NOT and parentheses; or a question.")
            .range(0, 2000);
    public static final Field MODE = string(
                    "mode", "The search mode for q: full-text (text), semantic (meaning) or both; text by default.")
            .oneOf("text", "meaning", "both");
    public static final Field PATTERNS = integer(
                    "patterns", "The maximum number of patterns that a semantic search selects; 5 by default.")
            .range(1, 16);
    public static final Field LAST_MS = integer("last_ms", "Only entries of the last N milliseconds, instead of from.");
    private static final Field COUNT_TOTAL_FLAG = flag("count", "Count all records that match, for total.");
    public static final Field STEP_MS =
            integer("step_ms", "The width of a histogram bucket; by default chosen to give at most 100 buckets.");
    public static final Field BY = string("by", "The field by whose values the records are grouped; level by default.");
    public static final Field GROUPS = integer(
                    "groups", "The number of most frequent values that are counted separately; 10 by default.")
            .range(1, 50);
    private static final Field TOTAL = integer("total", "The number of records.");
    public static final Field FIELD = string(
            "field",
            "source, source_name, level, logger, thread, trace_id, span_id, pattern_id, format or attributes.NAME.");
    public static final Field TOP_VALUES_LIMIT =
            integer("limit", "The maximum number of values; 10 by default.").range(1, 1000);

    private static final FieldSchema SAVED_SEARCH_TYPE =
            type("SavedSearch", PROJECT, ID, NAME, DESCRIPTION, QUERY, LogCommandFields.CREATED_MS, UPDATED_MS);
    private static final FieldSchema INDEX_LAG_TYPE = type(
            "IndexLag",
            string("state", "The state of this node's index.").oneOf("starting", "ready", "rebuilding", "paused"),
            string("reason", "Why it is not ready.").orNull(),
            integer("behind_batches", "Batches of up to 500 records that are not indexed."),
            integer("behind_ms", "The age of the oldest unindexed batch."));
    private static final FieldSchema HISTOGRAM_BUCKET_TYPE = type(
            "HistogramBucket",
            integer("start_ms", "The start of the step."),
            integer("count", "The number of its records."),
            map("counts", JsonType.INTEGER, "The record count of each non-empty group."));
    private static final FieldSchema LOG_RECORD_TYPE = type(
            "LogRecord",
            ID,
            PROJECT,
            LogCommandFields.TIME_MS,
            LogCommandFields.RECEIVED_MS,
            LogCommandFields.SOURCE,
            LogCommandFields.SOURCE_NAME,
            LogCommandFields.LEVEL,
            LogCommandFields.MESSAGE,
            LogCommandFields.BODY,
            LogCommandFields.LOGGER,
            LogCommandFields.THREAD,
            LogCommandFields.TRACE_ID,
            LogCommandFields.SPAN_ID,
            LogCommandFields.FORMAT,
            LogCommandFields.LINES,
            LogCommandFields.PATTERN_ID,
            map("attributes", JsonType.STRING, "The other fields of the entry."),
            optional(flag(
                    "continuation", "Whether it is the rest of a stack trace that arrived later than its start.")));
    private static final FieldSchema SEARCHED_PATTERN_TYPE = type(
            "SearchedPattern",
            ID,
            string("template", "The message template of the pattern."),
            number("score", "The fused keyword and semantic rank; 1 if the pattern ranks first in both."));
    private static final FieldSchema SEARCH_STATUS = FieldSchema.of(
            flag("timed_out", "Whether the search has reached its time limit."),
            flag(
                    "partial",
                    "Whether records can be missing: after the time limit, or while the index is rebuilt or paused."),
            field("index", INDEX_LAG_TYPE, "How far the index is behind the records."),
            optional(string("syntax_error", "Why q is not a query. It was searched as one phrase.")),
            optional(array(
                    "patterns", SEARCHED_PATTERN_TYPE, "The patterns that the question has found, the best first.")));
    private static final FieldSchema SEARCH_PAGE_TYPE = type(
            "SearchPage",
            ExtensionCommandFields.PAGE_POSITION,
            SEARCH_STATUS,
            optional(LogCommandFields.PAGE_ROW_CURSORS));
    private static final Field DATA = array("data", LOG_RECORD_TYPE, "The records.");
    private static final FieldSchema SEARCH_TERMS = optional(Q, MODE, PATTERNS, LAST_MS);
    private static final Field SEARCH_METADATA =
            field("metadata", SEARCH_PAGE_TYPE, "The position of this page, and how complete it is.");
    private static final String TAIL_FROM = "Where to start: next, first or a receipt time. The default is next.";
    private static final FieldSchema TAIL_SELECTION =
            RECORD_SELECTION.map(each -> each.name().equals(FROM.name()) ? each.about(TAIL_FROM) : each);
    public static final FieldSchema TAIL_QUERY = FieldSchema.of(TAIL_SELECTION, optional(ExtensionCommandFields.CURSOR))
            .withFilters();

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup PROJECT_COMMANDS = ExtensionDescriptorFactory.onProject(ALL);

    public static final CommandSpec LIST_RECORDS = PROJECT_COMMANDS
            .read("logs.list_records", "Lists the records of a project, the newest first.")
            .takes(optional(LogCommandFields.COUNT), RECORD_SELECTION, PAGING)
            .returns(DATA, ERROR, LogCommandFields.METADATA)
            .route(CommandRoute.get(PROJECT_PATH + "/logs"))
            .route(CommandRoute.get(PROJECT_PATH + "/streaming/logs").superseded());
    public static final CommandSpec LIST_ALL_RECORDS = ALL.read(
                    "logs.list_all_records", "Lists the records of all projects that the caller may read.")
            .takes(
                    optional(LogCommandFields.COUNT),
                    filters(FROM, TO, ID, PROJECT),
                    LogCommandFields.RECORD_FILTERS,
                    PAGING)
            .returns(DATA, ERROR, LogCommandFields.METADATA)
            .route(CommandRoute.get("/api/v1/logs"));
    public static final CommandSpec SEARCH_COMMAND = PROJECT_COMMANDS
            .read("logs.search", "Finds records by time, fields, words or meaning, the newest first.")
            .takes(
                    SEARCH_TERMS,
                    optional(COUNT_TOTAL_FLAG, ExtensionCommandFields.ROW_CURSORS),
                    RECORD_SELECTION,
                    PAGING)
            .returns(DATA, ERROR, SEARCH_METADATA)
            .route(CommandRoute.get(PROJECT_PATH + "/search"));
    public static final CommandSpec HISTOGRAM = PROJECT_COMMANDS
            .read("logs.histogram", "Returns a histogram of the matching records over time.")
            .takes(SEARCH_TERMS, optional(STEP_MS, BY, GROUPS), RECORD_SELECTION)
            .returns(
                    BY,
                    STEP_MS,
                    TOTAL,
                    array("groups", LogPatternDescriptors.VALUE_COUNT_TYPE, "The most frequent values."),
                    array("buckets", HISTOGRAM_BUCKET_TYPE, "The time buckets, including empty ones."),
                    SEARCH_STATUS)
            .route(CommandRoute.get(PROJECT_PATH + "/search/histogram"));
    public static final CommandSpec TOP_VALUES = PROJECT_COMMANDS
            .read("logs.top_values", "Finds the most frequent values of a field among the records of a search.")
            .takes(SEARCH_TERMS, FIELD, optional(TOP_VALUES_LIMIT), RECORD_SELECTION)
            .returns(
                    FIELD,
                    TOTAL,
                    integer("missing", "The number of matching records without a value."),
                    LogPatternDescriptors.DISTINCT,
                    array("values", LogPatternDescriptors.VALUE_COUNT_TYPE, "The most frequent values."),
                    SEARCH_STATUS)
            .route(CommandRoute.get(PROJECT_PATH + "/search/values"));
    public static final CommandSpec INDEX_STATUS = PROJECT_COMMANDS
            .read("logs.index_status", "Shows the state and lag of this node's search index for a project.")
            .returns(
                    INDEX_LAG_TYPE,
                    integer("records", "The records of the project that a search can find."),
                    integer("node_bytes", "The size of the index, for all projects."),
                    optional(
                            integer("rebuilt_ms", "When the last rebuild since the start of the server began."),
                            string("rebuilt_reason", "The reason for the last rebuild.")))
            .route(CommandRoute.get(PROJECT_PATH + "/search/index"));
    public static final CommandSpec CREATE_SEARCH = PROJECT_COMMANDS
            .configure("logs.create_search", "Saves a search.")
            .takes(ID, optional(NAME, DESCRIPTION), QUERY)
            .returns(SAVED_SEARCH_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/saved-searches").withStatus(201));
    public static final CommandSpec LIST_SEARCHES = PROJECT_COMMANDS
            .read("logs.list_searches", "Lists the saved searches of a project.")
            .takes(
                    filters(ID, NAME, LogProjectDescriptors.DESCRIPTION, LogCommandFields.CREATED_MS, UPDATED_MS),
                    LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(SAVED_SEARCH_TYPE, "The saved searches."))
            .route(CommandRoute.get(PROJECT_PATH + "/saved-searches"));
    public static final CommandSpec GET_SEARCH = PROJECT_COMMANDS
            .read("logs.get_search", "Shows a saved search.")
            .takes(ID)
            .returns(SAVED_SEARCH_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/saved-searches/{id}"));
    public static final CommandSpec UPDATE_SEARCH = PROJECT_COMMANDS
            .configure("logs.update_search", "Changes a saved search.")
            .takes(ID, optional(NAME, DESCRIPTION, QUERY))
            .returns(SAVED_SEARCH_TYPE)
            .route(CommandRoute.put(PROJECT_PATH + "/saved-searches/{id}"));
    public static final CommandSpec DELETE_SEARCH = PROJECT_COMMANDS
            .configure("logs.delete_search", "Deletes a saved search.")
            .takes(ID)
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/saved-searches/{id}"))
            .auditedAsDestructive("id");
    public static final CommandSpec RUN_SEARCH = PROJECT_COMMANDS
            .read("logs.run_search", "Runs a saved search.")
            .takes(
                    ID,
                    filters(FROM, TO),
                    optional(LAST_MS, COUNT_TOTAL_FLAG, ORDER, LIMIT, OFFSET, ExtensionCommandFields.CURSOR))
            .returns(DATA, ERROR, SEARCH_METADATA)
            .route(CommandRoute.get(PROJECT_PATH + "/saved-searches/{id}/run"));
    public static final CommandSpec SUBSCRIBE = ALL.read("logs.subscribe", "Subscribes to the records of a project.")
            .takes(PROJECT, TAIL_QUERY, CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .pathVariables(PROJECT)
            .returns(LogCommandFields.SUBSCRIPTION_RESPONSE)
            .with(CommandTrait.LEADER_SUBSCRIPTION);
    public static final CommandSpec UNSUBSCRIBE = ALL.read("logs.unsubscribe", "Ends a subscription to a project.")
            .takes(CommonCommandFields.SUBSCRIPTION)
            .flagged(RedisCommandFlag.LOADING)
            .rateLimitedAs(RateLimitClass.EXPENSIVE)
            .returns(LogCommandFields.SUBSCRIPTION_RESPONSE)
            .with(CommandTrait.ON_MEMBER);

    private LogSearchDescriptors() {}
}
