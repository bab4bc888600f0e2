/**
 * The metrics of the server, and their output for Prometheus.
 *
 * <p>Each event loop has its own counters ({@link KvCounters}, {@link KvTimer}, {@link EventLoopCounters}), which no other
 * thread writes, so that counting is a plain add. A scrape adds them up on another thread. Start with {@link
 * Telemetry}.
 */
@NullMarked
package io.synap.server.core.metrics;

import org.jspecify.annotations.NullMarked;
