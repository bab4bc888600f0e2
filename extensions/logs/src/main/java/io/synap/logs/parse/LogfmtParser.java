package io.synap.logs.parse;

/** Parses key=value pairs. */
final class LogfmtParser {
    private LogfmtParser() {}

    /**
     * Parses key=value pairs from this index. Returns false and leaves the builder unchanged for other text. Without a
     * message key, the pairs remain the message.
     *
     * @param takesMessage false if the builder already has its message
     */
    static boolean read(
            String text, int start, LogEntryBuilder entryBuilder, TimestampParser times, boolean takesMessage) {
        if (equalsAt(text, start) < 0) {
            return false;
        }
        StructuredLogFields fields = new StructuredLogFields();
        boolean hasQuotedMessage = false;
        int pairs = 0;
        int next = start;
        for (int equals = equalsAt(text, next); equals >= 0; equals = equalsAt(text, next)) {
            String key = text.substring(next, equals);
            boolean isQuoted = CharScanner.at(text, equals + 1) == '"';
            int end = isQuoted ? CharScanner.quoteEnd(text, equals + 2) : CharScanner.wordEnd(text, equals + 1);
            String value = isQuoted ? CharScanner.unescape(text, equals + 2, end) : text.substring(equals + 1, end);
            // The kernel's audit log has msg=audit(…): before its fields.
            boolean isMessage = (key.equals("msg") || key.equals("message")) && (isQuoted || !value.endsWith(":"));
            fields.add(key, value, isMessage);
            hasQuotedMessage |= isMessage && isQuoted;
            pairs++;
            next = CharScanner.blanksEnd(text, end + 1);
        }
        // Without a quoted message, the text must consist only of pairs. A single pair counts only if it is the message
        // or no message is wanted.
        if (!hasQuotedMessage && (next < text.length() || (pairs < 2 && takesMessage && !fields.hasMessage()))) {
            return false;
        }
        fields.applyTo(entryBuilder, times, takesMessage, /* searchesMessage= */ false);
        entryBuilder.setFormatIfAbsent("logfmt");
        return true;
    }

    /** The end of the key that starts here; -1 if none does. */
    static int equalsAt(String text, int start) {
        for (int i = start; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each == '=') {
                return i > start ? i : -1;
            }
            if (each <= ' ' || each == '"' || each == ':' || each == '[' || each == '(' || each == '|') {
                break;
            }
        }
        return -1;
    }
}
