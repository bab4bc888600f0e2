package io.synap.extension.text;

/** Truncates strings. Stateless. */
public final class TextTruncation {
    private static final int TEXT_BYTES_MAX = 240;
    private static final int HASH_DIGITS = 16;

    private TextTruncation() {}

    /** Returns at most {@code charsMax} characters, without splitting a surrogate pair. */
    public static String truncate(String text, int charsMax) {
        return text.length() <= charsMax
                ? text
                : text.substring(0, Character.isHighSurrogate(text.charAt(charsMax - 1)) ? charsMax - 1 : charsMax);
    }

    /** Like {@link #truncate}, but appends an ellipsis if the text was truncated. */
    public static String abridge(String text, int charsMax) {
        return text.length() <= charsMax ? text : truncate(text, charsMax) + "…";
    }

    /**
     * Returns at most {@code charsMax} characters, which must be more than 17. A longer text ends with an ellipsis and
     * 64 bits of its hash, so that different texts stay distinct.
     */
    public static String truncateWithHash(String text, int charsMax) {
        if (text.length() <= charsMax) {
            return text;
        }
        String suffix = "…" + Sha256.hex(text).substring(0, HASH_DIGITS);
        return truncate(text, charsMax - suffix.length()) + suffix;
    }

    /** Abridges the text to one short line, replacing control characters with spaces. */
    public static String line(String text) {
        return line(text, TEXT_BYTES_MAX);
    }

    public static String line(String text, int bytesMax) {
        StringBuilder line = new StringBuilder();
        for (int i = 0, bytes = 0; i < text.length(); ) {
            int codePoint = text.codePointAt(i);
            i += Character.charCount(codePoint);
            bytes += bytesInJson(codePoint);
            if (bytes > bytesMax) {
                return line.append('…').toString();
            }
            line.appendCodePoint(
                    switch (Character.getType(codePoint)) {
                        case Character.CONTROL,
                                Character.FORMAT,
                                Character.SURROGATE,
                                Character.LINE_SEPARATOR,
                                Character.PARAGRAPH_SEPARATOR -> ' ';
                        default -> codePoint;
                    });
        }
        return line.toString();
    }

    /**
     * Returns the size of a code point in a UTF-8 JSON string. A supplementary code point is written as two six-byte
     * escapes.
     */
    public static int bytesInJson(int codePoint) {
        if (codePoint < 0x80) {
            return codePoint == '"' || codePoint == '\\' ? 2 : 1;
        }
        return codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 12;
    }
}
