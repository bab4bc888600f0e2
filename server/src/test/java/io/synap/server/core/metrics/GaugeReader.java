package io.synap.server.core.metrics;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads gauges without a scrape, which would also read files of the host. Stateless. */
public final class GaugeReader {
    private GaugeReader() {}

    /** Returns the sum of each named gauge over its labels. Names have no prefix. */
    public static Map<String, Long> read(List<MetricSource> sources, List<String> names) {
        PrometheusFamilies families = new PrometheusFamilies("", Map.of(), (name, failure) -> {
            if (names.contains(name)) {
                throw new AssertionError("the metric " + name + " has failed", failure);
            }
        });
        sources.forEach(families::collect);
        Map<String, Long> sums = new TreeMap<>();
        for (MetricSnapshot family : families.snapshots()) {
            if (family instanceof GaugeSnapshot gauge
                    && names.contains(gauge.getMetadata().getName())) {
                gauge.getDataPoints()
                        .forEach(
                                point -> sums.merge(gauge.getMetadata().getName(), (long) point.getValue(), Long::sum));
            }
        }
        return sums;
    }
}
