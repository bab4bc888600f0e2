package io.synap.server.transport.resp.stats;

import io.synap.server.core.logging.RequestLoggingIds;
import io.synap.server.core.tracing.RequestSpan;

/** The span of a batch, and the batch in log lines. The Redis protocol has no ids of requests. */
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
