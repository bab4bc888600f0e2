package io.synap.protocol.text;

/** Bytes that are not valid in the expected encoding. The message contains the invalid byte and the text before it. */
public final class NotTextException extends IllegalArgumentException {
    private static final int SHOWN_CHARS = 20;

    private final long line;
    private final int column;
    private final boolean isNul;

    /**
     * @param before the text up to the invalid byte
     */
    NotTextException(String encoding, String before, byte octet) {
        this("byte 0x%02x%s is not %s".formatted(octet, describeContext(before), encoding), before, false);
    }

    private NotTextException(String message, String before, boolean isNul) {
        super(message);
        this.isNul = isNul;
        this.line = 1 + before.chars().filter(character -> character == '\n').count();
        this.column = before.length() - before.lastIndexOf('\n');
    }

    static NotTextException ofNul(String before) {
        return new NotTextException(
                "byte 0x00" + describeContext(before) + " is not text, or is UTF-16 without a byte order mark",
                before,
                true);
    }

    /** Whether the invalid character is NUL. */
    public boolean isNul() {
        return isNul;
    }

    private static String describeContext(String before) {
        String line = before.substring(Math.max(before.lastIndexOf('\n') + 1, before.length() - SHOWN_CHARS));
        return line.isEmpty() ? "" : " after '" + line.replaceAll("\\p{Cntrl}", "?") + "'";
    }

    /** The line of the invalid byte, from 1. */
    public long line() {
        return line;
    }

    /** The column of the invalid byte, from 1. */
    public int column() {
        return column;
    }
}
