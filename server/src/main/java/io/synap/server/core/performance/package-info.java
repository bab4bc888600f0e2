/**
 * The performance monitor: it compares readings of the server's counters with thresholds and baselines. No request passes it.
 * Start with {@link PerformanceMonitor}.
 */
@NullMarked
package io.synap.server.core.performance;

import org.jspecify.annotations.NullMarked;
