package io.synap.bench.row;

import io.synap.bench.report.BenchSamples;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Collects the load generator's CPU cost per server, for a note in the report. Confined to the measuring thread. */
final class GeneratorCosts {
    private final Map<String, List<Double>> byServer = new LinkedHashMap<>();

    void add(String server, double cost) {
        byServer.computeIfAbsent(server, _ -> new ArrayList<>()).add(cost);
    }

    double median(String server) {
        return new BenchSamples(byServer.getOrDefault(server, List.of()))
                .median()
                .orElseThrow();
    }

    double min(String server) {
        return Collections.min(byServer.getOrDefault(server, List.of()));
    }
    /**
     * Lists the cost for each server.
     *
     * @param format a format string that takes the server name and the cost
     */
    String describe(String format, ToDoubleFunction<String> cost) {
        return byServer.keySet().stream()
                .map(server -> String.format(Locale.ROOT, format, server, cost.applyAsDouble(server)))
                .collect(Collectors.joining(", "));
    }
}
