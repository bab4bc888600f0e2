package io.synap.server.core.sentry;

import java.net.http.HttpHeaders;
import java.time.Clock;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Sentry's rate limits for each event category. Confined to one thread. */
final class SentryRateLimits {
    /** The category of an event with an exception. */
    static final String ERROR = "error";
    /** The category of all other events. */
    static final String DEFAULT = "default";

    private static final long DEFAULT_PAUSE_MILLIS = 60_000;

    private final Clock clock;
    private final Map<String, Long> pausedUntilMillis = new HashMap<>();

    SentryRateLimits(Clock clock) {
        this.clock = clock;
    }

    boolean allows(String category) {
        return clock.millis() >= pausedUntilMillis.getOrDefault(category, 0L);
    }

    /**
     * Applies the limits of a response. Any response can have them, as comma-separated
     * {@code seconds:category;category:scope} entries.
     */
    void update(int status, HttpHeaders headers) {
        String limits =
                String.join(",", headers.allValues("X-Sentry-Rate-Limits")).replace(" ", "");
        if (!limits.isEmpty()) {
            for (String limit : limits.split(",", -1)) {
                String[] parts = limit.split(":", -1);
                if (parts.length > 1) {
                    pause(parts[1], parseDelayMillis(parts[0]));
                }
            }
        } else if (status == 429) {
            pause("", parseDelayMillis(headers.firstValue("Retry-After").orElse("")));
        }
    }

    /** @param categories empty for all */
    private void pause(String categories, long millis) {
        for (String category : List.of(ERROR, DEFAULT)) {
            if (categories.isEmpty() || List.of(categories.split(";", -1)).contains(category)) {
                pausedUntilMillis.merge(category, clock.millis() + millis, Math::max);
            }
        }
    }

    /** Parses a delay that is given in seconds or as an HTTP date. */
    private long parseDelayMillis(String text) {
        if (text.matches("\\d{1,9}(\\.\\d+)?")) {
            return (long) Math.ceil(Double.parseDouble(text) * 1000);
        }
        try {
            return ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME)
                            .toInstant()
                            .toEpochMilli()
                    - clock.millis();
        } catch (DateTimeParseException e) {
            return DEFAULT_PAUSE_MILLIS;
        }
    }
}
