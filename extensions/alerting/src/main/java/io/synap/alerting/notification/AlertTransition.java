package io.synap.alerting.notification;

import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * An alert has fired, is notified after a delay, or is resolved. Immutable.
 *
 * @param status {@link AlertStateTracker#FIRING} or {@link AlertStateTracker#RESOLVED}
 * @param startedMs since when the condition holds
 * @param suppressed why nobody is notified: {@code silence} or {@code cooldown}; else null
 */
public record AlertTransition(
        String status,
        SortedMap<String, String> labels,
        double value,
        String summary,
        String example,
        long startedMs,
        @Nullable String suppressed) {}
