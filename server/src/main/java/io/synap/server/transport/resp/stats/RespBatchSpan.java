package io.synap.server.transport.resp.stats;

import io.synap.server.core.logging.RequestLoggingIds;
import io.synap.server.core.tracing.RequestSpan;

/**
 * Identifies a batch in log lines by its tracing span. The request and correlation IDs are empty, because RESP has
 * none.
 */
public record RespBatchSpan(RequestSpan span) implements RequestLoggingIds {
    @Override
    public String requestId() {
        return "";
    }

    @Override
    public String correlationId() {
        return "";
    }
}
