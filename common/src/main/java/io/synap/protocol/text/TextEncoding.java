package io.synap.protocol.text;

import java.io.CharConversionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The encoding of a text file, detected from its first bytes: a byte-order mark, or the zero bytes that UTF-16 and
 * UTF-32 put beside ASCII characters. The default is UTF-8. Immutable.
 */
public record TextEncoding(Charset charset) {
    public static final TextEncoding UTF_8 = new TextEncoding(StandardCharsets.UTF_8);

    /** The prefix length that {@link #of} needs, in bytes. */
    public static final int START_BYTES = 4;

    private static final int SECRET_BYTES_MAX = 1 << 20;
    private static final char BYTE_ORDER_MARK = '\ufeff';
    private static final char REPLACEMENT = '\ufffd';

    private static final TextEncoding UTF_16LE = new TextEncoding(StandardCharsets.UTF_16LE);
    private static final TextEncoding UTF_16BE = new TextEncoding(StandardCharsets.UTF_16BE);
    private static final TextEncoding UTF_32LE = new TextEncoding(StandardCharsets.UTF_32LE);
    private static final TextEncoding UTF_32BE = new TextEncoding(StandardCharsets.UTF_32BE);

    /** Detects the encoding from the first bytes of a text. */
    public static TextEncoding of(byte[] text) {
        int length = Math.min(text.length, START_BYTES);
        // Classify each byte: '0' is zero, 'F' is 0xff and 'E' is 0xfe (the bytes of a byte-order mark), and 'x' is any
        // other.
        StringBuilder signature = new StringBuilder(START_BYTES);
        for (int i = 0; i < length; i++) {
            signature.append(
                    switch (text[i]) {
                        case 0 -> '0';
                        case (byte) 0xfe -> 'E';
                        case (byte) 0xff -> 'F';
                        default -> 'x';
                    });
        }
        return switch (signature.toString()) {
            case "FE00", "x000" -> UTF_32LE;
            case "00EF", "000x" -> UTF_32BE;
            case "x0", "x0x", "x0x0" -> UTF_16LE;
            case "0x", "0x0", "0x0x" -> UTF_16BE;
            default -> signature.indexOf("FE") == 0 ? UTF_16LE : signature.indexOf("EF") == 0 ? UTF_16BE : UTF_8;
        };
    }

    /** Detects the encoding of a file's content, and decodes it. */
    public static String read(byte[] file) {
        return of(file).decode(file);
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
                    "the secret in " + file + " is not text; 'openssl rand -base64 32' makes one");
        }
    }

    /**
     * Decodes the bytes, without a byte-order mark.
     *
     * @throws NotTextException if the bytes are not valid in this encoding
     */
    public String decode(byte[] bytes) {
        String text = new String(bytes, charset);
        // A replacement character is either part of the text or stands for invalid bytes.
        String validated = text.indexOf(REPLACEMENT) < 0 ? text : decodeStrictly(bytes);
        return !validated.isEmpty() && validated.charAt(0) == BYTE_ORDER_MARK ? validated.substring(1) : validated;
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
