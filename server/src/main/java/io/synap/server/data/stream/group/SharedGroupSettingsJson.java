package io.synap.server.data.stream.group;

import io.synap.protocol.command.Field;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.SharedGroupDescriptors;

/**
 * A shared group's settings as JSON: {@code {lease_ms, max_deliveries, backoff_min_ms, backoff_max_ms,
 * protects_events, dead_letters_max, pending_max}}. Missing settings do not change. Stateless.
 */
final class SharedGroupSettingsJson {
    private static final int LEASE_MILLIS_DEFAULT = 30_000;
    private static final int DELIVERIES_MAX_DEFAULT = 4;
    private static final int BACKOFF_MIN_MILLIS_DEFAULT = 1_000;
    private static final int BACKOFF_MAX_MILLIS_DEFAULT = 60_000;

    private SharedGroupSettingsJson() {}

    /** The settings of a new group: leases, three retries, dead letters. */
    static Config defaults(int pendingMax) {
        return new Config(
                LEASE_MILLIS_DEFAULT,
                DELIVERIES_MAX_DEFAULT,
                BACKOFF_MIN_MILLIS_DEFAULT,
                BACKOFF_MAX_MILLIS_DEFAULT,
                /* retainsUnprocessed= */ true,
                DeliveryFields.DEAD_LETTERS_UNLIMITED,
                pendingMax);
    }

    /** Returns the current settings with the changes in {@code fields} applied. */
    static Config read(JsonObjectReader fields, Config current) {
        Config config = new Config(
                setting(fields, SharedGroupDescriptors.LEASE_MS, current.leaseMillis()),
                (int) setting(fields, SharedGroupDescriptors.MAX_DELIVERIES, current.deliveriesMax()),
                setting(fields, SharedGroupDescriptors.BACKOFF_MIN_MS, current.backoffMinMillis()),
                setting(fields, SharedGroupDescriptors.BACKOFF_MAX_MS, current.backoffMaxMillis()),
                fields.has(SharedGroupDescriptors.PROTECTS_EVENTS)
                        ? fields.flag(SharedGroupDescriptors.PROTECTS_EVENTS)
                        : current.retainsUnprocessed(),
                (int) setting(fields, DeliveryFields.DEAD_LETTERS_MAX, deadLettersMaxIfOmitted(fields, current)),
                (int) setting(fields, SharedGroupDescriptors.PENDING_MAX, current.pendingMax(), Integer.MAX_VALUE));
        if (config.backoffMinMillis() > config.backoffMaxMillis()) {
            throw JsonObjectReader.invalid("'backoff_min_ms' exceeds 'backoff_max_ms'");
        }
        return config;
    }

    /**
     * A group of Redis clients keeps no dead letters, because none of its deliveries can fail. It keeps all as soon as it
     * gets a lease or a limit of deliveries.
     */
    private static int deadLettersMaxIfOmitted(JsonObjectReader fields, Config current) {
        boolean isRedisGroup =
                current.leaseMillis() == 0 && current.deliveriesMax() == 0 && current.deadLettersMax() == 0;
        boolean deliveriesCanFail = setting(fields, SharedGroupDescriptors.LEASE_MS, 0) > 0
                || setting(fields, SharedGroupDescriptors.MAX_DELIVERIES, 0) > 0;
        return isRedisGroup && deliveriesCanFail ? DeliveryFields.DEAD_LETTERS_UNLIMITED : current.deadLettersMax();
    }

    private static long setting(JsonObjectReader fields, Field field, long current) {
        return setting(fields, field, current, field.max());
    }

    private static long setting(JsonObjectReader fields, Field field, long current, long max) {
        long value = fields.integer(field, current);
        if (value < 0 || value > max) {
            throw JsonObjectReader.invalid("field '" + field + "' must be between 0 and " + max);
        }
        return value;
    }

    static void write(ResultEncoder out, Config config) {
        out.name("lease_ms").number(config.leaseMillis());
        out.name("max_deliveries").number(config.deliveriesMax());
        out.name("backoff_min_ms").number(config.backoffMinMillis());
        out.name("backoff_max_ms").number(config.backoffMaxMillis());
        out.name("protects_events").flag(config.retainsUnprocessed());
        out.name("dead_letters_max").number(config.deadLettersMax());
        out.name("pending_max").number(config.pendingMax());
    }
}
