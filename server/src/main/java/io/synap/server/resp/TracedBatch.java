package io.synap.server.resp;

import io.synap.server.logging.LoggedRequest;
import io.synap.server.tracing.RequestSpan;

/** The span of a batch, and the batch in log lines. The Redis protocol has no ids of requests. */
record TracedBatch(RequestSpan span) implements LoggedRequest {
    @Override
    public String requestId() {
        return "";
    }

    @Override
    public String correlationId() {
        return "";
    }
}
