package io.synap.server.data.topic.json;

import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.RoomSettingsJson;
import io.synap.server.data.topic.TopicDescriptors;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses the settings of a topic's partitions: those of rooms, see {@link RoomSettingsJson}, or {@code retention_policy:
 * {type: "Time" | "Size" | "Messages" | "Combined" | "Infinite", retention_secs, max_bytes, max_messages}} of the
 * hivellm/synap-compatible API. Stateless.
 */
final class TopicSettingsParser {
    private static final long MILLIS_PER_SECOND = 1000;

    private TopicSettingsParser() {}

    static Settings read(JsonObjectReader fields) {
        if (!fields.has(TopicDescriptors.RETENTION_POLICY)) {
            return RoomSettingsJson.read(fields);
        }
        if (fields.has(StreamDescriptors.RETENTION)) {
            throw JsonObjectReader.invalid("'retention' and 'retention_policy' exclude each other");
        }
        JsonObjectReader policy = fields.object(TopicDescriptors.RETENTION_POLICY);
        String type = policy.text("type").toLowerCase(Locale.ROOT);
        boolean combined = type.equals("combined");
        switch (type) {
            case "combined", "time", "size", "messages", "infinite" -> {}
            default -> throw JsonObjectReader.invalid("'type' must be Time, Size, Messages, Combined or Infinite");
        }
        Long seconds = limit(policy, "retention_secs", combined || type.equals("time"));
        if (seconds != null && seconds > Long.MAX_VALUE / MILLIS_PER_SECOND) {
            throw JsonObjectReader.invalid("field 'retention_secs' is out of range");
        }
        return new Settings(
                limit(policy, "max_messages", combined || type.equals("messages")),
                limit(policy, "max_bytes", combined || type.equals("size")),
                seconds == null ? null : MILLIS_PER_SECOND * seconds,
                RoomSettingsJson.compacted(fields));
    }

    private static @Nullable Long limit(JsonObjectReader policy, String name, boolean isOfType) {
        var value = policy.find(name);
        if (value == null || value.isNull()) {
            return null;
        }
        if (!isOfType) {
            throw JsonObjectReader.invalid("a retention policy of this type has no field '" + name + "'");
        }
        long limit = policy.integer(name);
        if (limit < 0) {
            throw JsonObjectReader.invalid("field '" + name + "' must not be negative");
        }
        return limit;
    }
}
