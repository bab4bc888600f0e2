package io.synap.monitoring.replay;

import io.synap.extension.http.DecompressingInputStream;
import io.synap.extension.text.TextTruncation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The prefix of an HTTP body, decoded to text for redaction. Immutable.
 *
 * @param text empty if the body is binary
 */
record HttpBodyText(String text, boolean truncated, boolean binary) {
    private static final int GZIP_MAGIC = 0x1f8b;

    /** The placeholder for a binary part of a multipart body. */
    static final String BINARY = "[binary]";

    private static final Pattern BINARY_TYPE =
            Pattern.compile("(?i)^[^;]*(?:protobuf|grpc|msgpack|cbor|avro|thrift|octet-stream|pdf)");

    /**
     * Matches characters that indicate binary content: control characters other than whitespace and ESC, and the
     * replacement character.
     */
    private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08\\x0e-\\x1a\\x1c-\\x1f\\x{FFFD}]");

    private static final Pattern ENCODED_PART =
            Pattern.compile("(?im)^content-(?:transfer-)?encoding: *(?:base64|quoted-printable|gzip)");
    private static final Pattern EMPTY_LINE = Pattern.compile("\n\r?\n");
    private static final Pattern PART_TYPE = Pattern.compile("(?im)^content-type: *(.*)");
    private static final Pattern BOUNDARY = Pattern.compile("(?i)^multipart/.*?boundary=\"?([^\";]{1,200})");

    /** A part of a multipart body. {@code head} includes the boundary line, the headers and the blank line. */
    record Part(String head, String content, String end) {
        String type() {
            Matcher type = PART_TYPE.matcher(head);
            return type.find() ? type.group(1) : "";
        }
    }

    /**
     * Decodes up to {@code bytesMax} bytes. Detects gzip and deflate by their magic bytes, regardless of the headers.
     */
    static HttpBodyText of(byte[] rawBody, boolean truncated, String contentType, int bytesMax) {
        ByteArrayOutputStream decompressed = new ByteArrayOutputStream();
        boolean isTruncated = truncated;
        try (InputStream in = openDecompressing(rawBody)) {
            byte[] chunk = new byte[4096];
            for (int count = 0; count >= 0 && decompressed.size() <= bytesMax; count = in.read(chunk)) {
                decompressed.write(chunk, 0, count);
            }
        } catch (IOException e) {
            isTruncated = true;
        }
        isTruncated |= decompressed.size() > bytesMax;
        // ISO 8859-1 maps each byte to one char, so the raw bytes can be split with string operations.
        String bytes = TextTruncation.truncate(decompressed.toString(StandardCharsets.ISO_8859_1), bytesMax);
        List<Part> parts = parts(bytes, contentType);
        StringBuilder text = new StringBuilder();
        for (Part part : parts) {
            boolean isEncoded = ENCODED_PART.matcher(part.head()).find();
            text.append(new String(part.head().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
                    .append(
                            isEncoded
                                    ? BINARY
                                    : decode(part.content(), part.type(), isTruncated)
                                            .orElse(BINARY))
                    .append(part.end());
        }
        Optional<String> decoded =
                parts.isEmpty() ? decode(bytes, contentType, isTruncated) : Optional.of(text.toString());
        return new HttpBodyText(decoded.orElse(""), isTruncated, decoded.isEmpty());
    }

    private static InputStream openDecompressing(byte[] rawBody) throws IOException {
        int magic = rawBody.length < 2 ? 0 : ByteBuffer.wrap(rawBody).getChar();
        InputStream in = new ByteArrayInputStream(rawBody);
        return switch (magic) {
            case GZIP_MAGIC -> DecompressingInputStream.gzip(in);
            // These are the zlib headers for the fastest, default and best compression.
            case 0x7801, 0x789c, 0x78da -> DecompressingInputStream.zlib(in);
            default -> in;
        };
    }

    /**
     * Decodes UTF-8, or returns empty for binary content.
     *
     * @param bytes the raw bytes as an ISO 8859-1 string
     */
    private static Optional<String> decode(String bytes, String contentType, boolean isTruncated) {
        CharBuffer text = CharBuffer.allocate(bytes.length());
        // A truncated body may end in the middle of a character, which is not treated as an error.
        boolean isInvalid = StandardCharsets.UTF_8
                .newDecoder()
                .decode(StandardCharsets.ISO_8859_1.encode(bytes), text, !isTruncated)
                .isError();
        boolean isBinary = isInvalid
                || CONTROL.matcher(text.flip()).find()
                || (!bytes.isEmpty() && BINARY_TYPE.matcher(contentType).find());
        return isBinary ? Optional.empty() : Optional.of(text.toString());
    }

    /** Splits a multipart body losslessly, even a truncated one. Returns an empty list for other bodies. */
    static List<Part> parts(String body, String contentType) {
        Matcher boundary = BOUNDARY.matcher(contentType);
        // Fall back to the first line as the boundary, in case the Content-Type header is missing.
        String firstLine = body.startsWith("--") ? body.lines().findFirst().orElse("") : "";
        String delimiter = boundary.find() ? "--" + boundary.group(1).strip() : firstLine;
        // Treat the body as multipart only if it has a boundary of plausible length and a Content-* part header.
        boolean hasParts = delimiter.length() > 2
                && delimiter.length() < 256
                && body.contains(delimiter)
                && body.toLowerCase(Locale.ROOT).contains("\ncontent-");
        List<Part> parts = new ArrayList<>();
        // Splits before each line that starts with the delimiter, without consuming any text.
        for (String part : hasParts ? body.split("(?<=\n)(?=" + Pattern.quote(delimiter) + ")", -1) : new String[0]) {
            Matcher emptyLine = EMPTY_LINE.matcher(part);
            int start = part.startsWith(delimiter) && emptyLine.find() ? emptyLine.end() : 0;
            int end = Math.max(start, part.length() - (part.endsWith("\r\n") ? 2 : part.endsWith("\n") ? 1 : 0));
            parts.add(new Part(part.substring(0, start), part.substring(start, end), part.substring(end)));
        }
        return parts;
    }
}
