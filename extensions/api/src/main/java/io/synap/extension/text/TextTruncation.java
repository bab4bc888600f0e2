package io.synap.extension.text;

/** Limits the length of texts. Stateless. */
public final class TextTruncation {
    private static final int TEXT_BYTES_MAX = 240;

    private TextTruncation() {}

    /** The start of a text. It never ends between the halves of a surrogate pair. */
    public static String cut(String text, int charsMax) {
        return text.length() <= charsMax
                ? text
                : text.substring(0, Character.isHighSurrogate(text.charAt(charsMax - 1)) ? charsMax - 1 : charsMax);
    }

    /** As {@link #cut}, with an ellipsis after a text that was longer. */
    public static String abridge(String text, int charsMax) {
        return text.length() <= charsMax ? text : cut(text, charsMax) + "…";
    }

    /** The start of a text, without control characters. */
    public static String line(String text) {
        return line(text, TEXT_BYTES_MAX);
    }

    public static String line(String text, int bytesMax) {
        StringBuilder line = new StringBuilder();
        for (int i = 0, bytes = 0; i < text.length(); ) {
            int point = text.codePointAt(i);
            i += Character.charCount(point);
            bytes += bytesInJson(point);
            if (bytes > bytesMax) {
                return line.append('…').toString();
            }
            line.appendCodePoint(
                    switch (Character.getType(point)) {
                        case Character.CONTROL,
                                Character.FORMAT,
                                Character.SURROGATE,
                                Character.LINE_SEPARATOR,
                                Character.PARAGRAPH_SEPARATOR -> ' ';
                        default -> point;
                    });
        }
        return line.toString();
    }

    public static int bytesInJson(int point) {
        if (point < 0x80) {
            return point == '"' || point == '\\' ? 2 : 1;
        }
        return point < 0x800 ? 2 : point < 0x10000 ? 3 : 12;
    }
}
