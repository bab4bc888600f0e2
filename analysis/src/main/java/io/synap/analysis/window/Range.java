package io.synap.analysis.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Listing;
import io.synap.analysis.command.Request;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A query's time range, in whole minutes. Its methods throw INVALID_ARGUMENT. Immutable.
 *
 * @param finest the finest level that is still kept at its start
 */
record Range(long fromMillis, long toMillis, Level finest) {
    static final String ARGUMENTS = "project?:string startDate?:any endDate?:any";

    /** The year 10000. */
    private static final long END_MILLIS = 253_402_300_800_000L;

    private static final long SIZE_MILLIS_MAX = 366 * Level.DAY.millis;
    private static final Pattern SIZE = Pattern.compile("(\\d{1,11})([smhd]?)");
    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

    /** @param lengthMillis without {@code startDate} */
    static Range of(Request request, long nowMillis, long lengthMillis) {
        long to = time(request, "endDate", nowMillis + 1);
        long from = time(request, "startDate", Math.max(0, Level.MINUTE.ceiling(to) - lengthMillis));
        if (from >= to) {
            throw Request.invalid("startDate must be before endDate, which is the present by default");
        }
        return new Range(Level.MINUTE.floor(from), Level.MINUTE.ceiling(to), Level.MINUTE);
    }

    /** All time, unless the request has bounds. */
    static Range ofList(Request request) {
        return of(request, END_MILLIS - 1, END_MILLIS);
    }

    private static long time(Request request, String name, long otherwise) {
        String text = request.arguments().path(name).asText();
        long millis = DATE.matcher(text).matches()
                ? Listing.millis(name, text + "T00:00:00Z")
                : request.time(name, otherwise);
        if (millis < 0 || millis > END_MILLIS) {
            throw Request.invalid(name + " must be in the years 1970 to 9999");
        }
        return millis;
    }

    /** The argument {@code windowSize} in milliseconds; 0 if the request does not have it. */
    static long size(Request request) {
        if (!request.has("windowSize")) {
            return 0;
        }
        Matcher parts = SIZE.matcher(request.arguments().path("windowSize").asText());
        long number = parts.matches() ? Long.parseLong(parts.group(1)) : 0;
        long millis = number == 0
                ? 0
                : number
                        * switch (parts.group(2)) {
                            case "d" -> Level.DAY.millis;
                            case "h" -> Level.HOUR.millis;
                            case "m" -> Level.MINUTE.millis;
                            case "s" -> 1000;
                            default -> number % Level.MINUTE.millis == 0 ? 1 : 1000;
                        };
        if (millis == 0 || millis % Level.MINUTE.millis != 0 || millis > SIZE_MILLIS_MAX) {
            throw Request.invalid(
                    "windowSize must be whole minutes up to 366 days, such as 60 (seconds), 5m, 1h or 1d");
        }
        return millis;
    }

    /** Moves each end at which the finer windows are no longer kept to the next bound of the coarser ones. */
    Range widened(Reading reading, Level coarsest) {
        Range range = this;
        for (Level level = Level.MINUTE; level != coarsest; level = level.coarser()) {
            long kept = reading.keptFromMillis(level);
            Level next = level.coarser();
            if (range.fromMillis < kept) {
                long to = next.floor(range.toMillis) < kept ? next.ceiling(range.toMillis) : range.toMillis;
                range = new Range(next.floor(range.fromMillis), to, next);
            }
        }
        return range;
    }

    ObjectNode writeTo(ObjectNode metadata, boolean isPartial) {
        return metadata.put("startDate", Row.time(fromMillis))
                .put("endDate", Row.time(toMillis))
                .put("partial", isPartial);
    }
}
