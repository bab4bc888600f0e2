package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Map;

/** The CLI commands for the classification of log patterns. Stateless. */
final class LogClassificationCliCommands {
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> CATEGORY = CliParameter.choice(
            "--category NAME",
            "category",
            "code, infrastructure, configuration, external or none.",
            "code",
            "infrastructure",
            "configuration",
            "external",
            "none");
    static final List<String> SEVERITIES = List.of("low", "medium", "high", "critical");

    /** The table of the rule matches that support a classification. */
    static final Map.Entry<String, TableColumns> EVIDENCE =
            Map.entry("evidence", new TableColumns("rule", "category", "severity", "weight", "matched"));

    private LogClassificationCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup classes = new CliCommandGroup("classes", "Show and correct error categories.");
        classes.command("list", "List error patterns with their classes.", PROJECT, LogProjectCliCommands.SEARCH)
                .with(
                        CliParameter.choice(
                                "--category NAME",
                                "category",
                                "code, infrastructure, configuration or external.",
                                "code",
                                "infrastructure",
                                "configuration",
                                "external"),
                        severity("class_severity__gte", "Minimum severity: low, medium, high or critical.")
                                .withDefault("low"))
                .lists(
                        "logs.list_patterns",
                        new TableColumns("id", "count", "category")
                                .column("severity", "class_severity")
                                .column("confidence")
                                .column("template"));
        classes.command("test", "Classify a message without storing it.", PROJECT)
                .with(
                        CliParameter.content("MESSAGE", "message", "The log entry; @FILE, or - for standard input."),
                        CliParameter.text("--level LEVEL", "level", "Log level; default: parsed from the message."),
                        CliParameter.content(
                                "--rules RULES", "text", "Rules to use instead of the project's rules, as @FILE."))
                .calls("logs.classify", LogClassificationCliCommands::print);
        classes.command(
                        "rules",
                        "Print the rules of a project.",
                        PROJECT,
                        CliParameter.flag("--built-in", "built_in", "Print the built-in rules."))
                .calls(
                        "logs.get_rules",
                        CliResultPrinter.done(rules -> rules.get("text").text().stripTrailing()));
        classes.command(
                        "set-rules",
                        "Replace the rules of a project.",
                        PROJECT,
                        CliParameter.content("RULES", "text", "YAML or JSON; @FILE, or - for standard input."))
                .calls("logs.set_rules", CliResultPrinter.done("OK"));
        addCorrections(classes);
        return classes;
    }

    private static void addCorrections(CliCommandGroup classes) {
        classes.command("correct", "Set the category or the severity of a pattern.", PROJECT, ID)
                .with(CATEGORY, severity("severity", "low, medium, high or critical."))
                .calls("logs.correct_pattern", LogClassificationCliCommands::print);
        classes.command("undo", "Remove the correction of a pattern.", PROJECT, ID)
                .calls(
                        "logs.undo_correction",
                        CliResultPrinter.done(
                                result -> result.get("deleted").flag() ? "OK" : "the pattern has no correction"));
        classes.command("corrections", "List the corrections, the latest first.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists(
                        "logs.list_corrections",
                        new TableColumns()
                                .column("pattern", "pattern_id")
                                .column("category")
                                .column("severity")
                                .instant("corrected", "corrected_ms")
                                .column("template"));
    }

    private static CliParameter<String> severity(String field, String description) {
        return CliParameter.choice("--severity NAME", field, description, SEVERITIES.toArray(String[]::new));
    }

    private static int print(CliInvocation run, Value classification) {
        return LogProjectCliCommands.print(run, classification, List.of(EVIDENCE));
    }
}
