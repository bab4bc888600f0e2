package io.synap.protocol.text;

/** Bytes that are not valid in the expected encoding. The message contains the invalid byte and the text before it. */
public final class NotTextException extends IllegalArgumentException {
    private static final int SHOWN_CHARS = 20;

    private final long line;
    private final int column;

    /**
     * @param before the text up to the invalid byte
     */
    NotTextException(String encoding, String before, byte octet) {
        super("byte 0x%02x%s is not %s".formatted(octet, describeContext(before), encoding));
        this.line = 1 + before.chars().filter(character -> character == '\n').count();
        this.column = before.length() - before.lastIndexOf('\n');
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
