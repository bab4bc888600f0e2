package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Bucket;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.analysis.signal.LoggedException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The records of a service with one exception type and origin. Immutable.
 *
 * @param origin null without a stack trace
 * @param example an excerpt of the first record with the most frequent message
 */
public record ExceptionGroup(
        String service, String type, @Nullable String origin, long count, long firstMs, long lastMs, String example) {
    static List<ExceptionGroup> of(List<ServiceSignals.Service> services, int limit) {
        Map<List<String>, ExceptionGroup> groups = new LinkedHashMap<>();
        for (ServiceSignals.Service service : services) {
            for (SignalSeries series : service.seriesOf(Signal.MESSAGE).stream()
                    .sorted(Comparator.comparingLong(message -> -message.total.count()))
                    .toList()) {
                LoggedException thrown = series.exception;
                if (thrown != null && !thrown.type().isEmpty()) {
                    Bucket total = series.total;
                    groups.merge(
                            List.of(service.name, thrown.type(), thrown.origin()),
                            new ExceptionGroup(
                                    service.name,
                                    thrown.type(),
                                    thrown.origin().isEmpty() ? null : thrown.origin(),
                                    total.count(),
                                    total.first(),
                                    total.last(),
                                    total.text),
                            ExceptionGroup::plus);
                }
            }
        }
        return groups.values().stream()
                .sorted(Comparator.comparingLong(group -> -group.count))
                .limit(limit)
                .toList();
    }

    private ExceptionGroup plus(ExceptionGroup other) {
        return new ExceptionGroup(
                service,
                type,
                origin,
                count + other.count,
                Math.min(firstMs, other.firstMs),
                Math.max(lastMs, other.lastMs),
                example);
    }
}
