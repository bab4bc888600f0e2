package io.synap.monitoring.window;

import static io.synap.monitoring.descriptor.RequestMetricDescriptors.END_DATE;
import static io.synap.monitoring.descriptor.RequestMetricDescriptors.START_DATE;
import static io.synap.monitoring.descriptor.RequestMetricDescriptors.WINDOW_SIZE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.protocol.command.Field;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The time range of a request metrics query, aligned to minutes. The metrics are stored in minute, hour and day
 * windows, each with its own retention. Parsing throws INVALID_ARGUMENT. Immutable.
 *
 * @param finest the finest resolution still retained at the start of the range
 */
record QueryTimeRange(long fromMillis, long toMillis, RollupResolution finest) {

    /** The upper bound of all ranges: the start of the year 10000. */
    private static final long END_MILLIS = 253_402_300_800_000L;

    private static final long WINDOW_MILLIS_MAX = 366 * RollupResolution.DAY.millis;
    private static final Pattern WINDOW_SIZE_PATTERN = Pattern.compile("(\\d{1,11})([smhd]?)");
    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

    /**
     * Parses {@code startDate} and the exclusive {@code endDate}. By default, the range ends with the current minute.
     *
     * @param defaultLengthMillis the range length if {@code startDate} is absent
     */
    static QueryTimeRange of(ExtensionRequest request, long nowMillis, long defaultLengthMillis) {
        long to = parseTime(request, END_DATE, nowMillis + 1);
        long from =
                parseTime(request, START_DATE, Math.max(0, RollupResolution.MINUTE.ceiling(to) - defaultLengthMillis));
        if (from >= to) {
            throw ExtensionRequest.invalid("startDate must be before endDate, which is the present by default");
        }
        return new QueryTimeRange(
                RollupResolution.MINUTE.floor(from), RollupResolution.MINUTE.ceiling(to), RollupResolution.MINUTE);
    }

    /** Parses a range that is unbounded by default. */
    static QueryTimeRange parseUnboundedByDefault(ExtensionRequest request) {
        return of(request, END_MILLIS - 1, END_MILLIS);
    }

    private static long parseTime(ExtensionRequest request, Field field, long defaultMillis) {
        String text = request.json(field).asText();
        long millis = DATE.matcher(text).matches()
                ? ListQuerySchema.parseMillis(field.name(), text + "T00:00:00Z")
                : request.time(field, defaultMillis);
        if (millis < 0 || millis > END_MILLIS) {
            throw ExtensionRequest.invalid(field + " must be in the years 1970 to 9999");
        }
        return millis;
    }

    /**
     * Returns the {@code windowSize} argument in milliseconds, or 0 if it is absent. A number without a unit means
     * milliseconds if it is a multiple of 60,000, and seconds otherwise.
     */
    static long parseWindowSize(ExtensionRequest request) {
        if (!request.has(WINDOW_SIZE)) {
            return 0;
        }
        Matcher parts = WINDOW_SIZE_PATTERN.matcher(request.json(WINDOW_SIZE).asText());
        long number = parts.matches() ? Long.parseLong(parts.group(1)) : 0;
        long millis = number == 0
                ? 0
                : number
                        * switch (parts.group(2)) {
                            case "d" -> RollupResolution.DAY.millis;
                            case "h" -> RollupResolution.HOUR.millis;
                            case "m" -> RollupResolution.MINUTE.millis;
                            case "s" -> 1000;
                            default -> number % RollupResolution.MINUTE.millis == 0 ? 1 : 1000;
                        };
        if (millis == 0 || millis % RollupResolution.MINUTE.millis != 0 || millis > WINDOW_MILLIS_MAX) {
            throw ExtensionRequest.invalid(
                    "windowSize must be whole minutes up to 366 days, such as 60 (seconds), 5m, 1h or 1d");
        }
        return millis;
    }

    /** Widens the range to coarser window boundaries wherever retention has removed the finer windows. */
    QueryTimeRange widenToRetained(RollupQuery query, RollupResolution coarsest) {
        QueryTimeRange range = this;
        for (RollupResolution resolution = RollupResolution.MINUTE;
                resolution != coarsest;
                resolution = resolution.coarser()) {
            long retainedFromMillis = query.retainedFromMillis(resolution);
            RollupResolution next = resolution.coarser();
            if (range.fromMillis < retainedFromMillis) {
                // Round the end up only if the finer windows have been removed there too.
                long to =
                        next.floor(range.toMillis) < retainedFromMillis ? next.ceiling(range.toMillis) : range.toMillis;
                range = new QueryTimeRange(next.floor(range.fromMillis), to, next);
            }
        }
        return range;
    }

    ObjectNode writeTo(ObjectNode metadata, boolean isPartial) {
        return metadata.put("startDate", EndpointMetricsRow.formatTime(fromMillis))
                .put("endDate", EndpointMetricsRow.formatTime(toMillis))
                .put("partial", isPartial);
    }
}
