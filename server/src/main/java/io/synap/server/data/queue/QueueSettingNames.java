package io.synap.server.data.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.DeliveryFields;
import java.util.Map;

/** The JSON names of queue settings and of their values. Stateless. */
public final class QueueSettingNames {
    /** The values of {@link QueueSetting#OVERFLOW}. */
    private static final String REJECT = "reject";

    private static final String DROP_OLDEST = "drop_oldest";
    private static final String DROP_OLDEST_DASHED = "drop-oldest";

    private QueueSettingNames() {}

    public static String of(QueueSetting setting) {
        return switch (setting) {
            case MAX_DEPTH -> QueueSettingFields.MAX_DEPTH.name();
            case MAX_BYTES -> QueueSettingFields.MAX_BYTES.name();
            case OVERFLOW -> QueueSettingFields.OVERFLOW.name();
            case LEASE_MILLIS -> QueueSettingFields.LEASE_MS.name();
            case MAX_DELIVERIES -> QueueSettingFields.MAX_DELIVERIES.name();
            case DEFAULT_PRIORITY -> QueueSettingFields.DEFAULT_PRIORITY.name();
            case PREFETCH -> QueueSettingFields.PREFETCH.name();
            case MESSAGE_TTL_MILLIS -> QueueSettingFields.MESSAGE_TTL_MS.name();
            case DEDUP_WINDOW_MILLIS -> QueueSettingFields.DEDUP_WINDOW_MS.name();
            case BACKOFF_MIN_MILLIS -> QueueSettingFields.BACKOFF_MIN_MS.name();
            case BACKOFF_MAX_MILLIS -> QueueSettingFields.BACKOFF_MAX_MS.name();
            case FAIRNESS_EVERY -> QueueSettingFields.FAIRNESS_EVERY.name();
            case DEAD_LETTERS_MAX -> DeliveryFields.DEAD_LETTERS_MAX.name();
            case DEAD_LETTER_RETENTION_MILLIS -> QueueSettingFields.DEAD_LETTER_RETENTION_MS.name();
            case PAUSED -> QueueSettingFields.PAUSED.name();
            case IN_FLIGHT_MAX -> QueueSettingFields.IN_FLIGHT_MAX.name();
            case RATE_MAX -> QueueSettingFields.RATE_MAX.name();
            case RATE_PERIOD_MILLIS -> QueueSettingFields.RATE_PERIOD_MS.name();
            case FAIRNESS_IN_FLIGHT_MAX -> QueueSettingFields.FAIRNESS_IN_FLIGHT_MAX.name();
            case JOB_HANDLER -> QueueSettingFields.JOB_HANDLER.name();
            case OUTCOMES_MAX -> QueueSettingFields.OUTCOMES_MAX.name();
            case OUTCOME_TTL_MILLIS -> QueueSettingFields.OUTCOME_TTL_MS.name();
            case OUTCOME_BYTES_MAX -> QueueSettingFields.OUTCOME_BYTES_MAX.name();
        };
    }

    /**
     * Adds a change of a setting.
     *
     * @param name the setting's name in the client's syntax
     * @throws SynapException INVALID_ARGUMENT if the value is out of range or the setting was already added
     */
    public static void put(Map<QueueSetting, Long> changes, QueueSetting setting, String name, long value) {
        if (!setting.allows(value)) {
            throw invalid("'" + name + "' must be from " + setting.min() + " to " + setting.max());
        }
        if (changes.put(setting, value) != null) {
            throw invalid("'" + name + "' sets " + of(setting) + " a second time");
        }
    }

    /** Parses {@code reject}, {@code drop_oldest} or {@code drop-oldest}. */
    public static long overflow(String text) {
        return switch (text) {
            case REJECT -> 0;
            case DROP_OLDEST, DROP_OLDEST_DASHED -> 1;
            default -> throw invalid("'overflow' must be " + REJECT + " or " + DROP_OLDEST);
        };
    }

    /** The name of a value of {@link QueueSetting#OVERFLOW}. */
    public static String overflow(long value) {
        return value == 0 ? REJECT : DROP_OLDEST;
    }

    /** Parses a value of {@link QueueSetting#JOB_HANDLER}. */
    static long jobHandler(String text) {
        int index = QueueSettingFields.JOB_HANDLER.choices().indexOf(text);
        if (index < 0) {
            throw invalid("'job_handler' must be worker, webhook or builtin");
        }
        return index + 1L;
    }

    /** The name of a value of {@link QueueSetting#JOB_HANDLER} other than 0. */
    static String jobHandler(long value) {
        return QueueSettingFields.JOB_HANDLER.choices().get((int) value - 1);
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
