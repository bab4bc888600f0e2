package io.synap.alerting.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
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
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.logs.descriptor.LogCommandFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Spelling.Format;
import java.time.Duration;

/** The commands and fields of alert rules. Immutable. */
public final class AlertRuleDescriptors {
    public static final Field TYPE = string(
            "type", "The kind of the condition: pattern, rate, absence, anomaly, query, requests or performance.");
    public static final Field PATTERN_ID = string(
            "pattern_id",
            "Restricts the rule to one log pattern. Without it, a pattern rule fires for previously unseen patterns.");
    public static final Field LEVEL = string("level", "Only records of at least this level.");
    public static final Field FILTERS = map(
            "filters",
            STRING,
            "Filters on records, as for listing records. For requests: filters on service, method and endpoint.");
    public static final Field GROUP_BY =
            array("group_by", STRING, "One alert for each combination of these fields, attributes or stream labels.");
    public static final Field WINDOW_MS = integer("window_ms", "How far the condition looks back.");
    public static final Field THRESHOLD = number(
            "threshold",
            "The value to compare each group with; a rate rule fires above it. For built-in server metrics, 0"
                    + " selects the threshold from the server configuration.");
    public static final Field SENSITIVITY =
            string("sensitivity", "The sensitivity of an anomaly rule: low, medium or high.");
    public static final Field QUERY = string("query", "The LogQL metric query of a query rule.");
    public static final Field OPERATOR =
            string("operator", "The comparison operator of a query or requests rule: gt, gte, lt, lte, eq or ne.");
    public static final Field METRIC = string(
            "metric",
            "For requests: error_rate, p50, p95, p99 or count. For performance: all, cpu, event_loop, memory, data,"
                    + " disk, error_rate, regression or custom.NAME.");
    public static final Field MIN_COUNT =
            integer("min_count", "For requests: a group with fewer requests in the window does not fire.");
    public static final Field DELAY_MS =
            integer("delay_ms", "For query: how long the evaluation waits for late lines.");
    public static final Field INTERVAL_MS =
            integer("interval_ms", "The time between two evaluations.").range(1000, 3_600_000);
    public static final Field FOR_MS = integer("for_ms", "How long the condition must hold before its alert fires.")
            .range(0, Duration.ofDays(1));
    public static final Field COOLDOWN_MS = integer(
                    "cooldown_ms", "The minimum time between two firing notifications for a group.")
            .range(0, Duration.ofDays(7));
    public static final Field SEVERITY = string(
            "severity", "The severity, which is sent to receivers and matched by silences: info, warning or critical.");
    public static final Field LABELS =
            map("labels", STRING, "Additional labels, which are sent to receivers and matched by silences.");
    public static final Field CHANNELS = array("channels", STRING, "The ids of the channels that are notified.");
    public static final Field ENABLED = flag("enabled", "Whether the rule is evaluated.");
    private static final Field STATE = string("state", "One of ok, pending, firing, failing and disabled.");
    private static final Field FIRING = integer("firing", "The number of alerts that fire.");
    private static final Field GROUPS_OMITTED =
            integer("groups_omitted", "The number of matching series or anomalies beyond the group limit of the rule.");
    private static final Field LAST_ERROR = string("last_error", "Why the last evaluation has failed.");
    static final Field RULE = string("rule", "The id of the rule.");
    static final Field ALERT_SEVERITY = string("severity", "The severity of the rule.");
    static final Field STATUS = string("status", "One of pending, firing and resolved.");
    static final Field SUMMARY = string("summary", "Why the condition holds.");
    static final Field EXAMPLE =
            string("example", "A truncated example log line or pattern template; empty if there is none.");
    private static final Field STARTED_MS = integer("started_ms", "When the condition started to hold.");
    static final Field SUPPRESSED = string("suppressed", "Why the notification was suppressed: silence or cooldown.")
            .orNull();

    private static final FieldSchema RULE_SETTINGS = optional(
            NAME,
            PATTERN_ID,
            LEVEL,
            FILTERS,
            GROUP_BY,
            WINDOW_MS,
            THRESHOLD,
            SENSITIVITY,
            QUERY,
            OPERATOR,
            METRIC,
            MIN_COUNT,
            DELAY_MS,
            INTERVAL_MS,
            FOR_MS,
            COOLDOWN_MS,
            SEVERITY,
            LABELS,
            CHANNELS,
            ENABLED);
    private static final FieldSchema ALERT_RULE_TYPE = type(
            "AlertRule",
            PROJECT,
            ID,
            TYPE,
            RULE_SETTINGS,
            LogCommandFields.CREATED_MS,
            LogCommandFields.UPDATED_MS,
            STATE,
            FIRING,
            integer("pending", "The number of alerts that wait for the end of for_ms."),
            integer("groups_max", "The maximum number of groups that the rule tracks."),
            GROUPS_OMITTED,
            optional(
                    integer("last_evaluation_ms", "The time of its last evaluation."),
                    integer("evaluated_until_ms", "All lines that were received before this time are evaluated."),
                    LAST_ERROR));
    private static final FieldSchema COUNTED_RECORDS_TYPE = type(
            "CountedRecords",
            integer("from_ms", "The earliest receipt time."),
            integer("to_ms", "The exclusive end of the receipt times."),
            array("stream_labels", STRING, "The labels of the alert that are stream labels instead of attributes."));
    static final FieldSchema ALERT_CHANGE_TYPE = type(
            "AlertChange",
            STATUS,
            map("labels", STRING, "The labels that identify the alert's group."),
            number("value", "The measured value that the condition was evaluated on."),
            SUMMARY,
            EXAMPLE,
            STARTED_MS,
            SUPPRESSED,
            optional(field("counted", COUNTED_RECORDS_TYPE, "The records that a rate or pattern rule has counted.")));
    private static final FieldSchema ACTIVE_ALERT_TYPE = type(
            "ActiveAlert",
            RULE,
            ALERT_SEVERITY,
            ALERT_CHANGE_TYPE,
            array("silenced_by", STRING, "The ids of the active silences that match the alert."));
    private static final Field ALERTS =
            array("alerts", ALERT_CHANGE_TYPE, "The alerts that have changed, or that would fire.");
    private static final FieldSchema NOTIFICATION_DATA_TYPE = type(
            "NotificationData",
            PROJECT,
            RULE,
            NAME,
            SEVERITY,
            LABELS,
            FIRING,
            integer("resolved", "The number of alerts that are resolved."),
            ALERTS,
            integer("alerts_omitted", "How many further alerts have changed; the history has them."),
            GROUPS_OMITTED);
    static final FieldSchema NOTIFICATION_TYPE = type(
            "Notification",
            string("id", "The id of the notification, which is the same for all channels and attempts."),
            string("type", "One of alert.firing, alert.resolved and alert.test."),
            string("timestamp", "The time of the evaluation, in ISO 8601.")
                    .withCanonicalName("time_ms", Format.ISO_8601, "The time of the evaluation."),
            field("data", NOTIFICATION_DATA_TYPE, "The rule and its alerts."));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec CREATE_ALERT_RULE = ALL.configure(
                    "logs.create_alert_rule", "Creates an alert rule.")
            .takes(ID, TYPE, RULE_SETTINGS)
            .returns(ALERT_RULE_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/rules").withStatus(201));
    public static final CommandSpec LIST_ALERT_RULES = ALL.read(
                    "logs.list_alert_rules", "Lists the alert rules of a project.")
            .takes(
                    filters(ID, NAME, TYPE, SEVERITY, STATE, LAST_ERROR, LogCommandFields.CREATED_MS),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(ALERT_RULE_TYPE, "The rules."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/rules"));
    public static final CommandSpec GET_ALERT_RULE = ALL.read(
                    "logs.get_alert_rule", "Shows an alert rule with its state.")
            .takes(ID)
            .returns(ALERT_RULE_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/rules/{id}"));
    public static final CommandSpec UPDATE_ALERT_RULE = ALL.configure(
                    "logs.update_alert_rule", "Updates the given settings of an alert rule.")
            .takes(ID, optional(TYPE), RULE_SETTINGS)
            .returns(ALERT_RULE_TYPE)
            .route(CommandRoute.put(PROJECT_PATH + "/alerts/rules/{id}"));
    public static final CommandSpec DELETE_ALERT_RULE = ALL.configure(
                    "logs.delete_alert_rule", "Deletes an alert rule, and resolves its alerts.")
            .takes(ID)
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/alerts/rules/{id}"))
            .auditedAsDestructive("id");
    public static final CommandSpec TRY_ALERT_RULE = ALL.read(
                    "logs.try_alert_rule", "Shows what an alert rule would send, and stores nothing.")
            .takes(optional(ID, TYPE), RULE_SETTINGS)
            .returns(
                    ALERTS,
                    GROUPS_OMITTED,
                    field(
                            "notification",
                            anyOf(NOTIFICATION_TYPE, NULL),
                            "The notification that the channels would receive."),
                    CHANNELS,
                    flag(
                            "partial",
                            "Whether records were omitted, because the time was up or they are not processed yet."))
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/dry-run"));
    public static final CommandSpec LIST_ALERTS = ALL.read(
                    "logs.list_alerts", "Lists the alerts that are pending or firing.")
            .takes(
                    filters(ID, RULE, ALERT_SEVERITY, STATUS, SUMMARY, SUPPRESSED, STARTED_MS),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(ACTIVE_ALERT_TYPE, "The alerts."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts"));

    private AlertRuleDescriptors() {}
}
