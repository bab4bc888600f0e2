package io.synap.client.logs;

import io.synap.client.wire.Arguments;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Selects the rows of a list, or the records of a search, a tail or an analysis. Immutable. The server refuses fields and operators that
 * it does not know.
 *
 * {@snippet :
 * LogFilter errors = LogFilter.all().where("level", "gte", "error").where("attributes.region", "eu");
 * }
 */
public final class LogFilter {
    private static final LogFilter ALL = new LogFilter(Map.of());

    private final Map<String, String> arguments;

    private LogFilter(Map<String, String> arguments) {
        this.arguments = arguments;
    }

    public static LogFilter all() {
        return ALL;
    }

    /** Adds an equality condition on a field such as {@code level} or {@code attributes.region}. */
    public LogFilter where(String field, String value) {
        return where(field, "eq", value);
    }

    /**
     * Adds a condition. It replaces an earlier one with the same field and operator.
     *
     * @param operator such as {@code ne}, {@code gte}, {@code like} or {@code in}
     */
    public LogFilter where(String field, String operator, String value) {
        return with(field + "__" + operator, value);
    }

    /** Adds a text filter, which is sent as the {@code search} argument of list commands. */
    public LogFilter containing(String text) {
        return with("search", text);
    }

    private LogFilter with(String name, String value) {
        Map<String, String> all = new TreeMap<>(arguments);
        all.put(name, Objects.requireNonNull(value, "value"));
        return new LogFilter(all);
    }

    /** Records from this time on. */
    public LogFilter from(Instant start) {
        return with("from", Long.toString(start.toEpochMilli()));
    }

    /** Records before this time. */
    public LogFilter to(Instant end) {
        return with("to", Long.toString(end.toEpochMilli()));
    }

    public LogFilter orderBy(String field, boolean descending) {
        return with("order_by", field).with("order", descending ? "desc" : "asc");
    }

    /** Continues after a page of a search, or after an item of a tail. */
    public LogFilter after(String cursor) {
        return with("cursor", cursor);
    }

    Optional<String> cursor() {
        return Optional.ofNullable(arguments.get("cursor"));
    }

    /** Adds all but the cursor, which changes from page to page. */
    Arguments addTo(Arguments target) {
        arguments.forEach((name, value) -> {
            if (!name.equals("cursor")) {
                target.text(name, value);
            }
        });
        return target;
    }

    @Override
    public String toString() {
        return arguments.toString();
    }
}
