package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.Optional;

/**
 * A message template mined from similar log records. Immutable.
 *
 * @param template the message with {@code <*>} for its variable parts
 * @param level the highest level of its records
 * @param category the error category, such as {@code code}; {@code none} if the pattern is not an error
 */
public record LogPattern(String id, String template, Optional<String> name, long count, String level, String category) {
    static LogPattern read(Value json) {
        return new LogPattern(
                json.get("id").text(),
                json.get("template").text(),
                json.get("name").textIfAny(),
                json.get("count").integer(),
                json.get("severity").text(),
                json.get("category").text());
    }
}
