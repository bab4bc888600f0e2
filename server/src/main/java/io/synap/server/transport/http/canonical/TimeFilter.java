package io.synap.server.transport.http.canonical;

import io.synap.extension.command.ListQuerySchema;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A filter such as {@code created_ms__gte=…} on the items of a page. An item without that timestamp does not match.
 * Immutable.
 *
 * @param operator tests the result of comparing the item's timestamp with the bound
 */
record TimeFilter(String member, IntPredicate operator, long boundMillis) {
    static final String MILLIS_SUFFIX = "_ms";

    private static final Map<String, IntPredicate> OPERATORS = Map.of(
            "gt",
            comparison -> comparison > 0,
            "gte",
            comparison -> comparison >= 0,
            "lt",
            comparison -> comparison < 0,
            "lte",
            comparison -> comparison <= 0);

    /** Returns the alias that a filter may use for a timestamp: {@code created_at} for {@code created_ms}. */
    static String synonymOf(String time) {
        return time.substring(0, time.length() - MILLIS_SUFFIX.length()) + "_at";
    }

    /**
     * Parses a query parameter; returns null if it is not a time filter.
     *
     * @param members the timestamp fields of an item, keyed by each name that a filter may use
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if the value is not a time
     */
    static @Nullable TimeFilter parse(String parameter, String value, Map<String, String> members) {
        int split = parameter.lastIndexOf("__");
        String member = split < 0 ? null : members.get(parameter.substring(0, split));
        IntPredicate operator = member == null ? null : OPERATORS.get(parameter.substring(split + 2));
        return member == null || operator == null
                ? null
                : new TimeFilter(member, operator, ListQuerySchema.parseMillis(parameter, value));
    }

    boolean matches(JsonScanner json, JsonScanner.Span item) {
        JsonScanner.Span time = json.members(item.start()).get(member);
        // A value that starts with 'n' is JSON null. A double represents every timestamp in milliseconds exactly.
        return time != null
                && json.at(time.start()) != 'n'
                && operator.test(
                        Double.compare(Double.parseDouble(json.text(time.start(), time.end())), (double) boundMillis));
    }
}
