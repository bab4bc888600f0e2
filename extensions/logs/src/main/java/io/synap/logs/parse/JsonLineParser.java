package io.synap.logs.parse;

/** Parses a line that is a JSON object. A truncated line keeps the fields before the cut. Confined to one thread. */
final class JsonLineParser {
    static final String FORMAT = "json";

    /** The deepest level that is flattened. A deeper object is kept as one field, like an array. */
    private static final int DEPTH_MAX = 5;

    private final String text;
    private final StructuredLogFields fields = new StructuredLogFields();
    private int position;

    private JsonLineParser(String text, int start) {
        this.text = text;
        this.position = start;
    }

    /**
     * Parses a JSON object at this index. Returns false and leaves the builder unchanged if there is none.
     *
     * @param takesMessage false if the builder already has its message
     */
    static boolean read(
            String text,
            int start,
            LogEntryBuilder entryBuilder,
            TimestampParser timestampParser,
            boolean takesMessage) {
        if (CharScanner.at(text, start) != '{' || CharScanner.at(text, CharScanner.blanksEnd(text, start + 1)) != '"') {
            return false;
        }
        JsonLineParser json = new JsonLineParser(text, start);
        boolean isComplete = json.readObject("", 1) && CharScanner.blanksEnd(text, json.position) == text.length();
        if (!isComplete && !(takesMessage && json.fields.hasMessage())) {
            return false;
        }
        boolean hasMessage =
                json.fields.applyTo(entryBuilder, timestampParser, takesMessage, /* searchesMessage= */ true);
        if (takesMessage && !hasMessage) {
            entryBuilder.message = new JsonLineParser(text, start).messageFromFieldNames();
            entryBuilder.hasSyntheticMessage = true;
        }
        if (takesMessage && json.fields.wrapsLogLine() && !entryBuilder.matchesDefinedFormat) {
            entryBuilder.setWrapperFormat("docker");
        } else {
            entryBuilder.setFormatIfAbsent(FORMAT);
        }
        return true;
    }

    /** Returns false if the object is malformed or truncated. */
    private boolean readObject(String prefix, int depth) {
        position++;
        if (skip('}')) {
            return true;
        }
        do {
            if (!skip('"')) {
                return false;
            }
            String name = readString();
            if (!skip(':') || !readValue(prefix.isEmpty() ? name : prefix + name, depth)) {
                return false;
            }
        } while (skip(','));
        return skip('}');
    }

    private boolean readValue(String name, int depth) {
        if (skip('"')) {
            fields.add(name, readString(), /* mayBeMessage= */ true);
            return true;
        }
        if (CharScanner.at(text, position) == '{'
                && depth < DEPTH_MAX
                && name.length() < LogEntryBuilder.NAME_CHARS_MAX) {
            return readObject(name + ".", depth + 1);
        }
        int start = position;
        skipValue();
        if (position > start && !text.startsWith("null", start)) {
            fields.add(name, text.substring(start, position), /* mayBeMessage= */ false);
        }
        return position > start;
    }

    private void skipValue() {
        for (int open = 0; position < text.length(); position++) {
            char c = text.charAt(position);
            if (c == '"') {
                position = Math.min(text.length() - 1, CharScanner.quoteEnd(text, position + 1));
            } else if (c == '{' || c == '[') {
                open++;
            } else if (open == 0 && (c == ',' || c == '}' || c <= ' ')) {
                return;
            } else if (c == '}' || c == ']') {
                open--;
            }
        }
    }

    /** Builds a synthetic message from the field names, for a well-formed object without a message field. */
    private String messageFromFieldNames() {
        StringBuilder names = new StringBuilder();
        position++;
        while (skip('"')) {
            names.append(names.isEmpty() ? "" : " ").append(readString()).append("=<*>");
            skip(':');
            position = CharScanner.blanksEnd(text, position);
            skipValue();
            skip(',');
        }
        return CharScanner.firstLine(names.toString());
    }

    /** Reads a string whose opening quote has been consumed. */
    private String readString() {
        int start = position;
        int end = CharScanner.quoteEnd(text, start);
        position = end + 1;
        return CharScanner.unescape(text, start, end);
    }

    private boolean skip(char expected) {
        position = CharScanner.blanksEnd(text, position);
        boolean found = CharScanner.at(text, position) == expected;
        position += found ? 1 : 0;
        return found;
    }
}
