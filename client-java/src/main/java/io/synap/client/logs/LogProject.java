package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;

/** A log project: a named set of logs with common retention settings. Immutable. */
public record LogProject(
        String id, String name, String description, Duration retention, long retentionBytes, Instant created) {
    static LogProject read(Value json) {
        return new LogProject(
                json.get("id").text(),
                json.get("name").text(),
                json.get("description").text(),
                Duration.ofMillis(json.get("retention_ms").integer()),
                json.get("retention_bytes").integer(),
                LogResponseDecoder.time(json.get("created_ms")));
    }
}
