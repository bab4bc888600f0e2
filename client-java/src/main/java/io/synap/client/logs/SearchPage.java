package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;

/**
 * The records that a search has found. Immutable.
 *
 * @param cursor for {@link LogFilter#after}; empty on the last page
 * @param partial whether matches can be missing, because the index is not complete or the search took too long
 */
public record SearchPage(List<LogRecord> records, Optional<String> cursor, boolean partial) {
    static SearchPage read(Value json) {
        Value metadata = json.get("metadata");
        return new SearchPage(
                LogResponseDecoder.list(json.get("data"), LogRecord::read),
                metadata.get("cursor").textIfAny(),
                metadata.get("partial").flag() || metadata.get("timed_out").flag());
    }
}
