package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * A chunk of a file, indexed by code unit. JSON and CSV punctuation is one unit in every supported encoding. Immutable.
 */
public final class EncodedText {
    /** The value returned for an index past the end. */
    static final int END = -1;

    /** Whether the file ends with this chunk. */
    final boolean isLastChunk;

    final int unitBytes;
    final int length;

    private final byte[] bytes;
    private final Charset charset;
    private final int highByte;

    public EncodedText(byte[] bytes, int limit, Charset charset, boolean isLastChunk) {
        this.bytes = bytes;
        this.charset = charset;
        this.isLastChunk = isLastChunk;
        unitBytes = charset.equals(UTF_8) ? 1 : 2;
        highByte = charset.equals(StandardCharsets.UTF_16LE) ? 1 : 0;
        length = limit / unitBytes;
    }

    int at(int index) {
        if (index >= length) {
            return END;
        }
        return unitBytes == 1
                ? bytes[index] & 0xff
                : (bytes[2 * index + highByte] & 0xff) << 8 | (bytes[2 * index + 1 - highByte] & 0xff);
    }

    /** The code units of the character that starts at the index; 0 if the index is inside a character. */
    int characterUnitsAt(int index) {
        int unit = at(index);
        if (unitBytes == 2) {
            return Character.isHighSurrogate((char) unit) ? 2 : Character.isLowSurrogate((char) unit) ? 0 : 1;
        }
        // Windows-1252 has long runs of bytes that UTF-8 allows only three times in a row.
        boolean isInside = unit >> 6 == 2
                && (index < 3 || Math.max(at(index - 1), Math.max(at(index - 2), at(index - 3))) >= 0xc0);
        return isInside ? 0 : unit < 0xc0 ? 1 : unit < 0xe0 ? 2 : unit < 0xf0 ? 3 : 4;
    }

    boolean isLineEnd(int index) {
        int unit = at(index);
        return unit == '\n' || unit == '\r' || unit == END;
    }

    /** The end of the line, or of its first {@link LogLineReader#LINE_BYTES_MAX} units. */
    int lineEnd(int from) {
        int end = from;
        while (!isLineEnd(end) && end - from < LogLineReader.LINE_BYTES_MAX) {
            end++;
        }
        return end;
    }

    /** Skips a byte order mark. */
    int skipByteOrderMark(int index) {
        if (at(index) == 0xef && at(index + 1) == 0xbb && at(index + 2) == 0xbf) {
            return index + 3;
        }
        return at(index) == 0xfeff ? index + 1 : index;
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
        return LogLineReader.text(bytes, from * unitBytes, (to - from) * unitBytes, charset);
    }
}
