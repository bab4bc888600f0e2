package io.synap.protocol.text;

/**
 * Counts the log lines that may have been decoded with the wrong encoding. They have U+FFFD, which replaces invalid
 * bytes, or NUL, as UTF-16 does when it is read as UTF-8. Confined to one thread.
 */
public final class InvalidTextCounter {
    private long lines;
    private boolean isLineCounted;

    /**
     * Takes a line, or a further part of it. Returns whether that has increased the count.
     *
     * @param isRest whether the text continues the line before it
     */
    public boolean add(String text, boolean isRest) {
        isLineCounted &= isRest;
        if (isLineCounted || (text.indexOf('\uFFFD') < 0 && text.indexOf('\0') < 0)) {
            return false;
        }
        isLineCounted = true;
        lines++;
        return true;
    }

    public long lines() {
        return lines;
    }

    /** @param option how the user sets the encoding, such as {@code --encoding} */
    public static String warning(long lines, String option) {
        return "Lines with invalid text (U+FFFD or NUL): " + lines + ". Name the log's encoding with " + option
                + ", such as windows-1252, Shift_JIS, or UTF-16LE for UTF-16 without a byte order mark.";
    }
}
