package io.synap.logs.query.loki;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.query.logql.QueryTimeSteps;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.net.URLDecoder;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parameters of a Loki API request. An empty parameter counts as missing. Times are returned as epoch nanoseconds.
 * Immutable.
 */
final class LokiParameters {
    private static final int DEFAULT_SINCE_SECONDS = 3600;
    static final long SECOND_NANOS = 1_000_000_000;
    static final long MILLISECOND_NANOS = 1_000_000;

    /** The most lines per response, as in Loki. */
    static final int LINES_MAX = 5000;

    private static final int FORM_BYTES_MAX = 256 << 10;
    private static final int SELECTORS_MAX = 64;

    /** The upper bound for times and durations (the year 2116), chosen so that their sums cannot overflow. */
    private static final long NANOS_MAX = Long.MAX_VALUE / 2;

    private static final Pattern DECIMAL = Pattern.compile("-?\\d{1,19}(\\.\\d{0,18})?([eE][+-]?\\d{1,2})?");
    private static final Pattern DURATION_PART = Pattern.compile("(\\d{1,19}(?:\\.\\d{1,18})?)(ms|us|ns|[smhdwy])");
    private static final Map<String, Duration> UNITS = Map.of(
            "ns", Duration.ofNanos(1),
            "us", Duration.ofNanos(1000),
            "ms", Duration.ofMillis(1),
            "s", Duration.ofSeconds(1),
            "m", Duration.ofMinutes(1),
            "h", Duration.ofHours(1),
            "d", Duration.ofDays(1),
            "w", Duration.ofDays(7),
            "y", Duration.ofDays(365));

    private final Map<String, List<String>> values = new HashMap<>();
    private final long nowNanos;
    private final boolean categorizesLabels;

    /**
     * @param arguments the path and query parameters
     * @param form the body of a POST
     * @param flags the header X-Loki-Response-Encoding-Flags
     */
    LokiParameters(ObjectNode arguments, String form, String flags, Instant now) {
        arguments.forEachEntry((name, value) -> {
            // The server joins the values of a repeated parameter with this character.
            for (String item : value.asText().split("\0", name.endsWith("[]") ? -1 : 1)) {
                add(name, item);
            }
        });
        for (String pair : form.split("&", -1)) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                add(decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
            }
        }
        nowNanos = now.getEpochSecond() * SECOND_NANOS + now.getNano();
        categorizesLabels = flags.contains(LokiApi.CATEGORIZE);
    }

    static LokiParameters of(ExtensionRequest request, Instant now) throws IOException {
        byte[] form = request.body().readNBytes(FORM_BYTES_MAX + 1);
        if (form.length > FORM_BYTES_MAX) {
            throw ExtensionRequest.invalid("a form has at most " + FORM_BYTES_MAX + " bytes");
        }
        return new LokiParameters(request.arguments(), new String(form, UTF_8), request.header(LokiApi.FLAGS), now);
    }

    private void add(String name, String value) {
        if (!value.isBlank()) {
            values.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
        }
    }

    private static String decode(String text) {
        try {
            return URLDecoder.decode(text, UTF_8);
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid("the form has a percent sign without two hexadecimal digits");
        }
    }

    /** Whether the client wants structured metadata and parsed labels separate from stream labels. */
    boolean categorizesLabels() {
        return categorizesLabels;
    }

    /** Returns the parameter's value, or an empty string if it is missing. */
    String text(String name) {
        return values.getOrDefault(name, List.of("")).getFirst();
    }

    String required(String name) {
        if (text(name).isEmpty()) {
            throw ExtensionRequest.invalid(name + " is missing");
        }
        return text(name);
    }

    /** The values of {@code match} and {@code match[]}. */
    List<String> selectors() {
        List<String> selectors = new ArrayList<>(values.getOrDefault("match", List.of()));
        selectors.addAll(values.getOrDefault("match[]", List.of()));
        if (selectors.size() > SELECTORS_MAX) {
            throw ExtensionRequest.invalid("a request has at most " + SELECTORS_MAX + " selectors");
        }
        return selectors;
    }

    int count(String name, int defaultValue, int max) {
        String text = text(name);
        if (text.isEmpty()) {
            return defaultValue;
        }
        if (!text.matches("0*[1-9]\\d{0,17}") || Long.parseLong(text) > max) {
            throw ExtensionRequest.invalid(name + " must be an integer from 1 to " + max);
        }
        return Integer.parseInt(text);
    }

    int limit() {
        return count("limit", 100, LINES_MAX);
    }

    boolean isForward() {
        return switch (text("direction").toLowerCase(Locale.ROOT)) {
            case "forward" -> true;
            case "backward", "" -> false;
            default -> throw ExtensionRequest.invalid("direction must be forward or backward");
        };
    }

    /** The time of an instant query. */
    long time() {
        return time("time", nowNanos);
    }

    long end() {
        return time("end", nowNanos);
    }

    /** Without a start, {@code since} counts back from the end, or from now if the end is later. */
    long start() {
        long start = time("start", Math.min(end(), nowNanos) - duration("since", DEFAULT_SINCE_SECONDS * SECOND_NANOS));
        if (start > end()) {
            throw ExtensionRequest.invalid("end must not be before start");
        }
        return Math.max(0, start);
    }

    /** The start of a tail, which has no end. */
    long tailStart() {
        return time("start", nowNanos - duration("since", DEFAULT_SINCE_SECONDS * SECOND_NANOS));
    }

    /** The step between points, in nanoseconds. The default yields about 250 points. */
    long step() {
        long length = end() - start();
        long step = duration("step", Math.max(1, length / SECOND_NANOS / 250) * SECOND_NANOS);
        if (step < MILLISECOND_NANOS) {
            throw ExtensionRequest.invalid("step must be at least 1ms");
        }
        if (length / step > QueryTimeSteps.STEPS_MAX) {
            throw ExtensionRequest.invalid(
                    "a series has at most " + QueryTimeSteps.STEPS_MAX + " points; increase step");
        }
        return step;
    }

    /** As in Loki, a number is seconds if it has a fraction or at most ten digits, and nanoseconds otherwise. */
    private long time(String name, long defaultValue) {
        String text = text(name);
        if (text.isEmpty()) {
            return defaultValue;
        }
        BigDecimal nanos;
        if (!DECIMAL.matcher(text).matches()) {
            nanos = date(name, text);
        } else if (text.contains(".") || text.length() <= 10) {
            nanos = new BigDecimal(text).movePointRight(9);
        } else {
            nanos = new BigDecimal(text);
        }
        return nanos.max(BigDecimal.ZERO).min(BigDecimal.valueOf(NANOS_MAX)).longValue();
    }

    private static BigDecimal date(String name, String text) {
        try {
            // The plus sign of an offset arrives as a blank if a query does not escape it.
            Instant time = OffsetDateTime.parse(text.replace(' ', '+')).toInstant();
            return BigDecimal.valueOf(time.getEpochSecond()).movePointRight(9).add(BigDecimal.valueOf(time.getNano()));
        } catch (DateTimeParseException e) {
            throw ExtensionRequest.invalid(
                    name + " must be nanoseconds or seconds since 1970, or a time such as 2026-01-31T12:00:00Z");
        }
    }

    /** Nanoseconds, from seconds or from a text such as {@code 1h30m}. */
    long duration(String name, long defaultValue) {
        String text = text(name);
        if (text.isEmpty()) {
            return defaultValue;
        }
        BigDecimal nanos = BigDecimal.ZERO;
        int position = 0;
        if (DECIMAL.matcher(text).matches()) {
            nanos = new BigDecimal(text).movePointRight(9);
            position = text.length();
        }
        for (Matcher part = DURATION_PART.matcher(text);
                part.region(position, text.length()).lookingAt();
                position = part.end()) {
            long unit = UNITS.getOrDefault(part.group(2), Duration.ZERO).toNanos();
            nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
        }
        if (position < text.length() || nanos.signum() < 0 || nanos.compareTo(BigDecimal.valueOf(NANOS_MAX)) > 0) {
            throw ExtensionRequest.invalid(name + " must be seconds, or a duration such as 1h30m");
        }
        return nanos.setScale(0, RoundingMode.HALF_UP).longValue();
    }
}
