package io.synap.monitoring.replay;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.Locale;
import java.util.Map;

/**
 * The redacted headers and body of a request or a response. Immutable.
 *
 * @param body decompressed
 * @param truncated whether the real body was longer
 * @param binary whether the body was left out, because it is no text
 */
record RedactedHttpMessage(Map<String, String> headers, String body, boolean truncated, boolean binary) {
    /** The Content-Type without its parameters; empty if it has none. */
    String mediaType() {
        return headers.getOrDefault("content-type", "").split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
    }

    /** @param prefix of the names of the fields */
    ObjectNode addTo(ObjectNode json, String prefix) {
        json.set(prefix + "headers", SnakeCaseJson.tree(headers));
        return json.put(prefix + "body", body)
                .put(prefix + "body_truncated", truncated)
                .put(prefix + "body_binary", binary);
    }
}
