package io.synap.extension.http;

import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the header {@code Retry-After}. Stateless. */
public final class RetryAfterHeader {
    private static final Pattern SECONDS = Pattern.compile("(\\d{1,9})(\\.\\d{1,9})?s?");

    private RetryAfterHeader() {}

    /** Parses seconds or an HTTP date into a delay, rounded up to seconds. Returns zero for an invalid value. */
    public static Duration parse(String header, Instant now) {
        Matcher seconds = SECONDS.matcher(header);
        if (seconds.matches()) {
            return Duration.ofSeconds(Long.parseLong(seconds.group(1)) + (seconds.group(2) == null ? 0 : 1));
        }
        try {
            long end = ZonedDateTime.parse(header, DateTimeFormatter.RFC_1123_DATE_TIME)
                    .toEpochSecond();
            return Duration.ofSeconds(Math.clamp(end - now.getEpochSecond(), 0, Integer.MAX_VALUE));
        } catch (DateTimeParseException e) {
            return Duration.ZERO;
        }
    }
}
