/** Instruments, the metrics of process and host, and the output for Prometheus. Start with {@link MetricSourceRegistry}.
 *
 * <p>Each feature declares its metrics in its own package, as a {@link MetricSource}. On hot paths each event loop has its own
 * counters ({@link PerEventLoopMetrics}), so that counting is a plain add. A scrape adds them up on another thread.
 */
@NullMarked
package io.synap.server.core.metrics;

import org.jspecify.annotations.NullMarked;
