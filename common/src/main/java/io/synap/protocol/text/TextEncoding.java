package io.synap.protocol.text;

import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The encoding of a text. A byte order mark overrides it, and nothing else is detected. Immutable. */
public record TextEncoding(Charset charset) {
    public static final TextEncoding UTF_8 = new TextEncoding(StandardCharsets.UTF_8);

    /** The length of the longest byte order mark. */
    public static final int MARK_BYTES_MAX = 4;

    private static final int SECRET_BYTES_MAX = 1 << 20;
    private static final char BYTE_ORDER_MARK = '\ufeff';
    private static final char REPLACEMENT = '\ufffd';

    /** UTF-32LE is first, because its mark starts with that of UTF-16LE. */
    private static final List<Charset> MARKED = List.of(
            StandardCharsets.UTF_32LE,
            StandardCharsets.UTF_32BE,
            StandardCharsets.UTF_16LE,
            StandardCharsets.UTF_16BE,
            StandardCharsets.UTF_8);

    /**
     * Returns the encoding with this charset name; UTF-8 for an empty name. UTF-16 and UTF-32 name no byte order, so
     * they apply only through a mark.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static TextEncoding named(String name) {
        try {
            Charset charset = name.isEmpty() ? StandardCharsets.UTF_8 : Charset.forName(name);
            boolean needsMark = charset.equals(StandardCharsets.UTF_16) || charset.equals(StandardCharsets.UTF_32);
            return needsMark ? UTF_8 : new TextEncoding(charset);
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not an encoding; use for example windows-1252, Shift_JIS or UTF-16LE", e);
        }
    }

    /** Returns the encoding of the byte order mark that the bytes start with, or else this one. */
    public TextEncoding orMarkOf(byte[] bytes, int length) {
        for (Charset each : MARKED) {
            byte[] mark = String.valueOf(BYTE_ORDER_MARK).getBytes(each);
            if (Arrays.equals(bytes, 0, Math.min(length, mark.length), mark, 0, mark.length)) {
                return new TextEncoding(each);
            }
        }
        return this;
    }

    public boolean isUtf8() {
        return charset.equals(StandardCharsets.UTF_8);
    }

    /** Returns the text of a stream in UTF-8. Invalid bytes stay invalid, or become U+FFFD. */
    public InputStream toUtf8(InputStream text) {
        return new Utf8TranscodingStream(text, this);
    }

    /** Decodes a file that is UTF-8 or has a byte order mark, as {@link #decodeText} does. */
    public static String read(byte[] file) {
        return UTF_8.orMarkOf(file, file.length).decodeText(file);
    }

    /**
     * Reads a file that contains only a secret, without trimming white space. Exceptions never reveal any of the
     * content.
     *
     * @throws CharConversionException if the file is not text
     */
    public static String readSecret(Path file) throws IOException {
        return readSecret(file, SECRET_BYTES_MAX);
    }

    /** Reads a secret like {@link #readSecret(Path)}, with a custom file size limit. */
    public static String readSecret(Path file, int bytesMax) throws IOException {
        if (Files.size(file) > bytesMax) {
            throw new IOException("the file " + file + " is too large to hold only a secret");
        }
        try {
            return read(Files.readAllBytes(file));
        } catch (NotTextException e) {
            // The cause is omitted, because its message would reveal part of the secret.
            throw new CharConversionException(
                    "the secret in " + file + " is not text; 'openssl rand -base64 32' makes one"
                            + (e.isNul() ? ", and UTF-16 needs a byte order mark" : ""));
        }
    }

    /** As {@link #decode}, but also refuses NUL, because UTF-16 without a byte order mark can be valid UTF-8. */
    public String decodeText(byte[] bytes) {
        String text = new String(bytes, charset);
        int nul = text.indexOf('\0');
        if (nul >= 0) {
            throw NotTextException.ofNul(text.substring(0, nul));
        }
        return validated(text, bytes);
    }

    /**
     * Decodes the bytes, without a byte-order mark.
     *
     * @throws NotTextException if the bytes are not valid in this encoding
     */
    public String decode(byte[] bytes) {
        return validated(new String(bytes, charset), bytes);
    }

    private String validated(String text, byte[] bytes) {
        // A replacement character is either part of the text or stands for invalid bytes.
        String valid = text.indexOf(REPLACEMENT) < 0 ? text : decodeStrictly(bytes);
        return !valid.isEmpty() && valid.charAt(0) == BYTE_ORDER_MARK ? valid.substring(1) : valid;
    }

    private String decodeStrictly(byte[] bytes) {
        CharsetDecoder decoder = charset.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate((int) Math.ceil(bytes.length * (double) decoder.maxCharsPerByte()));
        CoderResult result = decoder.decode(in, out, true);
        out.flip();
        if (result.isError()) {
            throw new NotTextException(charset.name(), out.toString(), bytes[in.position()]);
        }
        return out.toString();
    }
}
