package io.synap.logs.query.index;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;

/**
 * The indexing lag of a project. Immutable.
 *
 * @param batches events of up to 500 records that are not indexed
 * @param millis for how long the oldest of them has waited, without those of earlier days that are backfilled
 */
public record LogIndexLag(LogIndexStatus status, long batches, long millis) {
    /** Returns the API representation. */
    public ObjectNode json() {
        return SnakeCaseJson.object()
                .put("state", status.state().text())
                .put("reason", status.reason().isEmpty() ? null : status.reason())
                .put("behind_batches", batches)
                .put("behind_ms", millis);
    }
}
