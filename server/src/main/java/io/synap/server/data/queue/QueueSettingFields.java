package io.synap.server.data.queue;

import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.DeliveryFields;

/** The fields of the settings of a queue. A message or a receive can override some of them. Immutable. */
final class QueueSettingFields {
    static final Field MAX_RETRIES =
            integer("max_retries", "One less than max_deliveries.").superseded();
    static final Field MAX_DELIVERIES = setting(
            QueueSetting.MAX_DELIVERIES,
            "max_deliveries",
            "The number of failed deliveries after which a message becomes a dead letter.");
    static final Field LEASE_MS = setting(
            QueueSetting.LEASE_MILLIS, "lease_ms", "How long the consumer has until the delivery counts as failed.");
    static final Field ACK_DEADLINE_SECS = integer("ack_deadline_secs", "The lease in seconds, instead of lease_ms.")
            .superseded();
    static final Field MAX_DEPTH =
            setting(QueueSetting.MAX_DEPTH, "max_depth", "The maximum number of messages; 0 for no limit.");
    static final Field MAX_BYTES =
            setting(QueueSetting.MAX_BYTES, "max_bytes", "The maximum number of bytes; 0 for no limit.");
    static final Field OVERFLOW = string(
                    "overflow", "Whether a full queue refuses new messages, or dead-letters the oldest.")
            .oneOf("reject", "drop_oldest");
    static final Field DEFAULT_PRIORITY =
            setting(QueueSetting.DEFAULT_PRIORITY, "default_priority", "The priority of a message that has none.");
    static final Field PREFETCH = setting(
            QueueSetting.PREFETCH,
            "prefetch",
            "The maximum number of unacknowledged messages of a consumer; 0 for no limit.");
    static final Field MESSAGE_TTL_MS =
            setting(QueueSetting.MESSAGE_TTL_MILLIS, "message_ttl_ms", "The TTL of messages; 0 for no limit.");
    static final Field DEDUP_WINDOW_MS =
            setting(QueueSetting.DEDUP_WINDOW_MILLIS, "dedup_window_ms", "The deduplication window of a dedup_id.");
    static final Field BACKOFF_MIN_MS =
            setting(QueueSetting.BACKOFF_MIN_MILLIS, "backoff_min_ms", "The first backoff; 0 for none.");
    static final Field BACKOFF_MAX_MS =
            setting(QueueSetting.BACKOFF_MAX_MILLIS, "backoff_max_ms", "The longest backoff.");
    static final Field FAIRNESS_EVERY = setting(
            QueueSetting.FAIRNESS_EVERY,
            "fairness_every",
            "Every Nth delivery takes a message of the lowest priority; 0 for never.");
    static final Field DEAD_LETTER_RETENTION_MS = setting(
            QueueSetting.DEAD_LETTER_RETENTION_MILLIS,
            "dead_letter_retention_ms",
            "How long a dead letter is kept; 0 for no limit.");
    static final Field IN_FLIGHT_MAX = setting(
            QueueSetting.IN_FLIGHT_MAX,
            "in_flight_max",
            "The maximum number of unacknowledged messages of all consumers together; 0 for no limit.");
    static final Field RATE_MAX = setting(
            QueueSetting.RATE_MAX,
            "rate_max",
            "The maximum number of deliveries to all consumers in any window of rate_period_ms; 0 for no limit.");
    static final Field RATE_PERIOD_MS =
            setting(QueueSetting.RATE_PERIOD_MILLIS, "rate_period_ms", "The period of rate_max; 1000 by default.");
    static final Field FAIRNESS_IN_FLIGHT_MAX = setting(
            QueueSetting.FAIRNESS_IN_FLIGHT_MAX,
            "fairness_in_flight_max",
            "The maximum number of unacknowledged messages with the same fairness_key; 0 for no limit.");
    /** The choices are in the order of the setting's values, which start at 1. */
    static final Field JOB_HANDLER = string("job_handler", "What runs the queue's jobs. Only the server changes it.")
            .oneOf("worker", "webhook", "builtin");

    static final Field OUTCOMES_MAX =
            integer("outcomes_max", "The number of ended jobs that the queue keeps. Only the server changes it.");
    static final Field OUTCOME_TTL_MS =
            integer("outcome_ttl_ms", "How long the queue keeps an ended job. Only the server changes it.");
    static final Field OUTCOME_BYTES_MAX =
            integer("outcome_bytes_max", "The maximum size of the ended jobs. Only the server changes it.");
    static final Field PAUSED = flag("paused", "Whether deliveries are paused.");
    static final Field DEFAULT_MAX_RETRIES = MAX_RETRIES.named("default_max_retries");
    static final Field PREFETCH_LIMIT = PREFETCH.named("prefetch_limit");

    static final FieldSchema QUEUE_SETTINGS = type(
            "QueueSettings",
            MAX_DEPTH,
            MAX_BYTES,
            OVERFLOW,
            LEASE_MS,
            MAX_DELIVERIES,
            DEFAULT_PRIORITY,
            PREFETCH,
            MESSAGE_TTL_MS,
            DEDUP_WINDOW_MS,
            BACKOFF_MIN_MS,
            BACKOFF_MAX_MS,
            FAIRNESS_EVERY,
            DeliveryFields.DEAD_LETTERS_MAX,
            DEAD_LETTER_RETENTION_MS,
            PAUSED,
            IN_FLIGHT_MAX,
            RATE_MAX,
            RATE_PERIOD_MS,
            FAIRNESS_IN_FLIGHT_MAX,
            optional(JOB_HANDLER, OUTCOMES_MAX, OUTCOME_TTL_MS, OUTCOME_BYTES_MAX));
    static final FieldSchema COMPATIBLE_SETTINGS = optional(ACK_DEADLINE_SECS, DEFAULT_MAX_RETRIES, PREFETCH_LIMIT);
    static final FieldSchema ALL_SETTINGS = optional(QUEUE_SETTINGS, COMPATIBLE_SETTINGS);
    static final Field CONFIG = field("config", ALL_SETTINGS, "The settings, in an object of their own.");
    static final Field SETTINGS = field("settings", QUEUE_SETTINGS, "The settings of the queue.");

    private QueueSettingFields() {}

    private static Field setting(QueueSetting setting, String name, String description) {
        return integer(name, description).range(setting.min(), setting.max());
    }
}
