package io.synap.server.data.queue;

import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the options of QCREATE. Confined to one event loop. */
final class RespQueueSettingsParser {
    private static final Map<String, QueueSetting> NUMERIC_OPTIONS = Map.ofEntries(
            Map.entry("MAXLEN", QueueSetting.MAX_DEPTH),
            Map.entry("MAXBYTES", QueueSetting.MAX_BYTES),
            Map.entry("LEASE", QueueSetting.LEASE_MILLIS),
            Map.entry("MAXDELIVERIES", QueueSetting.MAX_DELIVERIES),
            Map.entry("PRIORITY", QueueSetting.DEFAULT_PRIORITY),
            Map.entry("PREFETCH", QueueSetting.PREFETCH),
            Map.entry("INFLIGHTMAX", QueueSetting.IN_FLIGHT_MAX),
            Map.entry("RATEMAX", QueueSetting.RATE_MAX),
            Map.entry("RATEPERIOD", QueueSetting.RATE_PERIOD_MILLIS),
            Map.entry("TTL", QueueSetting.MESSAGE_TTL_MILLIS),
            Map.entry("DEDUPWINDOW", QueueSetting.DEDUP_WINDOW_MILLIS),
            Map.entry("FAIRNESS", QueueSetting.FAIRNESS_EVERY),
            Map.entry("FAIRNESSINFLIGHTMAX", QueueSetting.FAIRNESS_IN_FLIGHT_MAX),
            Map.entry("DEADMAX", QueueSetting.DEAD_LETTERS_MAX),
            Map.entry("DEADRETENTION", QueueSetting.DEAD_LETTER_RETENTION_MILLIS));
    private static final int NAME_CHARS_MAX = 24;

    private final Map<QueueSetting, Long> changes = new EnumMap<>(QueueSetting.class);
    private boolean onlyNew;

    /** Reads the arguments from an index to the end. */
    void parse(RespCommandContext call, int from) {
        changes.clear();
        onlyNew = false;
        if (call.count() == from + 2 && call.beginsWithDigit(from)) {
            parseCompat(call, from);
            return;
        }
        for (int i = from; i < call.count(); i++) {
            int valueCount = parseOption(call, i);
            if (valueCount < 0) {
                throw RespCommandContext.syntaxError();
            }
            i += valueCount;
        }
    }

    /** QCREATE name depth seconds, as in the hivellm/synap-compatible API; 0 stands for the default. */
    private void parseCompat(RespCommandContext call, int from) {
        long depth = call.integer(from);
        long leaseSeconds = call.integer(from + 1);
        if (depth != 0) {
            put(QueueSetting.MAX_DEPTH, "depth", depth);
        }
        if (leaseSeconds != 0) {
            // The clamp prevents overflow, and leaves an invalid value out of range.
            put(
                    QueueSetting.LEASE_MILLIS,
                    "seconds",
                    Math.multiplyExact(Math.clamp(leaseSeconds, -1, 1L << 40), 1000L));
        }
    }

    Map<QueueSetting, Long> changes() {
        return changes;
    }

    /** Whether NX was given: the queue must not exist. */
    boolean onlyNew() {
        return onlyNew;
    }

    /** Reads an option and returns the number of its values; -1 if there is no such option. */
    private int parseOption(RespCommandContext call, int index) {
        int valueCount = call.count() - index - 1;
        if (call.length(index) > NAME_CHARS_MAX) {
            return -1;
        }
        String name = call.text(index).toUpperCase(Locale.ROOT);
        if (name.equals("NX")) {
            onlyNew = true;
            return 0;
        }
        if (name.equals("OVERFLOW") && valueCount >= 1) {
            put(
                    QueueSetting.OVERFLOW,
                    name,
                    QueueSettingNames.overflow(call.text(index + 1).toLowerCase(Locale.ROOT)));
            return 1;
        }
        if (name.equals("BACKOFF") && valueCount >= 2) {
            put(QueueSetting.BACKOFF_MIN_MILLIS, name, call.integer(index + 1));
            put(QueueSetting.BACKOFF_MAX_MILLIS, name, call.integer(index + 2));
            return 2;
        }
        @Nullable QueueSetting setting = NUMERIC_OPTIONS.get(name);
        if (setting == null || valueCount < 1) {
            return -1;
        }
        put(setting, name, call.integer(index + 1));
        return 1;
    }

    private void put(QueueSetting setting, String name, long value) {
        QueueSettingNames.put(changes, setting, name, value);
    }
}
