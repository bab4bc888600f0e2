package io.synap.alerting.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.LIST_OPTIONS;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.logs.descriptor.LogCommandFields;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import java.net.URL;
import java.time.Duration;

/** The commands and fields of notification channels, silences and the alert history. Immutable. */
public final class NotificationDescriptors {
    public static final Field TYPE = string(
            "type", "The kind of the channel: room, email, webhook, slack, discord, teams, pagerduty or alertmanager.");
    public static final Field ROOM =
            string("room", "The stream that a room channel publishes to. The caller must be allowed to write to it.");
    public static final Field URL =
            string("url", "The receiver's address, except for room and email. Responses hide the path and the query.");
    public static final Field HEADERS =
            map("headers", STRING, "Additional request headers for an HTTP channel. Responses hide the values.");
    public static final Field ROUTING_KEY =
            string("routing_key", "The integration key of a PagerDuty channel. It is never returned.");
    public static final Field TO = array("to", STRING, "For email: the recipients.");
    public static final Field ATTEMPTS_MAX = integer(
                    "attempts_max", "The number of failed attempts after which a notification is dead-lettered.")
            .range(1, 100);
    public static final Field BACKOFF_MS = integer(
                    "backoff_ms", "The backoff after the first failed attempt. It doubles up to 10 minutes.")
            .range(100, 600_000);
    public static final Field MATCHERS = map(
            "matchers",
            STRING,
            "An alert must have all these labels. The labels rule and severity are those of its rule.");
    public static final Field STARTS_MS = integer("starts_ms", "The start time of the silence. The default is now.");
    public static final Field ENDS_MS = integer("ends_ms", "The end time of the silence.");
    public static final Field COMMENT = string("comment", "The reason for the silence.");
    private static final Field STATE = string("state", "One of pending, active and ended.");
    private static final Field TIME_MS = integer("time_ms", "The time of the change.");
    private static final Field NOTIFICATION = string(
                    "notification", "The id of the notification that reported this state change.")
            .orNull();
    private static final Field MESSAGE_ID =
            string("message_id", "The notification's message id in the channel's queue.");
    private static final Field REASON = string(
            "reason",
            "One of max_deliveries, rejected (by the settings or the receiver) and max_length (the queue was full).");
    private static final Field DEAD_LETTERED_MS = integer("died_ms", "When the notification was dead-lettered.");
    public static final Field SECRET = string(
            "secret",
            "The webhook signing secret: whsec_ followed by a Base64 key. A secret that the server generates is shown"
                    + " only once.");
    private static final Field NOTIFICATION_ID =
            string("id", "In the path the id of the channel; in the response that of the notification.");
    public static final Field MESSAGE_IDS =
            array("message_ids", STRING, "The message ids of the dead letters to redrive; all by default.");
    public static final Field DURATION_MS = integer(
                    "duration_ms", "The duration of the silence, as an alternative to ends_ms.")
            .range(1, Duration.ofDays(366));

    private static final FieldSchema ALERT_CHANNEL_TYPE = type(
            "AlertChannel",
            PROJECT,
            ID,
            TYPE,
            optional(ROOM, URL, TO, HEADERS),
            ATTEMPTS_MAX,
            BACKOFF_MS,
            LogCommandFields.CREATED_MS,
            integer("waiting", "The number of notifications in the channel's queue."),
            integer("dead_letters", "The number of dead-lettered notifications."),
            integer("dead_letters_dropped", "The dead letters that were removed because there were too many."),
            optional(
                    integer("last_attempt_ms", "When the last attempt of this server has ended."),
                    string("last_error", "Why that attempt has failed.")));
    private static final FieldSchema ALERT_SILENCE_TYPE =
            type("AlertSilence", PROJECT, ID, MATCHERS, STARTS_MS, ENDS_MS, COMMENT, STATE);
    private static final FieldSchema ALERT_EVENT_TYPE = type(
            "AlertEvent",
            ID,
            TIME_MS,
            AlertRuleDescriptors.RULE,
            AlertRuleDescriptors.ALERT_SEVERITY,
            AlertRuleDescriptors.ALERT_CHANGE_TYPE,
            NOTIFICATION);
    private static final FieldSchema DEAD_NOTIFICATION_TYPE = type(
            "DeadNotification",
            MESSAGE_ID,
            REASON,
            string("error", "Why its last attempt has failed."),
            integer("attempts", "The number of attempts."),
            DEAD_LETTERED_MS,
            optional(field("notification", AlertRuleDescriptors.NOTIFICATION_TYPE, "The undelivered notification.")));
    private static final FieldSchema CHANNEL_SETTINGS =
            optional(ROOM, URL, SECRET, TO, ATTEMPTS_MAX, BACKOFF_MS, HEADERS, ROUTING_KEY);

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec CREATE_CHANNEL = ALL.configure(
                    "logs.create_channel", "Creates a channel for the notifications of alerts.")
            .takes(ID, TYPE, CHANNEL_SETTINGS)
            .returns(ALERT_CHANNEL_TYPE, optional(SECRET))
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/channels").withStatus(201));
    public static final CommandSpec LIST_CHANNELS = ALL.read("logs.list_channels", "Lists the channels of a project.")
            .takes(filters(ID, TYPE, LogCommandFields.CREATED_MS), LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(ALERT_CHANNEL_TYPE, "The channels."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/channels"));
    public static final CommandSpec GET_CHANNEL = ALL.read(
                    "logs.get_channel", "Shows a channel with the state of its queue.")
            .takes(ID)
            .returns(ALERT_CHANNEL_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/channels/{id}"));
    public static final CommandSpec UPDATE_CHANNEL = ALL.configure(
                    "logs.update_channel", "Updates the given settings of a channel.")
            .takes(ID, CHANNEL_SETTINGS)
            .returns(ALERT_CHANNEL_TYPE)
            .route(CommandRoute.put(PROJECT_PATH + "/alerts/channels/{id}"));
    public static final CommandSpec DELETE_CHANNEL = ALL.configure(
                    "logs.delete_channel", "Deletes a channel that no rule uses, with its queue.")
            .takes(ID)
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/alerts/channels/{id}"))
            .auditedAsDestructive("id");
    public static final CommandSpec TEST_CHANNEL = ALL.configure(
                    "logs.test_channel", "Sends a notification to a channel, with one attempt.")
            .takes(NOTIFICATION_ID)
            .returns(
                    NOTIFICATION_ID,
                    string("status", "The delivery status after waiting up to 2 seconds.")
                            .oneOf("delivered", "failed", "waiting"),
                    optional(string("error", "Why the delivery failed or was postponed.")))
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/channels/{id}/test"));
    public static final CommandSpec LIST_DEAD_NOTIFICATIONS = ALL.read(
                    "logs.list_dead_notifications", "Lists the dead letters of a channel.")
            .takes(ID, filters(MESSAGE_ID, REASON, LogCommandFields.ERROR_TEXT, DEAD_LETTERED_MS), LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(DEAD_NOTIFICATION_TYPE, "The dead letters."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/channels/{id}/dead-letters"));
    public static final CommandSpec REDRIVE_NOTIFICATIONS = ALL.configure(
                    "logs.redrive_notifications", "Redrives the dead letters of a channel.")
            .takes(ID, optional(MESSAGE_IDS))
            .returns(LogCommandFields.ENTRY_COUNT)
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/channels/{id}/dead-letters/redrive"));
    public static final CommandSpec PURGE_DEAD_NOTIFICATIONS = ALL.configure(
                    "logs.purge_dead_notifications", "Deletes the dead letters of a channel.")
            .takes(ID)
            .returns(LogCommandFields.ENTRY_COUNT)
            .route(CommandRoute.delete(PROJECT_PATH + "/alerts/channels/{id}/dead-letters"))
            .auditedAsDestructive("id");
    public static final CommandSpec CREATE_SILENCE = ALL.configure(
                    "logs.create_silence", "Mutes the notifications of matching alerts for a time.")
            .takes(optional(ID, MATCHERS, STARTS_MS, ENDS_MS, DURATION_MS, COMMENT))
            .returns(ALERT_SILENCE_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/alerts/silences").withStatus(201))
            .auditedAsAdministrative();
    public static final CommandSpec LIST_SILENCES = ALL.read("logs.list_silences", "Lists the silences of a project.")
            .takes(filters(ID, STATE, COMMENT, STARTS_MS, ENDS_MS), LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(ALERT_SILENCE_TYPE, "The silences."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/silences"));
    public static final CommandSpec DELETE_SILENCE = ALL.configure("logs.delete_silence", "Deletes a silence.")
            .takes(ID)
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/alerts/silences/{id}"))
            .auditedAsAdministrative("id");
    public static final CommandSpec ALERT_HISTORY = ALL.read(
                    "logs.alert_history", "Lists when alerts have fired and were resolved.")
            .takes(
                    filters(
                            ID,
                            TIME_MS,
                            AlertRuleDescriptors.RULE,
                            AlertRuleDescriptors.ALERT_SEVERITY,
                            AlertRuleDescriptors.STATUS,
                            AlertRuleDescriptors.SUMMARY,
                            AlertRuleDescriptors.EXAMPLE,
                            AlertRuleDescriptors.SUPPRESSED,
                            NOTIFICATION),
                    LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(ALERT_EVENT_TYPE, "The changes, the latest first."))
            .route(CommandRoute.get(PROJECT_PATH + "/alerts/history"));

    private NotificationDescriptors() {}
}
