package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Locale;
import java.util.Map;

/** Text decoding helpers shared by all ingest protocols. Stateless. */
public final class IngestTextDecoder {
    /** The size limit of one text as it is sent. It bounds the heap that decoding needs. */
    public static final int BYTES_MAX = 1 << 20;

    private IngestTextDecoder() {}

    /**
     * Bytes that are not UTF-8 become the replacement character.
     *
     * @throws SynapException MALFORMED if the text exceeds {@link #BYTES_MAX}
     */
    static String decode(byte[] bytes, int from, int to) {
        return new String(bytes, from, checkLength(to - from), UTF_8);
    }

    /** Returns the length of a text, or throws MALFORMED if it exceeds {@link #BYTES_MAX}. */
    static int checkLength(int length) {
        if (length > BYTES_MAX) {
            throw malformed("a text has more than " + BYTES_MAX + " bytes; split it, or upload the log as a file");
        }
        return length;
    }

    /**
     * Builds a line without its trailing newline. Multi-line text counts as a complete entry; shippers that tail files
     * send a stack trace line by line.
     */
    static RawLogLine line(
            String text, String stream, long timeNanos, Map<String, String> attributes, boolean isCompleteEntry) {
        int end = text.length() - (text.endsWith("\r\n") ? 2 : text.endsWith("\n") ? 1 : 0);
        String line = text.substring(0, end);
        return new RawLogLine(
                line, stream, Math.max(0, timeNanos), attributes, isCompleteEntry || line.indexOf('\n') >= 0);
    }

    public static String contentType(ExtensionRequest request) {
        return request.header("content-type").toLowerCase(Locale.ROOT);
    }

    static SynapException malformed(String message) {
        return new SynapException(ErrorCode.MALFORMED, message);
    }
}
