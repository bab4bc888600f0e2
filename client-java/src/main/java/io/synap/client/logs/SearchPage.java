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
        Value about = json.get("metadata");
        return new SearchPage(
                LogResponseDecoder.list(json.get("data"), LogRecord::read),
                about.get("cursor").textIfAny(),
                about.get("partial").flag() || about.get("timed_out").flag());
    }
}
