package io.synap.server.data.queue;

import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.value.JsonObjectReader;
import java.util.EnumMap;
import java.util.Map;

/** Reads the settings of a queue from JSON fields. Stateless. */
final class QueueSettingsJsonParser {
    private static final long MILLIS_PER_SECOND = 1000;

    private QueueSettingsJsonParser() {}

    /** The settings that the fields change. */
    static Map<QueueSetting, Long> read(JsonObjectReader fields) {
        Map<QueueSetting, Long> changes = new EnumMap<>(QueueSetting.class);
        for (QueueSetting setting : QueueSetting.values()) {
            String name = QueueSettingNames.of(setting);
            if (fields.has(name)) {
                QueueSettingNames.put(changes, setting, name, value(fields, setting, name));
            }
        }
        readCompat(fields, changes);
        return changes;
    }

    private static long value(JsonObjectReader fields, QueueSetting setting, String name) {
        return switch (setting) {
            case OVERFLOW -> QueueSettingNames.overflow(fields.text(name));
            case JOB_HANDLER -> QueueSettingNames.jobHandler(fields.text(name));
            case PAUSED -> fields.flag(name) ? 1 : 0;
            default -> fields.integer(name);
        };
    }

    /**
     * Reads the settings of the hivellm/synap-compatible API, which gives leases in seconds (0 for the default) and
     * counts retries instead of deliveries.
     */
    private static void readCompat(JsonObjectReader fields, Map<QueueSetting, Long> changes) {
        long leaseSeconds = fields.integer(QueueSettingFields.ACK_DEADLINE_SECS, 0);
        if (leaseSeconds != 0) {
            QueueSettingNames.put(
                    changes, QueueSetting.LEASE_MILLIS, "ack_deadline_secs", secondsToMillis(leaseSeconds));
        }
        if (fields.has(QueueSettingFields.DEFAULT_MAX_RETRIES)) {
            QueueSettingNames.put(
                    changes,
                    QueueSetting.MAX_DELIVERIES,
                    "default_max_retries",
                    retriesToDeliveries(fields.integer(QueueSettingFields.DEFAULT_MAX_RETRIES)));
        }
        if (fields.has(QueueSettingFields.PREFETCH_LIMIT)) {
            QueueSettingNames.put(
                    changes,
                    QueueSetting.PREFETCH,
                    "prefetch_limit",
                    fields.integer(QueueSettingFields.PREFETCH_LIMIT));
        }
    }

    /** Converts seconds to milliseconds; -1, which every setting refuses, if the result would overflow. */
    static long secondsToMillis(long seconds) {
        return seconds < 0 || seconds > Long.MAX_VALUE / MILLIS_PER_SECOND ? -1 : seconds * MILLIS_PER_SECOND;
    }

    /** Converts retries to deliveries; -1, which every setting refuses, if there is no such number. */
    static long retriesToDeliveries(long retries) {
        return retries < 0 || retries == Long.MAX_VALUE ? -1 : retries + 1;
    }
}
