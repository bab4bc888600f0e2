package io.synap.jobs;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.SynapException;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Locale;
import java.util.stream.LongStream;

/** The ticks (firing times) of a schedule, in milliseconds since 1970. Immutable. */
interface TickSequence {
    long NEVER = Long.MAX_VALUE;

    /**
     * Parses a cron expression or an interval.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    static TickSequence of(String expression, String timeZone) {
        ZoneId zone;
        try {
            zone = ZoneId.of(timeZone);
        } catch (DateTimeException e) {
            throw ExtensionRequest.invalid("time_zone must be a zone such as UTC, Europe/Berlin or +02:00");
        }
        return IntervalExpression.isInterval(expression)
                ? IntervalExpression.of(expression)
                : CronExpression.of(expression, zone);
    }

    /** Returns the name of a time zone in the letter case that {@link ZoneId} requires. */
    static String zoneName(String anyCase) {
        return ZoneId.getAvailableZoneIds().stream()
                .filter(anyCase::equalsIgnoreCase)
                .findFirst()
                .orElse(anyCase.toUpperCase(Locale.ROOT));
    }

    /** The first tick after this time, or {@link #NEVER}. */
    long nextTickAfter(long afterMillis);

    /** Returns the ticks in (afterMillis, lastMillis]. */
    default LongStream ticks(long afterMillis, long lastMillis) {
        return LongStream.iterate(
                nextTickAfter(afterMillis), tick -> tick <= lastMillis && tick != NEVER, this::nextTickAfter);
    }

    /**
     * Returns the earliest time in the range that is followed by at most {@code count} ticks up to {@code lastMillis}.
     * Uses binary search, so that earlier ticks are not enumerated.
     */
    default long startOfLastTicks(int count, long afterMillis, long lastMillis) {
        long low = afterMillis;
        long high = lastMillis;
        while (low < high) {
            long middle = low + (high - low) / 2;
            if (ticks(middle, lastMillis).limit(count + 1L).count() > count) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
