package io.synap.logs.parse;

/** Parses a line that is a JSON object. A truncated line keeps the fields before the cut. Confined to one thread. */
final class JsonLineParser {
    static final String FORMAT = "json";

    /** An object that lies deeper is one field, as an array is. */
    private static final int DEPTH_MAX = 5;

    private final String text;
    private final StructuredLogFields fields = new StructuredLogFields();
    private int next;

    private JsonLineParser(String text, int start) {
        this.text = text;
        this.next = start;
    }

    /**
     * Whether the text from this index on is an object; if not, the builder is unchanged.
     *
     * @param takesMessage false if the builder has its message
     */
    static boolean read(
            String text, int start, LogEntryBuilder entryBuilder, TimestampParser times, boolean takesMessage) {
        if (CharScanner.at(text, start) != '{' || CharScanner.at(text, CharScanner.blanksEnd(text, start + 1)) != '"') {
            return false;
        }
        JsonLineParser json = new JsonLineParser(text, start);
        boolean isWhole = json.object("", 1) && CharScanner.blanksEnd(text, json.next) == text.length();
        if (!isWhole && !(takesMessage && json.fields.hasMessage())) {
            return false;
        }
        boolean hasMessage = json.fields.applyTo(entryBuilder, times, takesMessage, true);
        if (takesMessage && !hasMessage) {
            entryBuilder.message = new JsonLineParser(text, start).names();
            entryBuilder.isSubstitute = true;
        }
        if (takesMessage && json.fields.wraps() && !entryBuilder.isDefined) {
            entryBuilder.wrapper("docker");
        } else {
            entryBuilder.format(FORMAT);
        }
        return true;
    }

    /** False if it is malformed or cut. */
    private boolean object(String prefix, int depth) {
        next++;
        if (skip('}')) {
            return true;
        }
        do {
            if (!skip('"')) {
                return false;
            }
            String name = string();
            if (!skip(':') || !value(prefix.isEmpty() ? name : prefix + name, depth)) {
                return false;
            }
        } while (skip(','));
        return skip('}');
    }

    private boolean value(String name, int depth) {
        if (skip('"')) {
            fields.add(name, string(), true);
            return true;
        }
        if (CharScanner.at(text, next) == '{' && depth < DEPTH_MAX && name.length() < LogEntryBuilder.NAME_CHARS_MAX) {
            return object(name + ".", depth + 1);
        }
        int start = next;
        skipValue();
        if (next > start && !text.startsWith("null", start)) {
            fields.add(name, text.substring(start, next), false);
        }
        return next > start;
    }

    private void skipValue() {
        for (int open = 0; next < text.length(); next++) {
            char each = text.charAt(next);
            if (each == '"') {
                next = Math.min(text.length() - 1, CharScanner.quoteEnd(text, next + 1));
            } else if (each == '{' || each == '[') {
                open++;
            } else if (open == 0 && (each == ',' || each == '}' || each <= ' ')) {
                return;
            } else if (each == '}' || each == ']') {
                open--;
            }
        }
    }

    /** The names of its fields are the message of a well-formed object that has none. */
    private String names() {
        StringBuilder names = new StringBuilder();
        next++;
        while (skip('"')) {
            names.append(names.isEmpty() ? "" : " ").append(string()).append("=<*>");
            skip(':');
            next = CharScanner.blanksEnd(text, next);
            skipValue();
            skip(',');
        }
        return CharScanner.firstLine(names.toString());
    }

    /** Reads on after the opening quote. */
    private String string() {
        int start = next;
        int end = CharScanner.quoteEnd(text, start);
        next = end + 1;
        return CharScanner.unescaped(text, start, end);
    }

    private boolean skip(char expected) {
        next = CharScanner.blanksEnd(text, next);
        boolean found = CharScanner.at(text, next) == expected;
        next += found ? 1 : 0;
        return found;
    }
}
