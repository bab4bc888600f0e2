package io.synap.server.config;

import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.security.Namespace;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses and validates the fields of one entry of {@code realtime.namespaces}. Immutable. */
record NamespaceConfigParser(Map<String, String> fields) {
    private static final List<String> FIELD_NAMES = List.of(
            "history", "retention_seconds", "retention_bytes", "presence", "publish", "subscribe_hook", "publish_hook");
    private static final SettingType.WholeNumber COUNT = new SettingType.WholeNumber(1, Integer.MAX_VALUE);

    /**
     * Returns the namespace for this prefix.
     *
     * @throws IllegalArgumentException if the prefix or a field is invalid; the message gives the reason
     */
    Namespace read(String prefix) {
        for (String name : fields.keySet()) {
            if (!FIELD_NAMES.contains(name)) {
                throw new IllegalArgumentException(
                        "unknown field " + name + "; allowed: " + String.join(", ", FIELD_NAMES));
            }
        }
        if (prefix.matches(".*/\\d*")) {
            throw new IllegalArgumentException(
                    "a prefix must not end with / or with / and digits, because it would split a topic from its"
                            + " partitions");
        }
        return new Namespace(
                prefix,
                new Settings(
                        limit("history", COUNT, 1),
                        limit("retention_bytes", new SettingType.Size(1, 1L << 40), 1),
                        limit("retention_seconds", new SettingType.Time(COUNT, ChronoUnit.SECONDS), 1000),
                        null),
                choice("presence", Namespace.Presence.ALLOWED),
                choice("publish", Namespace.Publishers.EVERYONE),
                flag("subscribe_hook"),
                flag("publish_hook"));
    }

    private @Nullable Long limit(String name, SettingType type, long multiplier) {
        return fields.containsKey(name) ? ((Number) value(name, type)).longValue() * multiplier : null;
    }

    private <T extends Enum<T>> T choice(String name, T defaultValue) {
        Class<T> type = defaultValue.getDeclaringClass();
        return fields.containsKey(name)
                ? type.cast(value(name, new SettingType.Choice(List.of(type.getEnumConstants()))))
                : defaultValue;
    }

    private boolean flag(String name) {
        return fields.containsKey(name) && (Boolean) value(name, new SettingType.Switch());
    }

    private Object value(String name, SettingType type) {
        return type.read(fields.getOrDefault(name, ""))
                .orElseThrow(() -> new IllegalArgumentException(name + " must be " + type.allowed()));
    }
}
