package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.Optional;

/**
 * A link that shows an analysis without a login. Immutable.
 *
 * @param url the link, which is a secret; the server tells it only when it creates it. It is only a path unless the
 *     server has the setting {@code http.public_url}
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

    /** Without the link, so that it does not end up in a log. */
    @Override
    public String toString() {
        return "Share[" + id + ", " + status + "]";
    }
}
