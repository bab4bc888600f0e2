/**
 * Live subscriptions as server-sent events, over a plain GET. Reading order: {@code SseRoutes}, {@code SseStream},
 * {@code SseStreamRegistry}.
 */
@NullMarked
package io.synap.server.transport.sse;

import org.jspecify.annotations.NullMarked;
