package io.synap.logs.parse;

/** Parses a timestamp with a strftime layout. Immutable, thread-safe. */
final class TimeLayout {
    /** The numeric directives: year, month, day, hour, minute, second and two-digit year. */
    private static final String NUMBERS = "YmdHMSy";

    private static final String OTHERS = "bafpzs%";

    /** Pairs of a directive and its replacement. */
    private static final String[] SYNONYMS = {
        "%F",
        "%Y-%m-%d",
        "%T",
        "%H:%M:%S",
        "%e",
        "%d",
        "%I",
        "%H",
        "%B",
        "%b",
        "%A",
        "%a",
        "%Z",
        "%z",
        "%L",
        "%f",
        "%N",
        "%f"
    };

    /** The parts of one time. */
    private static final class Parts {
        /** The numeric fields, in the order of {@link #NUMBERS}. */
        final String[] numbers = {"", "", "", "0", "0", "0", ""};

        String fraction = "";
        String amPm = "";
        String zone = "";
        String epoch = "";

        /** Formats the parts in a form that is unambiguous to {@link TimestampParser}. */
        String text() {
            // Two-digit years below 70 are in the 2000s.
            String year = numbers[6].isEmpty() ? numbers[0] : (numbers[6].charAt(0) < '7' ? "20" : "19") + numbers[6];
            String date = numbers[1].isEmpty()
                    ? ""
                    : (year.isEmpty() ? "" : year + "-") + numbers[1] + "-" + numbers[2] + " ";
            return epoch.isEmpty()
                    ? date + numbers[3] + ":" + numbers[4] + ":" + numbers[5] + fraction + amPm + zone
                    : epoch + fraction;
        }
    }

    private final String layout;

    /** @throws IllegalArgumentException if it has an unknown directive, or none */
    TimeLayout(String source) {
        String plain = source;
        for (int i = 0; i < SYNONYMS.length; i += 2) {
            plain = plain.replace(SYNONYMS[i], SYNONYMS[i + 1]);
        }
        layout = plain;
        boolean isValid = plain.contains("%");
        for (int i = plain.indexOf('%'); i >= 0; i = plain.indexOf('%', i + 2)) {
            isValid &= (NUMBERS + OTHERS).indexOf(CharScanner.at(plain, i + 1)) >= 0;
        }
        if (!isValid) {
            throw new IllegalArgumentException("time_layout must be like %d.%m.%Y %H:%M:%S, with the directives"
                    + " %Y %y %m %b %B %d %e %a %A %H %I %p %M %S %f %L %N %z %Z %s %F %T");
        }
    }

    /** The end of the time at this index; -1 if there is none. */
    int end(String line, int from) {
        // Most lines of other formats fail here.
        return layout.startsWith("%b") && !CharScanner.isLetter(CharScanner.at(line, from))
                ? -1
                : read(line, from, new Parts());
    }

    /** Nanoseconds since 1970; 0 if there is no time at this index. */
    long nanos(String line, int from, TimestampParser times) {
        Parts parts = new Parts();
        return read(line, from, parts) < 0 ? 0 : times.parse(parts.text().strip());
    }

    private int read(String line, int from, Parts parts) {
        int at = from;
        for (int i = 0; i < layout.length() && at >= 0; i++) {
            char each = layout.charAt(i);
            char actual = CharScanner.at(line, at);
            if (each == '%' && layout.charAt(++i) != '%') {
                int end = directive(layout.charAt(i), line, at, parts);
                at = end > at ? end : -1;
            } else if (each == ' ' && (actual == ' ' || actual == TimestampParser.NARROW_BLANK)) {
                at = CharScanner.blanksEnd(line, at + 1);
            } else {
                at = actual == each && at < line.length() ? at + 1 : -1;
            }
        }
        return at;
    }

    private static int directive(char name, String line, int at, Parts parts) {
        int end = "bapz".indexOf(name) >= 0 ? CharScanner.lettersEnd(line, at) : CharScanner.digitsEnd(line, at);
        switch (name) {
            case 'a' -> {}
            case 'b' -> {
                int month = KeywordSet.DATES.group(line, at, end);
                if (month < 0) {
                    return -1;
                }
                parts.numbers[1] = Integer.toString(month + 1);
            }
            case 'f' -> parts.fraction = "." + line.substring(at, end);
            case 's' -> parts.epoch = line.substring(at, end);
            case 'p' -> {
                parts.amPm = " " + line.substring(at, end) + " ";
                return end == at + 2 && (line.charAt(at + 1) | 0x20) == 'm' ? end : -1;
            }
            case 'z' -> {
                if (line.startsWith("+", end) || line.startsWith("-", end)) {
                    end = CharScanner.digitsEnd(line, end + 1);
                    boolean hasMinutes = line.startsWith(":", end) && CharScanner.digitsEnd(line, end + 1) == end + 3;
                    end += hasMinutes ? 3 : 0;
                }
                parts.zone = line.substring(at, end);
            }
            default -> {
                end = Math.min(end, at + (name == 'Y' ? 4 : 2));
                parts.numbers[NUMBERS.indexOf(name)] = line.substring(at, end);
            }
        }
        return end;
    }
}
