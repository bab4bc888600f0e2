package io.synap.server.core.logging;

import io.synap.server.core.tracing.RequestSpan;
import org.jspecify.annotations.Nullable;

/** A request whose IDs are in the lines about it. They are only read when a line is logged. */
public interface RequestLoggingIds {
    /** Empty for none. */
    String requestId();

    /** The ID that correlates the request with other programs' logs; empty for none. */
    String correlationId();

    /** Null if the request is not traced. */
    @Nullable
    RequestSpan span();
}
