package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.Optional;

/**
 * A link that shows an analysis without a login. Immutable.
 *
 * @param url the secret URL, which the server returns only on creation. It is just a path unless
 *     {@code http.public_url} is set on the server
 */
public record Share(String id, String analysisId, String status, long views, Instant expires, Optional<String> url) {
    static Share read(Value json) {
        return new Share(
                json.get("id").text(),
                json.get("analysis_id").text(),
                json.get("status").text(),
                json.get("views").integer(),
                LogResponseDecoder.time(json.get("expires_ms")),
                json.get("url").textIfAny());
    }

    /** Omits the secret URL, so that it is not logged. */
    @Override
    public String toString() {
        return "Share[" + id + ", " + status + "]";
    }
}
