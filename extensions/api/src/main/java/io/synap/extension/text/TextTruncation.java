package io.synap.extension.text;

/** Limits the length of texts. Stateless. */
public final class TextTruncation {
    private static final int TEXT_BYTES_MAX = 240;

    private TextTruncation() {}

    /** The start of a text. It never ends between the halves of a surrogate pair. */
    public static String truncate(String text, int charsMax) {
        return text.length() <= charsMax
                ? text
                : text.substring(0, Character.isHighSurrogate(text.charAt(charsMax - 1)) ? charsMax - 1 : charsMax);
    }

    /** As {@link #truncate}, with an ellipsis after a text that was longer. */
    public static String abridge(String text, int charsMax) {
        return text.length() <= charsMax ? text : truncate(text, charsMax) + "…";
    }

    /** The start of a text, without control characters. */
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

    public static int bytesInJson(int codePoint) {
        if (codePoint < 0x80) {
            return codePoint == '"' || codePoint == '\\' ? 2 : 1;
        }
        return codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 12;
    }
}
