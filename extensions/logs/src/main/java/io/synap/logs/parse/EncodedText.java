package io.synap.logs.parse;

/** A chunk of a file in UTF-8, indexed by byte. Immutable. */
public final class EncodedText {
    /** The value returned for an index past the end. */
    static final int END = -1;

    /** Whether the file ends with this chunk. */
    final boolean isLastChunk;

    final int length;

    private final byte[] bytes;

    public EncodedText(byte[] bytes, int limit, boolean isLastChunk) {
        this.bytes = bytes;
        this.isLastChunk = isLastChunk;
        length = limit;
    }

    int at(int index) {
        return index >= length ? END : bytes[index] & 0xff;
    }

    /** The bytes of the character that starts at the index; 0 if the index is inside a character. */
    int characterUnitsAt(int index) {
        int unit = at(index);
        // Invalid text can have long runs of bytes that UTF-8 allows only three times in a row.
        boolean isInside = unit >> 6 == 2
                && (index < 3 || Math.max(at(index - 1), Math.max(at(index - 2), at(index - 3))) >= 0xc0);
        return isInside ? 0 : unit < 0xc0 ? 1 : unit < 0xe0 ? 2 : unit < 0xf0 ? 3 : 4;
    }

    boolean isLineEnd(int index) {
        int unit = at(index);
        return unit == '\n' || unit == '\r' || unit == END;
    }

    /** The end of the line, or of its first {@link LogLineReader#LINE_BYTES_MAX} bytes. */
    int lineEnd(int from) {
        int end = from;
        while (!isLineEnd(end) && end - from < LogLineReader.LINE_BYTES_MAX) {
            end++;
        }
        return end;
    }

    /** Skips a byte order mark. */
    int skipByteOrderMark(int index) {
        return at(index) == 0xef && at(index + 1) == 0xbb && at(index + 2) == 0xbf ? index + 3 : index;
    }

    int blanksEnd(int from) {
        int end = skipByteOrderMark(from);
        while (end < length && at(end) <= ' ') {
            end = skipByteOrderMark(end + 1);
        }
        return end;
    }

    /** Whether the index lies in a later chunk. */
    boolean needsMoreInput(int index) {
        return index >= length && !isLastChunk;
    }

    String decode(int from, int to) {
        return LogLineReader.text(bytes, from, to - from);
    }
}
