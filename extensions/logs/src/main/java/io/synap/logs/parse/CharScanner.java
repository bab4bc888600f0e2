package io.synap.logs.parse;

import java.util.HexFormat;

/** Scans the characters of a line. An index may be beyond its end. */
public final class CharScanner {
    private static final char ESCAPE = 0x1b;
    private static final int COLOUR_CHARS_MAX = 32;

    private CharScanner() {}

    /** Returns the character at the index, or NUL past the end. */
    static char at(String text, int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }

    static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    static boolean isUpper(char c) {
        return c >= 'A' && c <= 'Z';
    }

    /** Whether the character is an ASCII letter. */
    static boolean isLetter(char c) {
        return (c >= 'a' && c <= 'z') || isUpper(c);
    }

    static int digitsEnd(String text, int from) {
        int next = from;
        while (isDigit(at(text, next))) {
            next++;
        }
        return next;
    }

    static boolean isAlphanumeric(char c) {
        return isLetter(c) || isDigit(c);
    }

    /** The end of digits with an optional fraction. */
    static int decimalEnd(String text, int from) {
        int end = digitsEnd(text, from);
        return end > from && at(text, end) == '.' && isDigit(at(text, end + 1)) ? digitsEnd(text, end + 1) : end;
    }

    static int lettersEnd(String text, int from) {
        int next = from;
        while (isLetter(at(text, next))) {
            next++;
        }
        return next;
    }

    /** The index of the next blank or control character, or the end. */
    static int wordEnd(String text, int from) {
        int next = from;
        while (next < text.length() && text.charAt(next) > ' ') {
            next++;
        }
        return next;
    }

    /** The index of the next character that is neither a blank nor a control character, or the end. */
    static int blanksEnd(String text, int from) {
        int next = Math.min(from, text.length());
        while (next < text.length() && text.charAt(next) <= ' ') {
            next++;
        }
        return next;
    }

    /** The index of the next quote that has no backslash before it, or the end. */
    static int quoteEnd(String text, int from) {
        for (int quote = text.indexOf('"', from); quote >= 0; quote = text.indexOf('"', quote + 1)) {
            int escapesStart = quote;
            while (escapesStart > from && text.charAt(escapesStart - 1) == '\\') {
                escapesStart--;
            }
            if ((quote - escapesStart) % 2 == 0) {
                return quote;
            }
        }
        return text.length();
    }

    /** Returns a substring with JSON escapes decoded. Other backslashes are kept, as in a Windows path. */
    static String unescape(String text, int from, int to) {
        int backslash = text.indexOf('\\', from, to);
        if (backslash < 0) {
            return text.substring(from, to);
        }
        StringBuilder plain = new StringBuilder(to - from);
        int next = from;
        for (; backslash >= 0 && backslash + 1 < to; backslash = text.indexOf('\\', next, to)) {
            plain.append(text, next, backslash);
            int escapeIndex = "\"\\/bfnrt".indexOf(text.charAt(backslash + 1));
            if (text.charAt(backslash + 1) == 'u'
                    && backslash + 6 <= to
                    && hexEnd(text, backslash + 2) >= backslash + 6) {
                next = backslash + 6;
                plain.append((char) Integer.parseInt(text, backslash + 2, next, 16));
            } else {
                next = backslash + (escapeIndex < 0 ? 1 : 2);
                plain.append(escapeIndex < 0 ? '\\' : "\"\\/\b\f\n\r\t".charAt(escapeIndex));
            }
        }
        return plain.append(text, next, to).toString();
    }

    static int hexEnd(String text, int from) {
        int next = from;
        while (HexFormat.isHexDigit(at(text, next))) {
            next++;
        }
        return next;
    }

    static String firstLine(String text) {
        int end = text.indexOf('\n');
        return end < 0 ? text : text.substring(0, end > 0 && text.charAt(end - 1) == '\r' ? end - 1 : end);
    }

    /** Strips ANSI escape sequences that set colours, erase text or move the cursor. */
    static String withoutColours(String text) {
        int escape = text.indexOf(ESCAPE);
        if (escape < 0) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        int next = 0;
        for (; escape >= 0; escape = text.indexOf(ESCAPE, escape + 1)) {
            int end = escape + 2;
            while (end - escape <= COLOUR_CHARS_MAX && at(text, end) >= '0' && at(text, end) <= '?') {
                end++;
            }
            // When tput resets the colours, it also emits ESC ( B to select ASCII.
            if ((at(text, escape + 1) == '[' && isLetter(at(text, end))) || text.startsWith("(B", escape + 1)) {
                plain.append(text, next, escape);
                next = end + 1;
            }
        }
        return plain.append(text, next, text.length()).toString();
    }
}
