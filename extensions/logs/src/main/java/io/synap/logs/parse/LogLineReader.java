package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads log lines, handling gzip, UTF-8, UTF-16, Windows-1252, CRLF and ANSI colours. Lines end at a line feed, or at a
 * carriage return if the start of the log has no line feeds. Leading NUL bytes are skipped, and a sparse hole ends a
 * line. Confined to one thread.
 */
public final class LogLineReader {
    /** The length limit of a line in one record. Longer lines are split into parts. */
    public static final int LINE_BYTES_MAX = 64 << 10;

    /**
     * This many consecutive NUL bytes count as a sparse hole. Holes result from a machine crash, or from truncating a
     * file whose writer keeps its offset.
     */
    public static final int HOLE_BYTES = 64;

    private static final Charset WINDOWS = Charset.forName("windows-1252");
    private static final char REPLACEMENT = '\uFFFD';
    private static final char BYTE_ORDER_MARK = '\uFEFF';
    private static final char NO_BREAK_SPACE = '\u00A0';
    private static final int GUESS_BYTES = 256;
    private static final int GZIP_BYTES = 4 << 10;

    private final InputStream in;
    private final Charset charset;
    private final byte[] terminator;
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

    /** Reads the start of the input, to find its format. */
    public LogLineReader(InputStream input) throws IOException {
        in = decompressed(input);
        buffer = readHead(in);
        limit = buffer.length;
        charset = charsetOf(buffer, limit);
        String start = decodeBytes(buffer, 0, limit, charset);
        terminator = (start.contains("\r") && !start.contains("\n") ? "\r" : "\n").getBytes(charset);
    }

    static InputStream decompressed(InputStream input) throws IOException {
        PushbackInputStream in = new PushbackInputStream(input, 2);
        byte[] start = in.readNBytes(2);
        in.unread(start);
        return Arrays.equals(start, new byte[] {0x1f, (byte) 0x8b}) ? new GZIPInputStream(in, GZIP_BYTES) : in;
    }

    static byte[] readHead(InputStream in) throws IOException {
        byte[] start = new byte[0];
        int length = 0;
        while (length == start.length && length < LINE_BYTES_MAX) {
            start = Arrays.copyOf(start, Math.max(GUESS_BYTES, 4 * length));
            length += in.readNBytes(start, length, start.length - length);
        }
        return length == start.length ? start : Arrays.copyOf(start, length);
    }

    /**
     * The encoding of a log that starts with these bytes. UTF-16 has a byte order mark, or a zero in every second byte of ASCII text.
     */
    public static Charset charsetOf(byte[] buffer, int limit) {
        int pairs = Math.min(limit, GUESS_BYTES) / 2;
        int littleEndianPairs = 0;
        int bigEndianPairs = 0;
        for (int i = 0; i < 2 * pairs; i += 2) {
            littleEndianPairs += buffer[i] > 0 && buffer[i + 1] == 0 ? 1 : 0;
            bigEndianPairs += buffer[i] == 0 && buffer[i + 1] > 0 ? 1 : 0;
        }
        int mark = limit < 2 ? 0 : (buffer[0] & 0xff) << 8 | (buffer[1] & 0xff);
        if (mark == Character.reverseBytes(BYTE_ORDER_MARK) || littleEndianPairs > pairs / 2) {
            return UTF_16LE;
        }
        return mark == BYTE_ORDER_MARK || bigEndianPairs > pairs / 2 ? UTF_16BE : UTF_8;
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
                position += terminator.length;
            }
            int stop = nextTerminatorOrNul();
            boolean stoppedAtNul = isNulAt(stop);
            int end = stoppedAtNul ? stop + terminator.length : stop;
            if (end - position > LINE_BYTES_MAX - length) {
                return takeFullPart(length);
            }
            appendToLine(length, end - position);
            length += end - position;
            // Track the length of the current run of NUL bytes; any text in between resets it.
            nulRunBytes = (stop == position ? nulRunBytes : 0) + end - stop;
            ended = stoppedAtNul ? nulRunBytes == HOLE_BYTES : stop < limit;
            position = Math.min(limit, stop + terminator.length);
        }
        length -= nulRunBytes == HOLE_BYTES ? nulRunBytes : 0;
        return length == 0 && !ended ? null : text(line, 0, length, charset);
    }

    private String takeFullPart(int length) {
        appendToLine(length, LINE_BYTES_MAX - length);
        position += LINE_BYTES_MAX - length;
        int end = lastCharacterBoundary(line, LINE_BYTES_MAX, charset);
        String part = text(line, 0, end, charset);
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
    public static int lastCharacterBoundary(byte[] bytes, int end, Charset charset) {
        if (!charset.equals(UTF_8)) {
            int highByte = bytes[charset.equals(UTF_16LE) ? end - 1 : end - 2] & 0xff;
            return Character.isHighSurrogate((char) (highByte << 8)) ? end - 2 : end;
        }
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
    public static String text(byte[] bytes, int from, int length, Charset charset) {
        return cleaned(decodeWithFallback(bytes, from, length, charset));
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
        int last = index + terminator.length - 1;
        return last < limit && buffer[index] == 0 && buffer[last] == 0;
    }

    private int nextTerminatorOrNul() {
        int last = terminator.length - 1;
        // Skip eight bytes at a time, which keeps UTF-16 aligned. The OR yields the terminator's nonzero byte in either
        // byte order.
        int from = SwarByteSearch.skipWithout(buffer, position, limit, terminator[0] | terminator[last]);
        for (int i = from; i + last < limit; i += terminator.length) {
            if ((buffer[i] == terminator[0] && buffer[i + last] == terminator[last]) || isNulAt(i)) {
                return i;
            }
        }
        return limit;
    }

    /**
     * Decodes a line, falling back from UTF-8 to Windows-1252. The choice is per line, because programs with different
     * encodings can share a file.
     */
    private static String decodeWithFallback(byte[] line, int from, int length, Charset charset) {
        String text = decodeBytes(line, from, length, charset);
        if (text.indexOf(REPLACEMENT) < 0 || !charset.equals(UTF_8)) {
            return text;
        }
        // If re-encoding gives the same bytes, the replacement characters were in the log itself.
        byte[] reencoded = text.getBytes(UTF_8);
        return isMostlyValid(text) || Arrays.equals(reencoded, 0, reencoded.length, line, from, from + length)
                ? text
                : decodeBytes(line, from, length, WINDOWS);
    }

    /**
     * Whether at least half of the non-ASCII characters are valid UTF-8. Truncation can split a UTF-8 character, while
     * Windows-1252 text is rarely valid UTF-8 by chance.
     */
    private static boolean isMostlyValid(String text) {
        int validMinusInvalid = 0;
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            validMinusInvalid += each == REPLACEMENT ? -1 : each >= 0x80 ? 1 : 0;
        }
        return validMinusInvalid >= 0;
    }

    /**
     * Decodes bytes. This is a separate method so that the web console's build can substitute the browser's decoders.
     */
    private static String decodeBytes(byte[] bytes, int from, int length, Charset charset) {
        return new String(bytes, from, length, charset);
    }

    /**
     * Strips colours, trailing carriage returns and a byte order mark, which concatenated files can have on any line.
     */
    private static String cleaned(String text) {
        int from = !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? 1 : 0;
        int end = text.length();
        // A program on Windows that writes CRLF to a text file gives CR, CR and LF.
        while (end > from && text.charAt(end - 1) == '\r') {
            end--;
        }
        return CharScanner.withoutColours(text.substring(from, end).replace(NO_BREAK_SPACE, ' '));
    }
}
