package io.synap.cli.logs;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;
import java.util.List;

/** The CLI commands for a project's alert rules, notification channels and silences. Stateless. */
final class AlertCliCommands {
    private static final CliParameter<String> PROJECT = LogProjectCliCommands.PROJECT;
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliResultPrinter PRINT_OK = CliResultPrinter.done("OK");
    private static final CliResultPrinter PRINT_COUNT =
            CliResultPrinter.done(done -> Long.toString(done.get("count").integer()));

    private static final CliParameter<String> RULE_TYPE = CliParameter.choice(
            "--type TYPE",
            "type",
            "pattern, rate, absence, anomaly, query, requests or performance.",
            "pattern",
            "rate",
            "absence",
            "anomaly",
            "query",
            "requests",
            "performance");

    private static final List<CliParameter<?>> RULE_OPTIONS = List.of(
            CliParameter.text("--name TEXT", "name", "Display name."),
            CliParameter.text("--pattern ID", "pattern_id", "Only the records of this pattern."),
            CliParameter.text("--level LEVEL", "level", "Only records of at least this level."),
            CliParameter.pairs(
                    "--filter NAME=VALUE", "filters", "Filter on records, such as source=web; can be repeated."),
            CliParameter.texts(
                    "--group-by LABEL",
                    "group_by",
                    "Raise a separate alert for each value of this label; can be repeated."),
            CliParameter.time("--window TIME", "window_ms", "Evaluation window."),
            CliParameter.decimal("--threshold NUMBER", "threshold", "Threshold for the value."),
            AnomalyCliCommands.SENSITIVITY,
            CliParameter.text("--query LOGQL", "query", "Metric query."),
            CliParameter.choice(
                    "--operator WORD", "operator", "gt, gte, lt, lte, eq or ne.", "gt", "gte", "lt", "lte", "eq", "ne"),
            CliParameter.text(
                    "--metric WORD",
                    "metric",
                    "For --type requests: error_rate, p50, p95, p99 or count. For performance: all, cpu, event_loop,"
                            + " memory, data, disk, error_rate, regression or custom.NAME."),
            CliParameter.number("--min-count COUNT", "min_count", "Minimum number of requests in the window."),
            CliParameter.time("--delay TIME", "delay_ms", "How long a query waits for late lines."),
            CliParameter.time("--interval TIME", "interval_ms", "Evaluation interval."),
            CliParameter.time("--for TIME", "for_ms", "How long the condition must hold."),
            CliParameter.time("--cooldown TIME", "cooldown_ms", "Cooldown between notifications of a group."),
            CliParameter.choice(
                    "--severity WORD", "severity", "info, warning or critical.", "info", "warning", "critical"),
            CliParameter.pairs("--label NAME=VALUE", "labels", "Label for receivers and silences; can be repeated."),
            CliParameter.texts("--channel ID", "channels", "Channel to notify; can be repeated."),
            CliParameter.bool("--enabled BOOLEAN", "enabled", "Enable or disable the rule."));

    private static final List<CliParameter<?>> CHANNEL_OPTIONS = List.of(
            CliParameter.text("--room ROOM", "room", "Room to publish the notifications to."),
            CliParameter.text("--url URL", "url", "URL of the receiver."),
            CliParameter.pairs("--header NAME=VALUE", "headers", "Header of each request; can be repeated."),
            CliParameter.text("--routing-key KEY", "routing_key", "PagerDuty integration key."),
            CliParameter.text("--secret SECRET", "secret", "Webhook signing secret; default: a generated one."),
            CliParameter.texts("--to ADDRESS", "to", "Recipient of the e-mail; can be repeated."),
            CliParameter.number(
                    "--attempts COUNT", "attempts_max", "Maximum attempts before a notification is dead-lettered."),
            CliParameter.time("--backoff TIME", "backoff_ms", "Backoff after the first failed attempt."));

    private AlertCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup alerts = new CliCommandGroup(
                        "alerts", "Manage alerts on logs, requests and server performance.")
                .add(rules())
                .add(channels())
                .add(silences());
        alerts.command("list", "List the alerts that are pending or firing.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists(
                        "logs.list_alerts",
                        new TableColumns("rule", "status")
                                .instant("started", "started_ms")
                                .column("labels")
                                .column("summary"));
        alerts.command(
                        "history",
                        "List the history of fired and resolved alerts.",
                        PROJECT,
                        LogProjectCliCommands.SEARCH)
                .lists(
                        "logs.alert_history",
                        new TableColumns()
                                .instant("time", "time_ms")
                                .column("rule")
                                .column("status")
                                .column("suppressed")
                                .column("labels")
                                .column("summary"));
        return alerts;
    }

    private static CliCommandGroup rules() {
        CliCommandGroup rules = new CliCommandGroup("rules", "Manage alert rules.");
        rules.command("list", "List the rules of a project.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists("logs.list_alert_rules", new TableColumns("id", "type", "state", "firing", "last_error"));
        rules.command("create", "Create a rule.", PROJECT, ID, RULE_TYPE.required())
                .with(RULE_OPTIONS)
                .calls("logs.create_alert_rule", PRINT_OK);
        rules.command("show", "Show a rule with its state.", PROJECT, ID)
                .calls("logs.get_alert_rule", CliResultPrinter.result());
        rules.command("change", "Change, enable or disable a rule.", PROJECT, ID)
                .with(RULE_OPTIONS)
                .calls("logs.update_alert_rule", PRINT_OK);
        rules.command("delete", "Delete a rule, and resolve its alerts.", PROJECT, ID)
                .calls("logs.delete_alert_rule", PRINT_OK);
        rules.command("try", "Dry-run a rule: show its alerts without storing or sending anything.", PROJECT, RULE_TYPE)
                .with(CliParameter.text("--rule ID", "id", "Start from this stored rule."))
                .with(RULE_OPTIONS)
                .calls("logs.try_alert_rule", CliResultPrinter.result());
        return rules;
    }

    private static CliCommandGroup channels() {
        CliCommandGroup channels = new CliCommandGroup("channels", "Manage notification channels.");
        channels.command("list", "List the channels of a project.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists("logs.list_channels", new TableColumns("id", "type", "waiting", "dead_letters", "last_error"));
        channels.command("create", "Create a channel. The secret of a webhook is shown only here.", PROJECT, ID)
                .with(CliParameter.choice(
                                "--type TYPE",
                                "type",
                                "room, email, webhook, slack, discord, teams, pagerduty or alertmanager.",
                                "room",
                                "email",
                                "webhook",
                                "slack",
                                "discord",
                                "teams",
                                "pagerduty",
                                "alertmanager")
                        .required())
                .with(CHANNEL_OPTIONS)
                .calls(
                        "logs.create_channel",
                        CliResultPrinter.done(
                                created -> created.get("secret").textIfAny().orElse("OK")));
        channels.command("show", "Show a channel with the state of its queue.", PROJECT, ID)
                .calls("logs.get_channel", CliResultPrinter.result());
        channels.command("change", "Change a channel.", PROJECT, ID)
                .with(CHANNEL_OPTIONS)
                .calls("logs.update_channel", PRINT_OK);
        channels.command("delete", "Delete a channel with its queue.", PROJECT, ID)
                .calls("logs.delete_channel", PRINT_OK);
        channels.command("test", "Send a test notification to a channel. Exit code 1 if that fails.", PROJECT, ID)
                .calls(
                        "logs.test_channel",
                        CliResultPrinter.result()
                                .okIf(sent -> !sent.get("status").text().equals("failed")));
        channels.command("dead", "List the dead letters of a channel.", PROJECT, ID)
                .lists(
                        "logs.list_dead_notifications",
                        new TableColumns("message_id")
                                .instant("died", "died_ms")
                                .column("reason")
                                .column("error"));
        channels.command("redrive", "Redrive the dead letters of a channel.", PROJECT, ID)
                .with(CliParameter.texts("--message ID", "message_ids", "Redrive only this message; can be repeated."))
                .calls("logs.redrive_notifications", PRINT_COUNT);
        channels.command("purge", "Delete the dead letters of a channel.", PROJECT, ID)
                .calls("logs.purge_dead_notifications", PRINT_COUNT);
        return channels;
    }

    private static CliCommandGroup silences() {
        CliCommandGroup silences = new CliCommandGroup("silences", "Manage silences, which suppress notifications.");
        silences.command("list", "List the silences of a project.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists(
                        "logs.list_silences",
                        new TableColumns("id", "state")
                                .instant("ends", "ends_ms")
                                .column("matchers")
                                .column("comment"));
        silences.command("create", "Create a silence, and print its id.", PROJECT)
                .with(
                        CliParameter.pairs(
                                "--match LABEL=VALUE", "matchers", "Only alerts with this label, such as rule=errors."),
                        CliParameter.time("--for TIME", "duration_ms", "Duration of the silence.")
                                .required(),
                        CliParameter.instant("--from TIME", "starts_ms", "Start time of the silence."),
                        CliParameter.text("--comment TEXT", "comment", "Reason for the silence."))
                .calls(
                        "logs.create_silence",
                        CliResultPrinter.done(created -> created.get("id").text()));
        silences.command("delete", "Delete a silence.", PROJECT, ID).calls("logs.delete_silence", PRINT_OK);
        return silences;
    }
}
