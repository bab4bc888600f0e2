package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An analysis of records. Immutable.
 *
 * @param status {@code queued}, {@code running}, {@code completed}, {@code failed} or {@code cancelled}
 * @param progress from 0 to 100
 * @param result its summary, patterns, anomalies and so on, as the manual describes them; empty in lists, and unless it is completed
 */
public record Analysis(
        String id,
        String name,
        String status,
        int progress,
        Optional<String> error,
        Instant created,
        OptionalLong records,
        OptionalLong errors,
        Optional<Value> result) {
    static Analysis read(Value json) {
        return new Analysis(
                json.get("id").text(),
                json.get("name").text(),
                json.get("status").text(),
                (int) json.get("progress").integer(),
                json.get("error").textIfAny(),
                LogResponseDecoder.time(json.get("created_ms")),
                json.get("records").integerIfAny(),
                json.get("errors").integerIfAny(),
                Optional.of(json.get("result")).filter(result -> !result.isNull()));
    }
}
