package io.synap.cli.command;

import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/** Reads the lines of a text in any encoding, and converts them to UTF-8. Confined to its owner. */
public final class InputLineReader {
    static final int LINE_BYTES_MAX = 64 * 1024 * 1024;

    private final InputStream in;
    private final byte[] buffer = new byte[64 * 1024];
    private final boolean isText;
    private TextEncoding encoding;
    private byte[] lineEnd;
    private long lineNumber;
    private int position;
    private int limit;

    public InputLineReader(InputStream in, InputEncoding configured) {
        this.in = in;
        this.isText = !configured.isBinary();
        this.encoding = configured.declared();
        this.lineEnd = lineEndOf(encoding.charset());
    }

    /** Leaves out the byte order mark that some encoders write. Those charsets that only decode extend ASCII. */
    private static byte[] lineEndOf(Charset charset) {
        Charset encoder = charset.canEncode() ? charset : StandardCharsets.US_ASCII;
        byte[] two = "\n\n".getBytes(encoder);
        return Arrays.copyOfRange(two, "\n".getBytes(encoder).length, two.length);
    }

    /**
     * Returns the next line that is not blank, without the line end; empty at the end of the input.
     *
     * @throws IllegalArgumentException if the line is too long or is not text; the message has its number
     */
    public Optional<byte[]> next() {
        Optional<byte[]> line = nextOrBlank();
        while (line.isPresent() && isBlank(line.get())) {
            line = nextOrBlank();
        }
        return line;
    }

    /** As {@link #next}, but also returns a blank line. */
    public Optional<byte[]> nextOrBlank() {
        try {
            byte[] line = read();
            return line.length == 0 ? Optional.empty() : Optional.of(strip(isText ? toUtf8(line) : line));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The next line with its line end, if it has one; empty at the end of the input. */
    private byte[] read() throws IOException {
        Line line = new Line();
        lineNumber++;
        int octet = readByte();
        while (octet >= 0) {
            line.write(octet);
            // A byte order mark determines the bytes of the line terminator.
            if (lineNumber == 1 && line.size() <= TextEncoding.MARK_BYTES_MAX && isText) {
                encoding = encoding.orMarkOf(line.toByteArray(), line.size());
                lineEnd = lineEndOf(encoding.charset());
            }
            if (octet == lineEnd[lineEnd.length - 1] && line.endsWith(lineEnd)) {
                break;
            }
            if (line.size() > LINE_BYTES_MAX) {
                throw new IllegalArgumentException(
                        "line " + lineNumber + " holds more than " + LINE_BYTES_MAX + " bytes");
            }
            octet = readByte();
        }
        return line.toByteArray();
    }

    /** Returns the next byte, or -1 at the end. A {@code BufferedInputStream} would take a lock for each byte. */
    private int readByte() throws IOException {
        if (position >= limit) {
            limit = in.read(buffer);
            position = 0;
        }
        return position < limit ? buffer[position++] & 0xff : -1;
    }

    /** A buffer whose last bytes can be compared. Unlike ByteArrayOutputStream, it takes no lock for each byte. */
    private static final class Line {
        private byte[] bytes = new byte[256];
        private int count;

        void write(int octet) {
            if (count == bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.min(2 * count, LINE_BYTES_MAX + 1));
            }
            bytes[count++] = (byte) octet;
        }

        int size() {
            return count;
        }

        byte[] toByteArray() {
            return Arrays.copyOf(bytes, count);
        }

        /** Matches only at multiples of the terminator's length, which are the code unit boundaries. */
        boolean endsWith(byte[] end) {
            return count % end.length == 0 && Arrays.equals(bytes, count - end.length, count, end, 0, end.length);
        }
    }

    private byte[] toUtf8(byte[] line) {
        try {
            String text = encoding.decodeText(line);
            return text.getBytes(StandardCharsets.UTF_8);
        } catch (NotTextException e) {
            throw new IllegalArgumentException(
                    "line " + lineNumber + ": " + e.getMessage()
                            + "; set the encoding of the input, such as --encoding "
                            + (e.isNul() ? "UTF-16LE or --encoding binary" : "windows-1252"),
                    e);
        }
    }

    private static boolean isBlank(byte[] line) {
        for (byte octet : line) {
            if (octet != ' ' && octet != '\t' && octet != '\r' && octet != '\n') {
                return false;
            }
        }
        return true;
    }

    private static byte[] strip(byte[] line) {
        int end = line.length;
        while (end > 0 && (line[end - 1] == '\n' || line[end - 1] == '\r')) {
            end--;
        }
        return Arrays.copyOf(line, end);
    }

    /** The number of the last line, starting with 1. */
    public long lineNumber() {
        return lineNumber;
    }

    /** Whether input is available without waiting. */
    public boolean isReady() {
        try {
            return position < limit || in.available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
