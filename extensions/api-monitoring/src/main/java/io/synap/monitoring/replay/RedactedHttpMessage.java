package io.synap.monitoring.replay;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.Locale;
import java.util.Map;

/**
 * The redacted headers and body of a request or response. Immutable.
 *
 * @param body the decompressed body
 * @param truncated whether the original body was longer
 * @param binary whether the body was omitted because it is binary
 */
record RedactedHttpMessage(Map<String, String> headers, String body, boolean truncated, boolean binary) {
    /** Returns the Content-Type without parameters, or an empty string if the header is missing. */
    String mediaType() {
        return headers.getOrDefault("content-type", "").split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
    }

    /** @param prefix the prefix of the JSON field names */
    ObjectNode addTo(ObjectNode json, String prefix) {
        json.set(prefix + "headers", SnakeCaseJson.tree(headers));
        return json.put(prefix + "body", body)
                .put(prefix + "body_truncated", truncated)
                .put(prefix + "body_binary", binary);
    }
}
