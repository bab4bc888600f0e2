/**
 * Traces for OpenTelemetry: a span for each request, and for its wait until the log is synced.
 *
 * <p>Start with {@link RequestTracer}. Without the environment variables {@code OTEL_…} nothing is created.
 */
@NullMarked
package io.synap.server.core.tracing;

import org.jspecify.annotations.NullMarked;
