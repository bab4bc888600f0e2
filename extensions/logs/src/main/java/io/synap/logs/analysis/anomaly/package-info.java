/**
 * Anomaly and incident detection on a project's log records. No training is needed, because the baseline comes from the
 * same records.
 */
@NullMarked
package io.synap.logs.analysis.anomaly;

import org.jspecify.annotations.NullMarked;
