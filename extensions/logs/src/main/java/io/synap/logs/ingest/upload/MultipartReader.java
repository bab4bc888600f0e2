package io.synap.logs.ingest.upload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A streaming multipart/form-data reader. As an InputStream it yields the content of the current file. Confined to one
 * thread.
 */
final class MultipartReader extends InputStream {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int HEADER_BYTES_MAX = 8 << 10;
    private static final int PARTS_MAX = 100;
    private static final Pattern BOUNDARY =
            Pattern.compile("(?i);\\s*+boundary=(?:\"([^\"\\r\\n]{1,70})\"|([^\\s;\"]{1,70})(?=$|[\\s;]))");
    private static final Pattern DISPOSITION = Pattern.compile("(?im)^content-disposition:.*+");
    private static final Pattern PARAMETER = Pattern.compile(";\\s*+([\\w*]++)=(?:\"([^\"]*+)\"|([^\\s;]*+))");

    private final InputStream in;
    private final byte[] delimiter;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    /** The bytes from the position to here are content. */
    private int contentEnd;

    private int parts;

    /** @throws SynapException MALFORMED if the type has no boundary */
    MultipartReader(InputStream body, String contentType) {
        Matcher boundary = BOUNDARY.matcher(contentType);
        if (!boundary.find()) {
            throw malformed("its Content-Type has no boundary of 1 to 70 characters");
        }
        in = body;
        delimiter = ("\r\n--" + Objects.requireNonNullElse(boundary.group(1), boundary.group(2))).getBytes(ISO_8859_1);
        // Prepend CRLF, which the first delimiter lacks.
        buffer[limit++] = '\r';
        buffer[limit++] = '\n';
    }

    /**
     * Moves to the next part that has a file name or is called {@code file}.
     *
     * @return its file name, which can be empty; nothing at the end of the body
     */
    Optional<String> nextFile() throws IOException {
        while (true) {
            while (hasContent()) {
                position = contentEnd;
            }
            position += delimiter.length;
            ensureBuffered(2);
            if (buffer[position] == '-' && buffer[position + 1] == '-') {
                return Optional.empty();
            }
            if (++parts > PARTS_MAX) {
                throw malformed("it has more than " + PARTS_MAX + " parts");
            }
            Map<String, String> parameters = parseDisposition(readHeaders());
            // A browser sends an empty file name for a field in which no file is chosen.
            String name = parameters.get("filename");
            if (name == null ? "file".equals(parameters.get("name")) : !name.isEmpty()) {
                return Optional.of(name == null ? "" : name.replace("%22", "\""));
            }
        }
    }

    private String readHeaders() throws IOException {
        byte[] end = {'\r', '\n', '\r', '\n'};
        for (int length = end.length; length <= HEADER_BYTES_MAX; length++) {
            ensureBuffered(length);
            if (Arrays.equals(buffer, position + length - end.length, position + length, end, 0, end.length)) {
                String text = new String(buffer, position, length, UTF_8);
                position += length;
                contentEnd = position;
                return text;
            }
        }
        throw malformed("the headers of a part have more than " + HEADER_BYTES_MAX + " bytes");
    }

    private static Map<String, String> parseDisposition(String headers) {
        Map<String, String> parameters = new HashMap<>();
        Matcher header = DISPOSITION.matcher(headers);
        Matcher parameter = PARAMETER.matcher(header.find() ? header.group() : "");
        while (parameter.find()) {
            parameters.put(
                    parameter.group(1).toLowerCase(Locale.ROOT),
                    Objects.requireNonNullElse(parameter.group(2), parameter.group(3)));
        }
        return parameters;
    }

    @Override
    public int read() throws IOException {
        return hasContent() ? buffer[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !hasContent()) {
            return -1;
        }
        int count = Math.min(length, contentEnd - position);
        System.arraycopy(buffer, position, target, offset, count);
        position += count;
        return count;
    }

    /** Whether the current part has more content before the next delimiter. */
    private boolean hasContent() throws IOException {
        if (position < contentEnd) {
            return true;
        }
        ensureBuffered(delimiter.length);
        int index = position;
        while (index + delimiter.length <= limit
                && !(buffer[index] == '\r'
                        && Arrays.equals(buffer, index, index + delimiter.length, delimiter, 0, delimiter.length))) {
            index++;
        }
        contentEnd = index;
        return position < contentEnd;
    }

    /** Reads until the buffer has this many bytes from the position. */
    private void ensureBuffered(int length) throws IOException {
        if (limit - position >= length) {
            return;
        }
        System.arraycopy(buffer, position, buffer, 0, limit - position);
        limit -= position;
        position = 0;
        contentEnd = 0;
        while (limit < length) {
            int count = in.read(buffer, limit, buffer.length - limit);
            if (count < 0) {
                throw malformed("it ends before its last boundary");
            }
            limit += count;
        }
    }

    private static SynapException malformed(String reason) {
        return new SynapException(ErrorCode.MALFORMED, "the body is not multipart/form-data: " + reason);
    }
}
