package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.SEVERITY;
import static io.synap.logs.descriptor.LogCommandFields.TEMPLATE;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/**
 * Declares the commands and schemas for classifying log patterns by error category and severity. Rules match phrases; a
 * correction is a user's override for one pattern. Commands marked {@code unnamed} are reachable only through their
 * HTTP route. Immutable.
 */
public final class ClassificationDescriptors {
    private static final Field CORRECTED_MS = integer("corrected_ms", "The time of the correction.");
    public static final Field BUILT_IN = flag("built_in", "Show the built-in rules instead of the project's.");
    public static final Field TEXT = string("text", "The rules as YAML or JSON.");
    public static final Field RULES = array(
            "rules", ANY, "The rules as an array, with the same structure as in YAML. Send either rules or text.");
    public static final Field MESSAGE =
            string("message", "An entry of a log, with its header and its stack trace if it has them.");
    public static final Field CLASSIFICATION_CATEGORY =
            string("category", "code, infrastructure, configuration or external; or none, without a severity.");
    public static final Field CLASSIFICATION_SEVERITY =
            string("severity", "How urgent the error is.").oneOf("low", "medium", "high", "critical");

    private static final FieldSchema CLASSIFICATION = FieldSchema.of(
            LogPatternDescriptors.SUMMARY_CATEGORY,
            string("severity", "How urgent the error is.").oneOf("none", "low", "medium", "high", "critical"),
            LogPatternDescriptors.CONFIDENCE,
            LogPatternDescriptors.EVIDENCE);
    private static final FieldSchema CLASS_CORRECTION_TYPE = type(
            "ClassCorrection",
            LogCommandFields.PATTERN_ID,
            TEMPLATE,
            LogCommandFields.CATEGORY,
            SEVERITY,
            CORRECTED_MS);
    private static final FieldSchema CLASS_RULE_TYPE = type(
            "ClassRule",
            ID,
            optional(
                    string("category", "The category that the rule assigns."),
                    string("severity", "The severity that the rule assigns.")),
            integer("weight", "The weight of the rule, from 1 to 100."),
            flag("failure", "Whether a match marks a message without a log level as an error."),
            flag("enabled", "False switches off the built-in rule with this id."),
            optional(
                    array("any", STRING, "The entry must contain at least one of these phrases."),
                    array("with", STRING, "The entry must also contain at least one of these phrases."),
                    array("unless", STRING, "The entry must contain none of these phrases.")));
    private static final Field CLASSIFICATION_RULES = array("rules", CLASS_RULE_TYPE, "The rules.");

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec GET_RULES = ALL.read(
                    "logs.get_rules", "Shows the rules that classify the patterns of a project.")
            .takes(optional(BUILT_IN))
            .returns(CLASSIFICATION_RULES, TEXT)
            .route(CommandRoute.get(PROJECT_PATH + "/classes/rules"));
    public static final CommandSpec SET_RULES = ALL.configure("logs.set_rules", "Replaces the rules of a project.")
            .takes(optional(RULES, TEXT))
            .returns(CLASSIFICATION_RULES, TEXT)
            .route(CommandRoute.put(PROJECT_PATH + "/classes/rules"))
            .auditedAsAdministrative();
    public static final CommandSpec GET_RULES_FILE = ALL.read(
                    "logs.get_rules_file", "Shows the rules of a project as YAML.")
            .notCallableByName()
            .takes(optional(BUILT_IN))
            .returns(FieldSchema.ofValue(ANY, "The rules as a YAML file."))
            .route(CommandRoute.get(PROJECT_PATH + "/classes/rules.yaml").produces("application/yaml"));
    public static final CommandSpec SET_RULES_FILE = ALL.configure(
                    "logs.set_rules_file", "Replaces the rules of a project by a file with YAML or JSON.")
            .notCallableByName()
            .returns(CLASSIFICATION_RULES, TEXT)
            .route(CommandRoute.put(PROJECT_PATH + "/classes/rules.yaml").withBody(CommandRoute.Body.BYTES))
            .auditedAsAdministrative();
    public static final CommandSpec CLASSIFY = ALL.read("logs.classify", "Classifies a message, and stores nothing.")
            .takes(MESSAGE, optional(LogCommandFields.LEVEL, RULES, TEXT))
            .returns(TEMPLATE, LogCommandFields.LEVEL, CLASSIFICATION)
            .route(CommandRoute.post(PROJECT_PATH + "/classes/test"));
    public static final CommandSpec CORRECT_PATTERN = ALL.configure(
                    "logs.correct_pattern",
                    "Sets the category or the severity of a pattern. The correction also influences similar patterns.")
            .takes(ID, optional(CLASSIFICATION_CATEGORY, CLASSIFICATION_SEVERITY))
            .returns(CLASSIFICATION)
            .route(CommandRoute.put(PROJECT_PATH + "/patterns/{id}/correction"));
    public static final CommandSpec UNDO_CORRECTION = ALL.configure(
                    "logs.undo_correction", "Removes the correction of a pattern.")
            .takes(ID)
            .returns(ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/patterns/{id}/correction"));
    public static final CommandSpec LIST_CORRECTIONS = ALL.read(
                    "logs.list_corrections", "Lists the corrections of a project, the latest first.")
            .takes(filters(CLASS_CORRECTION_TYPE), ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(CLASS_CORRECTION_TYPE, "The corrections."))
            .route(CommandRoute.get(PROJECT_PATH + "/classes/corrections"));

    private ClassificationDescriptors() {}
}
