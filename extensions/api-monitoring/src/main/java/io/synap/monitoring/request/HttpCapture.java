package io.synap.monitoring.request;

import io.synap.extension.http.HttpRequestRecord;
import java.util.List;
import java.util.Map;

/**
 * The unredacted headers and bodies of a request and its response, as reported by a service. Immutable.
 *
 * @param query the query string without the question mark
 * @param headers keyed by lower-case name, like {@code responseHeaders}
 */
public record HttpCapture(
        String query, Map<String, String> headers, Body body, Map<String, String> responseHeaders, Body responseBody) {
    /**
     * @param content the text, or Base64-encoded bytes
     * @param truncated whether the original body was longer
     */
    public record Body(String content, boolean base64, boolean truncated) {
        public static final Body EMPTY = new Body("", /* base64= */ false, /* truncated= */ false);
    }

    public record Captured(HttpRequestRecord record, HttpCapture capture) {}

    /** Consumes the captures. Thread-safe. */
    public interface Sink {
        /**
         * Receives the captures of one batch after its records are stored. May block, but must not throw, because the
         * sender would retry the batch.
         */
        void accept(String project, List<Captured> captures);
    }
}
