package io.synap.monitoring.request;

import io.synap.extension.http.HttpRequestRecord;
import java.util.List;
import java.util.Map;

/**
 * The headers and bodies of a request and its response, as a service has sent them: nothing is redacted yet. Immutable.
 *
 * @param query without the question mark
 * @param headers with names in lower case, as {@code responseHeaders}
 */
public record HttpCapture(
        String query, Map<String, String> headers, Body body, Map<String, String> responseHeaders, Body responseBody) {
    /**
     * @param content the text, or the bytes in Base64
     * @param truncated whether the real body was longer
     */
    public record Body(String content, boolean base64, boolean truncated) {
        public static final Body EMPTY = new Body("", false, false);
    }

    public record Captured(HttpRequestRecord record, HttpCapture capture) {}

    /** Consumes the captures. Thread-safe. */
    public interface Sink {
        /** Gets those of one batch, after its records are stored, on a thread that may wait. It must not throw: the sender would repeat the batch. */
        void accept(String project, List<Captured> captures);
    }
}
