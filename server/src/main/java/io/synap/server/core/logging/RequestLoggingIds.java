package io.synap.server.core.logging;

import io.synap.server.core.tracing.RequestSpan;
import org.jspecify.annotations.Nullable;

/** The IDs of a request for its log lines. They are read only when a line is logged. */
public interface RequestLoggingIds {
    /** The request ID; empty for none. */
    String requestId();

    /** The ID that correlates the request with other programs' logs; empty for none. */
    String correlationId();

    /** The request's span; null if it is not traced. */
    @Nullable
    RequestSpan span();
}
