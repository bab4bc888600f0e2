/**
 * The performance monitor, which compares readings of the server's counters with thresholds and baselines. It is not on
 * the request path. Start with {@link PerformanceMonitor}.
 */
@NullMarked
package io.synap.server.core.performance;

import org.jspecify.annotations.NullMarked;
