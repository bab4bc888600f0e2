/** The API monitoring extension. Start at {@link io.synap.monitoring.ApiMonitoringExtension}. */
@NullMarked
package io.synap.monitoring;

import org.jspecify.annotations.NullMarked;
