package io.synap.jobs;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * An expression such as {@code @every 1h30m}. Its ticks are the multiples of the interval since 1970, so every server
 * computes the same ones, and a repeated declaration does not move them.
 */
record IntervalExpression(long intervalMillis) implements TickSequence {
    private static final String MACRO = "@every";
    private static final Pattern PART = Pattern.compile("(\\d{1,9})(ms|s|m|h|d)");
    private static final Pattern EXPRESSION = Pattern.compile(MACRO + "[ \\t]{1,9}(" + PART + "){1,5}");
    private static final Duration INTERVAL_MIN = Duration.ofSeconds(1);
    private static final Duration INTERVAL_MAX = Duration.ofDays(366);

    static boolean isInterval(String expression) {
        return expression.strip().toLowerCase(Locale.ROOT).startsWith(MACRO);
    }

    /** @throws SynapException INVALID_ARGUMENT */
    static IntervalExpression of(String expression) {
        String text = expression.strip().toLowerCase(Locale.ROOT);
        long millis = expression.length() <= CronExpression.CHARS_MAX
                        && EXPRESSION.matcher(text).matches()
                ? PART.matcher(text)
                        .results()
                        .mapToLong(IntervalExpression::millisOf)
                        .sum()
                : 0;
        if (millis < INTERVAL_MIN.toMillis() || millis > INTERVAL_MAX.toMillis()) {
            throw ExtensionRequest.invalid("cron must have an interval from 1s to 366d after @every, such as 90s or"
                    + " 1h30m; the units are ms, s, m, h and d");
        }
        return new IntervalExpression(millis);
    }

    private static long millisOf(MatchResult part) {
        long count = Long.parseLong(part.group(1));
        return switch (part.group(2)) {
            case "d" -> Duration.ofDays(count).toMillis();
            case "h" -> Duration.ofHours(count).toMillis();
            case "m" -> Duration.ofMinutes(count).toMillis();
            case "s" -> Duration.ofSeconds(count).toMillis();
            default -> count;
        };
    }

    @Override
    public long nextTickAfter(long afterMillis) {
        return (Math.floorDiv(afterMillis, intervalMillis) + 1) * intervalMillis;
    }
}
