package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a log in UTF-8, without CRLF and ANSI colours. Invalid bytes become U+FFFD. Lines end at a line feed,
 * or at a carriage return if the start of the log has no line feeds. Leading NUL bytes are skipped, and a sparse hole
 * ends a line. Confined to one thread.
 */
public final class LogLineReader {
    /** The length limit of a line in one record. Longer lines are split into parts. */
    public static final int LINE_BYTES_MAX = 64 << 10;

    /**
     * This many consecutive NUL bytes count as a sparse hole. Holes result from a machine crash, or from truncating a
     * file whose writer keeps its offset.
     */
    public static final int HOLE_BYTES = 64;

    private static final char BYTE_ORDER_MARK = '\uFEFF';
    private static final char NO_BREAK_SPACE = '\u00A0';
    private static final int INITIAL_HEAD_BYTES = 256;

    private final InputStream in;
    private final byte terminator;
    /** The read buffer. It is shorter than {@link #LINE_BYTES_MAX} only if it holds the whole input. */
    private final byte[] buffer;
    /** The current line's bytes. The array grows to fit the longest line. */
    private byte[] line = new byte[0];

    private int position;
    private int limit;

    /** The length of the character at the start of {@link #line} that did not fit into the last part. */
    private int carriedBytes;

    private boolean hasRest;
    private boolean isRest;

    /** Reads the start of the input, to find its line terminator. */
    public LogLineReader(InputStream input) throws IOException {
        in = input;
        buffer = readHead(in);
        limit = buffer.length;
        String start = decodeBytes(buffer, 0, limit);
        terminator = (byte) (start.contains("\r") && !start.contains("\n") ? '\r' : '\n');
    }

    static byte[] readHead(InputStream in) throws IOException {
        byte[] start = new byte[0];
        int length = 0;
        while (length == start.length && length < LINE_BYTES_MAX) {
            start = Arrays.copyOf(start, Math.max(INITIAL_HEAD_BYTES, 4 * length));
            length += in.readNBytes(start, length, start.length - length);
        }
        return length == start.length ? start : Arrays.copyOf(start, length);
    }

    /** Returns the next line without its terminator, or the next part of a long line, or null at the end. */
    public @Nullable String next() throws IOException {
        isRest = hasRest;
        hasRest = false;
        int length = carriedBytes;
        carriedBytes = 0;
        int nulRunBytes = 0;
        boolean ended = false;
        while (!ended && (position < limit || fill())) {
            while (length == 0 && isNulAt(position)) {
                position++;
            }
            int stop = nextTerminatorOrNul();
            boolean stoppedAtNul = isNulAt(stop);
            int end = stoppedAtNul ? stop + 1 : stop;
            if (end - position > LINE_BYTES_MAX - length) {
                return takeFullPart(length);
            }
            appendToLine(length, end - position);
            length += end - position;
            // Track the length of the current run of NUL bytes; any text in between resets it.
            nulRunBytes = (stop == position ? nulRunBytes : 0) + end - stop;
            ended = stoppedAtNul ? nulRunBytes == HOLE_BYTES : stop < limit;
            position = Math.min(limit, stop + 1);
        }
        length -= nulRunBytes == HOLE_BYTES ? nulRunBytes : 0;
        return length == 0 && !ended ? null : text(line, 0, length);
    }

    private String takeFullPart(int length) {
        appendToLine(length, LINE_BYTES_MAX - length);
        position += LINE_BYTES_MAX - length;
        int end = lastCharacterBoundary(line, LINE_BYTES_MAX);
        String part = text(line, 0, end);
        carriedBytes = LINE_BYTES_MAX - end;
        System.arraycopy(line, end, line, 0, carriedBytes);
        hasRest = true;
        return part;
    }

    /** Whether the last result of {@link #next} continues the line before it. */
    public boolean isRest() {
        return isRest;
    }

    /** Returns {@code end}, or the start of the character that it splits. At least three bytes must precede it. */
    public static int lastCharacterBoundary(byte[] bytes, int end) {
        for (int back = 1; back <= 3; back++) {
            // The leading ones of a byte give the length of the character that it starts; one means that it starts
            // none.
            int leadingOnes = Integer.numberOfLeadingZeros(~bytes[end - back] << 24);
            if (leadingOnes != 1) {
                return leadingOnes > back ? end - back : end;
            }
        }
        return end;
    }

    /** The text of one line without its line feed, for readers that find the ends of lines themselves. */
    public static String text(byte[] bytes, int from, int length) {
        return cleaned(decodeBytes(bytes, from, length));
    }

    private void appendToLine(int offset, int count) {
        if (offset + count > line.length) {
            line = Arrays.copyOf(line, Math.min(LINE_BYTES_MAX, 2 * (offset + count)));
        }
        System.arraycopy(buffer, position, line, offset, count);
    }

    private boolean fill() throws IOException {
        position = 0;
        limit = in.readNBytes(buffer, 0, buffer.length);
        return limit > 0;
    }

    private boolean isNulAt(int index) {
        return index < limit && buffer[index] == 0;
    }

    private int nextTerminatorOrNul() {
        int index = SwarByteSearch.skipWithout(buffer, position, limit, terminator);
        while (index < limit && buffer[index] != terminator && buffer[index] != 0) {
            index++;
        }
        return index;
    }

    /**
     * Decodes bytes. This is a separate method so that the web console's build can substitute the browser's decoder.
     */
    private static String decodeBytes(byte[] bytes, int from, int length) {
        return new String(bytes, from, length, UTF_8);
    }

    /**
     * Strips colours, trailing carriage returns and a byte order mark, which concatenated files can have on any line.
     */
    public static String cleaned(String text) {
        int from = !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? 1 : 0;
        int end = text.length();
        // A program on Windows that writes CRLF to a text file gives CR, CR and LF.
        while (end > from && text.charAt(end - 1) == '\r') {
            end--;
        }
        return CharScanner.withoutColours(text.substring(from, end).replace(NO_BREAK_SPACE, ' '));
    }
}
