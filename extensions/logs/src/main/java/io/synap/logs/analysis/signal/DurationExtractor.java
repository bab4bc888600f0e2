package io.synap.logs.analysis.signal;

import io.synap.logs.parse.ParsedLogEntry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Extracts the durations from an entry. It never guesses a unit. Confined to one thread. */
public final class DurationExtractor {
    /** 30 days. A greater value is a point in time, such as {@code created_ms}. */
    public static final double MILLIS_MAX = 30 * 86_400_000.0;

    private static final int PER_ENTRY_MAX = 8;
    private static final int CHARS_MAX = 4096;
    private static final int WORD_CHARS_MAX = 64;
    private static final int NAMES_MAX = 4096;

    /** Milliseconds of each. */
    private static final Map<String, Double> UNITS = units();

    /** The variables of nginx, which are seconds. */
    private static final Pattern OF_NGINX =
            Pattern.compile("u?rt|request_time|upstream_(response|connect|header)_time");

    private static final Pattern WORD_START = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])|[-.]");

    /** Such a value is a setting or an age, and no time that something has taken. */
    private static final Pattern NOT_SPENT = Pattern.compile(
            "timeout|interval|threshold|(^|_)(ttl|age|limit|max|per|every|uptime|retention)(_|$)|expir");

    /** @param unit in milliseconds; 0 if the name has none */
    private record Name(boolean isSpent, double unit) {}

    /** @param millis NaN if the number has no unit */
    private record Value(double number, double millis, int end) {}

    private final Map<String, Name> names = new HashMap<>();

    private static Map<String, Double> units() {
        Map<String, Double> units = new HashMap<>();
        Map.of(
                        "ns nsec nanos nanosecond nanoseconds", 1e-6,
                        "us µs μs usec usecs micros microsecond microseconds", 1e-3,
                        "ms msec msecs millis millisecond milliseconds", 1.0,
                        "s sec secs second seconds", 1e3,
                        "min mins minute minutes", 6e4,
                        "h hour hours", 3.6e6)
                .forEach((words, millis) -> List.of(words.split(" ", -1)).forEach(each -> units.put(each, millis)));
        return units;
    }

    /** Milliseconds by the name of the attribute or key; {@code message}, {@code message 2} and so on for those without. */
    public Map<String, Double> of(ParsedLogEntry entry) {
        Map<String, Double> found = new LinkedHashMap<>();
        inMessage(entry.message(), found);
        entry.fields().forEach((key, text) -> {
            if (!text.isEmpty()
                    && isDigit(text, 0)
                    && text.length() <= WORD_CHARS_MAX
                    && key.length() <= WORD_CHARS_MAX) {
                Value value = value(text, 0);
                if (value != null && value.end() == text.length()) {
                    add(key, name(key), value, found);
                }
            }
        });
        return found;
    }

    private void inMessage(String text, Map<String, Double> found) {
        int unnamed = 0;
        for (int at = 0; at < Math.min(text.length(), CHARS_MAX); at++) {
            Value value = isDigit(text, at) && startsValue(text, at) ? value(text, at) : null;
            if (value == null) {
                continue;
            }
            int wordEnd = at;
            while (wordEnd > 0 && at - wordEnd < 4 && " \":=".indexOf(text.charAt(wordEnd - 1)) >= 0) {
                wordEnd--;
            }
            boolean isKey = text.indexOf('=', wordEnd, at) >= 0 || text.indexOf(':', wordEnd, at) >= 0;
            if (isKey || !Double.isNaN(value.millis())) {
                String word = wordBefore(text, wordEnd);
                Name name = name(word.equals("of") && wordEnd > 3 ? wordBefore(text, wordEnd - 3) : word);
                if (isKey && !word.isEmpty() && (name.unit() > 0 || !Double.isNaN(value.millis()))) {
                    add(word, name, value, found);
                } else if (!Double.isNaN(value.millis())) {
                    add(++unnamed == 1 ? "message" : "message " + unnamed, name, value, found);
                }
            }
            at = value.end() - 1;
        }
    }

    private static void add(String key, Name name, Value value, Map<String, Double> found) {
        double millis = Double.isNaN(value.millis()) && name.unit() > 0 ? value.number() * name.unit() : value.millis();
        if (name.isSpent() && millis <= MILLIS_MAX && found.size() < PER_ENTRY_MAX) {
            found.putIfAbsent(key, millis);
        }
    }

    /** Empty if it has a digit, because then it is probably a value. */
    private static String wordBefore(String text, int end) {
        int start = end;
        while (start > 0
                && end - start < WORD_CHARS_MAX
                && (Character.isLetter(text.charAt(start - 1)) || "_.-".indexOf(text.charAt(start - 1)) >= 0)) {
            start--;
        }
        return isDigit(text, start - 1) ? "" : text.substring(start, end);
    }

    private Name name(String key) {
        if (names.size() == NAMES_MAX) {
            names.clear();
        }
        return names.computeIfAbsent(key, _ -> {
            String words = WORD_START.matcher(key).replaceAll("_").toLowerCase(Locale.ROOT);
            String last = words.substring(words.lastIndexOf('_') + 1);
            // The names size_min and box_h are more common than such durations.
            boolean isUnit = last.length() < words.length() && !last.equals("min") && !last.equals("h");
            // The responseTime of pino-http and Fastify is in milliseconds.
            double unit = key.equals("responseTime")
                    ? 1
                    : OF_NGINX.matcher(words).matches() ? 1e3 : isUnit ? UNITS.getOrDefault(last, 0.0) : 0;
            return new Name(!NOT_SPENT.matcher(words).find(), unit);
        });
    }

    /** Not within an id, a path, a time of day or a negative number. */
    private static boolean startsValue(String text, int at) {
        char before = at == 0 ? ' ' : text.charAt(at - 1);
        return " \t=([{<>~\"'|".indexOf(before) >= 0 || ((before == ':' || before == ',') && !isDigit(text, at - 2));
    }

    /** A number with its unit, or several as in {@code 1h2m3.5s}; null if the digits start something else. */
    private static @Nullable Value value(String text, int start) {
        double millis = 0;
        int parts = 0;
        for (int at = start; at - start < WORD_CHARS_MAX; parts++) {
            int numberEnd = numberEnd(text, at);
            int unitStart = parts == 0 && text.startsWith(" ", numberEnd) ? numberEnd + 1 : numberEnd;
            int end = unitStart;
            while (end < text.length() && end - unitStart < WORD_CHARS_MAX && Character.isLetter(text.charAt(end))) {
                end++;
            }
            boolean goesOn = isDigit(text, end) && unitStart == numberEnd;
            double unit = unit(text.substring(unitStart, end), parts > 0 || goesOn);
            if (unit == 0 || !(goesOn || endsValue(text, end))) {
                return parts == 0 && endsValue(text, numberEnd)
                        ? new Value(number(text, at, numberEnd), Double.NaN, numberEnd)
                        : null;
            }
            millis += number(text, at, numberEnd) * unit;
            if (!goesOn) {
                return new Value(0, millis, end);
            }
            at = end;
        }
        return null;
    }

    /** Alone, 512m and 3d are more often something else. */
    private static double unit(String word, boolean isPart) {
        if (isPart && (word.equals("m") || word.equals("d"))) {
            return word.equals("m") ? 6e4 : 8.64e7;
        }
        return UNITS.getOrDefault(word.length() > 2 ? word.toLowerCase(Locale.ROOT) : word, 0.0);
    }

    private static boolean endsValue(String text, int at) {
        if (at == text.length()) {
            return true;
        }
        char next = text.charAt(at);
        boolean isJoined = at + 1 < text.length() && Character.isLetterOrDigit(text.charAt(at + 1));
        return !Character.isLetterOrDigit(next) && next != '=' && !(isJoined && "._-/:".indexOf(next) >= 0);
    }

    /** With decimal places, and with commas between thousands. */
    private static int numberEnd(String text, int start) {
        int at = digitsEnd(text, start);
        while (text.startsWith(",", at) && digitsEnd(text, at + 1) == at + 4 && at - start < WORD_CHARS_MAX) {
            at += 4;
        }
        return text.startsWith(".", at) && isDigit(text, at + 1) ? digitsEnd(text, at + 1) : at;
    }

    private static double number(String text, int from, int to) {
        double digits = 0;
        double divisor = 0;
        for (int at = from; at < to; at++) {
            if (isDigit(text, at)) {
                digits = digits * 10 + (text.charAt(at) - '0');
                divisor *= 10;
            } else if (text.charAt(at) == '.') {
                divisor = 1;
            }
        }
        return digits / Math.max(1, divisor);
    }

    private static int digitsEnd(String text, int start) {
        int at = start;
        while (isDigit(text, at) && at - start < WORD_CHARS_MAX) {
            at++;
        }
        return at;
    }

    private static boolean isDigit(String text, int at) {
        return at >= 0 && at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9';
    }
}
