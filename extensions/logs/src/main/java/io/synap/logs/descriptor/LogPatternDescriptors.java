package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.ROW_CURSORS;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ENTRY_COUNT;
import static io.synap.logs.descriptor.LogCommandFields.ID;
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
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;

/**
 * Declares the commands, HTTP routes and schemas for log patterns. Immutable.
 *
 * <p>A pattern is a message template mined from log entries; its variables are the parts that differ between entries.
 * Users can name, hide, merge and split patterns. The project's ingest worker applies these edits asynchronously.
 */
public final class LogPatternDescriptors {
    private static final Field PATTERN_SEVERITY =
            LogCommandFields.LEVEL.named("severity").about("The most severe level of its entries.");
    static final Field LEVELS = map("levels", JsonType.INTEGER, "The number of entries of each level.");
    public static final Field IGNORED = flag("ignored", "Whether lists hide the pattern.");
    static final Field START_MS = integer("start_ms", "The start of the interval.");
    static final Field WIDTH_MS = integer("width_ms", "The length of the interval.");
    static final Field DISTINCT = integer("distinct", "The number of different values.");
    static final Field SUMMARY_CATEGORY = string("category", "The kind of cause; none if the pattern reports no error.")
            .oneOf("none", "code", "infrastructure", "configuration", "external");
    static final Field CONFIDENCE = number("confidence", "The confidence of the category, from 0 to 1.");
    public static final Field QUESTION = string("question", "The search query, in natural language.");
    public static final Field PATTERN_LIMIT =
            integer("limit", "The maximum number of patterns; 10 by default.").range(1, 200);
    private static final Field APPLIED = flag("applied", "False if the worker has not applied the change yet.");
    public static final Field RESET_COUNTS =
            flag("reset_counts", "Discards the counts of expired records, so that their patterns are regrouped too.");
    public static final Field IDS =
            array("ids", JsonType.STRING, "From 2 to 50 patterns. The result has the id and the name of the first.");
    public static final Field VARIABLE = integer(
                    "variable",
                    "The 1-based index of the variable to split on; its values become separate patterns. Without it, a"
                            + " merge is undone.")
            .atLeast(1);

    private static final FieldSchema USER_EDIT_FIELDS = FieldSchema.of(
            IGNORED,
            flag("merged", "Whether a user has merged it."),
            integer("split_variable", "The variable at which it is split.").orNull(),
            string("split_from", "The id of the pattern from which this one was split.")
                    .orNull());
    private static final FieldSchema OCCURRENCES = FieldSchema.of(
            ENTRY_COUNT,
            integer("first_seen_ms", "The time of its first entry.").orNull(),
            integer("last_seen_ms", "The time of its last entry.").orNull());
    private static final FieldSchema CLASSIFICATION = FieldSchema.of(
            SUMMARY_CATEGORY,
            string("class_severity", "How urgent the error is.").oneOf("none", "low", "medium", "high", "critical"),
            CONFIDENCE);
    private static final FieldSchema COMMON_PATTERN_FIELDS = FieldSchema.of(
            ID,
            TEMPLATE,
            string("name", "The name that a user has given it.").orNull(),
            OCCURRENCES,
            PATTERN_SEVERITY,
            LEVELS,
            USER_EDIT_FIELDS);
    private static final FieldSchema PATTERN_BUCKET_TYPE = type("PatternBucket", START_MS, WIDTH_MS, ENTRY_COUNT);
    private static final FieldSchema PATTERN_EXAMPLE_TYPE =
            type("PatternExample", LogCommandFields.TIME_MS, string("text", "The entry as it was received."));
    static final FieldSchema VALUE_COUNT_TYPE = type("ValueCount", string("value", "The value."), ENTRY_COUNT);
    private static final FieldSchema NUMERIC_STATISTICS_TYPE = type(
            "ValueNumbers",
            ENTRY_COUNT,
            string("unit", "The unit: ms, bytes, % or empty."),
            number("min", "The minimum of the numeric values."),
            number("max", "The maximum of the numeric values."),
            number("mean", "The mean of the numeric values."),
            number("p50", "An estimate of the percentile."),
            number("p90", "An estimate of the percentile."),
            number("p99", "An estimate of the percentile."));
    private static final FieldSchema PATTERN_VARIABLE_TYPE = type(
            "PatternVariable",
            integer("index", "The number of the variable, from 1."),
            ENTRY_COUNT,
            DISTINCT,
            flag("exact", "Whether distinct and top are exact."),
            array("top", VALUE_COUNT_TYPE, "The most frequent values."),
            optional(field("numbers", anyOf(NUMERIC_STATISTICS_TYPE, NULL), "Present if most values are numbers.")));
    private static final Field VARIABLES =
            array("variables", PATTERN_VARIABLE_TYPE, "The values of its first 16 variables.");
    private static final FieldSchema PATTERN_PART_TYPE = type("PatternPart", ID, TEMPLATE, ENTRY_COUNT, VARIABLES);
    static final Field EVIDENCE = array(
            "evidence",
            LogCommandFields.CLASS_EVIDENCE_TYPE,
            "The evidence for the classification, the strongest first.");
    private static final FieldSchema PATTERN_TYPE = type(
            "Pattern",
            COMMON_PATTERN_FIELDS,
            array("timeline", PATTERN_BUCKET_TYPE, "The pattern's entry count per time bucket."),
            array("examples", PATTERN_EXAMPLE_TYPE, "Its first entry, and two later ones."),
            VARIABLES,
            array("parts", PATTERN_PART_TYPE, "The components of a merged pattern."),
            array("former_ids", JsonType.STRING, "The ids of the patterns that were merged into it."),
            CLASSIFICATION,
            EVIDENCE);
    private static final FieldSchema PATTERN_MATCH_TYPE = type(
            "PatternMatch",
            ID,
            TEMPLATE,
            string("name", "The name that a user has given to it.").orNull(),
            ENTRY_COUNT,
            PATTERN_SEVERITY,
            number("score", "The fused keyword and semantic rank; 1 if the pattern ranks first in both."),
            integer("words_rank", "Its rank by BM25; null if it is not among the first 200.")
                    .orNull(),
            integer("meaning_rank", "Its rank by similarity; null if it is not among the first 200.")
                    .orNull(),
            number("similarity", "The embedding similarity to the question: at most 1, and 0 for unrelated texts."));
    private static final FieldSchema PATTERN_SUMMARY_TYPE =
            type("PatternSummary", COMMON_PATTERN_FIELDS, CLASSIFICATION);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec FIND_PATTERNS = ALL.read(
                    "logs.find_patterns", "Finds the patterns that answer a question, by keyword and semantic search.")
            .takes(QUESTION, optional(PATTERN_LIMIT))
            .returns(
                    array("matches", PATTERN_MATCH_TYPE, "The patterns, the best first."),
                    string("encoder", "The embedding encoder: built-in, or the name of a model."),
                    integer("patterns", "The number of patterns that were searched."),
                    integer(
                            "patterns_without_vector",
                            "The number of patterns without an embedding, which only keyword search can find."),
                    flag("timed_out", "Whether the search has reached its time limit before the last pattern."))
            .route(CommandRoute.get(PROJECT_PATH + "/pattern-search"));
    public static final CommandSpec LIST_PATTERNS = ALL.read(
                    "logs.list_patterns", "Lists the patterns of a project, the most frequent first.")
            .takes(
                    optional(ROW_CURSORS),
                    filters(
                            ID,
                            TEMPLATE,
                            LogCommandFields.NAME,
                            OCCURRENCES,
                            string(
                                    "severity",
                                    "The most severe level; or low, medium, high or critical for the classified"
                                            + " severity."),
                            USER_EDIT_FIELDS,
                            CLASSIFICATION),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(PATTERN_SUMMARY_TYPE, "The patterns."))
            .route(CommandRoute.get(PROJECT_PATH + "/patterns"));
    public static final CommandSpec GET_PATTERN = ALL.read(
                    "logs.get_pattern", "Shows a pattern with its timeline, examples and variables.")
            .takes(ID)
            .returns(PATTERN_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/patterns/{id}"));
    public static final CommandSpec UPDATE_PATTERN = ALL.configure(
                    "logs.update_pattern", "Names a pattern, or hides it from lists.")
            .takes(ID, optional(LogCommandFields.NAME, IGNORED))
            .returns(APPLIED, optional(PATTERN_TYPE))
            .route(CommandRoute.patch(PROJECT_PATH + "/patterns/{id}"));
    public static final CommandSpec MERGE_PATTERNS = ALL.configure(
                    "logs.merge_patterns", "Merges several patterns into one, with the id of the first.")
            .takes(IDS)
            .returns(APPLIED, optional(PATTERN_TYPE))
            .route(CommandRoute.post(PROJECT_PATH + "/patterns/merge"));
    public static final CommandSpec SPLIT_PATTERN = ALL.configure(
                    "logs.split_pattern",
                    "Splits a pattern by the values of a variable. Without a variable, it undoes a merge.")
            .takes(ID, optional(VARIABLE))
            .returns(APPLIED, optional(PATTERN_TYPE))
            .route(CommandRoute.post(PROJECT_PATH + "/patterns/{id}/split"));
    public static final CommandSpec UNDO_SPLIT = ALL.configure(
                    "logs.undo_split", "Undoes the split of a pattern by a variable.")
            .takes(ID)
            .returns(APPLIED, optional(PATTERN_TYPE))
            .route(CommandRoute.delete(PROJECT_PATH + "/patterns/{id}/split"));
    public static final CommandSpec REMINE = ALL.configure(
                    "logs.remine", "Mines the retained records again. The counts of expired records stay.")
            .takes(optional(RESET_COUNTS))
            .returns(APPLIED)
            .route(CommandRoute.post(PROJECT_PATH + "/patterns/remine"))
            .auditedAsAdministrative();

    private LogPatternDescriptors() {}
}
