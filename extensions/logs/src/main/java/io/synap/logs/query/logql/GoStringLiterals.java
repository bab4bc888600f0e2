package io.synap.logs.query.logql;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Parses and formats Go string literals. Stateless. */
final class GoStringLiterals {
    private static final String ESCAPE_LETTERS = "abfnrtv\\\"";
    private static final String ESCAPED_CHARS = "\007\b\f\n\r\t\013\\\"";

    private GoStringLiterals() {}

    /** The index after the string that starts here with a double quote or a backtick; -1 if it has no end. */
    static int findEnd(String text, int start) {
        char quote = text.charAt(start);
        int next = start + 1;
        while (next < text.length() && text.charAt(next) != quote) {
            if (quote == '"' && text.charAt(next) == '\n') {
                return -1;
            }
            next += quote == '"' && text.charAt(next) == '\\' ? 2 : 1;
        }
        return next < text.length() ? next + 1 : -1;
    }

    /**
     * Decodes a quoted literal.
     *
     * @throws IllegalArgumentException for an unknown escape
     */
    static String unquote(String quoted) {
        String text = quoted.substring(1, quoted.length() - 1);
        if (quoted.charAt(0) == '`' || text.indexOf('\\') < 0) {
            return text;
        }
        // Decode to bytes, because escapes can encode individual bytes of a UTF-8 character.
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int next = 0;
        for (int escape = text.indexOf('\\'); escape >= 0; escape = text.indexOf('\\', next)) {
            bytes.writeBytes(text.substring(next, escape).getBytes(StandardCharsets.UTF_8));
            next = unescape(text, escape + 1, bytes);
        }
        bytes.writeBytes(text.substring(next).getBytes(StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    static String quote(String value) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < value.length(); i++) {
            char character = value.charAt(i);
            int escapeIndex = ESCAPED_CHARS.indexOf(character);
            if (escapeIndex >= 0) {
                quoted.append('\\').append(ESCAPE_LETTERS.charAt(escapeIndex));
            } else if (character < ' ' || character == 127) {
                quoted.append("\\x").append(HexFormat.of().toHexDigits((byte) character));
            } else {
                quoted.append(character);
            }
        }
        return quoted.append('"').toString();
    }

    private static int unescape(String text, int position, ByteArrayOutputStream bytes) {
        char letter = text.charAt(position);
        if (ESCAPE_LETTERS.indexOf(letter) >= 0) {
            bytes.write(ESCAPED_CHARS.charAt(ESCAPE_LETTERS.indexOf(letter)));
            return position + 1;
        }
        boolean isOctal = LogQlLexer.isDigit(letter);
        int digits = switch (letter) {
            case 'x' -> 2;
            case 'u' -> 4;
            case 'U' -> 8;
            default -> isOctal ? 3 : 0;
        };
        int start = isOctal ? position : position + 1;
        int radix = isOctal ? 8 : 16;
        boolean isValid = digits > 0
                && start + digits <= text.length()
                && text.substring(start, start + digits)
                        .chars()
                        .allMatch(character -> Character.digit(character, radix) >= 0);
        long code = isValid ? Long.parseLong(text, start, start + digits, radix) : Long.MAX_VALUE;
        if (code > (digits < 4 ? 255 : Character.MAX_CODE_POINT)) {
            throw new IllegalArgumentException(
                    "invalid char escape \\" + letter + "; write \\\\ for a backslash, or put the text in backticks");
        }
        if (digits < 4) {
            bytes.write((int) code);
        } else {
            bytes.writeBytes(Character.toString((int) code).getBytes(StandardCharsets.UTF_8));
        }
        return start + digits;
    }
}
