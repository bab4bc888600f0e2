package io.synap.analysis.parse;

/** Parses a line that is a JSON object. A truncated line keeps the fields before the cut. Confined to one thread. */
final class JsonLine {
    static final String FORMAT = "json";

    /** An object that lies deeper is one field, as an array is. */
    private static final int DEPTH_MAX = 5;

    private final String text;
    private final Fields fields = new Fields();
    private int next;

    private JsonLine(String text, int start) {
        this.text = text;
        this.next = start;
    }

    /**
     * Whether the text from this index on is an object; if not, the builder is unchanged.
     *
     * @param takesMessage false if the builder has its message
     */
    static boolean read(String text, int start, Draft draft, Times times, boolean takesMessage) {
        if (Chars.at(text, start) != '{' || Chars.at(text, Chars.blanksEnd(text, start + 1)) != '"') {
            return false;
        }
        JsonLine json = new JsonLine(text, start);
        boolean isWhole = json.object("", 1) && Chars.blanksEnd(text, json.next) == text.length();
        if (!isWhole && !(takesMessage && json.fields.hasMessage())) {
            return false;
        }
        json.fields.giveTo(draft, times, takesMessage);
        if (takesMessage && !json.fields.hasMessage()) {
            draft.message = new JsonLine(text, start).names();
            draft.isSubstitute = true;
        }
        if (takesMessage && json.fields.wraps()) {
            draft.wrapper("docker");
        } else {
            draft.format(FORMAT);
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
        if (Chars.at(text, next) == '{' && depth < DEPTH_MAX && name.length() < Draft.NAME_CHARS_MAX) {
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
                next = Math.min(text.length() - 1, Chars.quoteEnd(text, next + 1));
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
            next = Chars.blanksEnd(text, next);
            skipValue();
            skip(',');
        }
        return Chars.firstLine(names.toString());
    }

    /** Reads on after the opening quote. */
    private String string() {
        int start = next;
        int end = Chars.quoteEnd(text, start);
        next = end + 1;
        return Chars.unescaped(text, start, end);
    }

    private boolean skip(char expected) {
        next = Chars.blanksEnd(text, next);
        boolean found = Chars.at(text, next) == expected;
        next += found ? 1 : 0;
        return found;
    }
}
