package io.synap.alerting.notification;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A change of one alert: it fired, its suppressed notification became due, or it was resolved. Immutable.
 *
 * @param status {@link AlertStateTracker#FIRING} or {@link AlertStateTracker#RESOLVED}
 * @param startedMs when the condition started to hold
 * @param suppressed why no notification is sent ({@code silence} or {@code cooldown}); null if one is sent
 * @param counted null unless the value is a count of log records
 */
public record AlertTransition(
        String status,
        SortedMap<String, String> labels,
        double value,
        String summary,
        String example,
        long startedMs,
        @Nullable String suppressed,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable CountedRecords counted) {
    AlertTransition redacted(AlertRedaction redaction, String rule) {
        AlertMatch rest = new AlertMatch(labels, value, summary, example).redacted(redaction, rule);
        return new AlertTransition(
                status, rest.labels(), value, rest.summary(), rest.example(), startedMs, suppressed, counted);
    }

    AlertTransition withText(String newSummary, String newExample) {
        return new AlertTransition(status, labels, value, newSummary, newExample, startedMs, suppressed, counted);
    }
}
