package io.synap.bench.server;

import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;

/** Reads Synap's {@code /metrics}. Thread-safe, no state. */
public final class MetricsScraper {
    private MetricsScraper() {}

    /** The value of the line that starts with the series' name and labels. */
    public static double value(int httpPort, String series) throws IOException {
        return parse(new BenchHttpClient(httpPort).text("/metrics"), series);
    }

    static double parse(String page, String series) {
        return page.lines()
                .filter(line -> line.startsWith(series + " "))
                .mapToDouble(line ->
                        Double.parseDouble(line.substring(series.length() + 1).strip()))
                .findFirst()
                .orElseThrow(() -> new MeasurementException("no " + series + " in /metrics"));
    }
}
