package io.synap.server.core.performance;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.metrics.HistogramSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The counters, gauges and histograms that clients record. They are only in memory. Thread-safe, and quick enough for an event loop. */
public final class CustomMetrics {
    public static final String COUNTER = "counter";
    public static final String GAUGE = "gauge";
    public static final String HISTOGRAM = "histogram";
    public static final int VALUE_COUNT_MAX = 1000;
    public static final int BUCKETS_MAX = 30;

    /** The prefix of a custom metric's name in baselines and alert rules. */
    static final String PREFIX = "custom.";

    static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_]{0,63}");

    private static final int METRICS_MAX = 100;
    private static final int LABELS_MAX = 8;
    /** Bounds the values, so that their sums stay finite. */
    private static final double VALUE_MAX = 1e18;

    private static final String TOTAL_SUFFIX = "_total";
    /** The suffixes that Prometheus and OpenMetrics reserve. */
    private static final Pattern RESERVED_SUFFIX = Pattern.compile(".*_(total|count|sum|bucket|created)");

    private static final Pattern LABEL = Pattern.compile("(?!(le|quantile)$)[a-z][a-z0-9_]{0,31}");
    private static final Pattern LABEL_VALUE = Pattern.compile("[^\\p{Cc}\\p{Cs}]{0,100}");
    private static final Pattern HELP = Pattern.compile("[^\\p{Cc}\\p{Cs}]{0,200}");
    private static final List<Double> DEFAULT_BUCKETS =
            List.of(1.0, 2.5, 5.0, 10.0, 25.0, 50.0, 100.0, 250.0, 500.0, 1000.0, 2500.0, 5000.0, 10_000.0);

    /**
     * The values to record in one series. The first change creates the metric.
     *
     * @param help empty to keep the current help text
     * @param buckets the bounds of a histogram; empty for the existing or default bounds
     */
    public record Change(
            String name,
            String type,
            String help,
            List<Double> buckets,
            Map<String, String> labels,
            List<Double> values) {}

    /**
     * An immutable snapshot of a metric. Every series is stored as a histogram; for a counter or gauge it has no bucket
     * bounds, and its sum is the value.
     */
    public record Metric(
            String name, String type, String help, Map<SortedMap<String, String>, HistogramSnapshot> series) {
        /** The milliseconds of one unit; 0 unless it is a histogram of durations. */
        double millisPerUnit() {
            return type.equals(HISTOGRAM) ? millisPerUnitOf(name) : 0;
        }
    }

    /** Guarded by the enclosing object. */
    private static final class Entry {
        final String type;
        final List<Double> buckets;
        final HistogramSnapshot empty;
        final Map<SortedMap<String, String>, HistogramSnapshot> series = new HashMap<>();
        String help = "Recorded by a client.";

        Entry(String type, List<Double> buckets) {
            this.type = type;
            this.buckets = buckets;
            this.empty = HistogramSnapshot.empty(toDoubleArray(buckets));
        }
    }

    private final int seriesMax;

    // Guarded by this.
    private final Map<String, Entry> metrics = new TreeMap<>();
    private int seriesCount;

    CustomMetrics(int seriesMax) {
        this.seriesMax = seriesMax;
    }

    static double millisPerUnitOf(String name) {
        if (name.endsWith("_seconds")) {
            return 1000;
        }
        return name.endsWith("_ms") || name.endsWith("_milliseconds") ? 1 : 0;
    }

    /**
     * Adds to a counter, sets a gauge, or counts values in a histogram. Returns the state of the series.
     *
     * @throws SynapException INVALID_ARGUMENT or LIMIT_REACHED; nothing has changed then
     */
    public HistogramSnapshot record(Change change) {
        validateChange(change);
        SortedMap<String, String> labels = labels(change.labels());
        double[] values = toDoubleArray(change.values());
        synchronized (this) {
            Entry entry = validateOrCreateEntry(change, metrics.get(change.name()));
            HistogramSnapshot before = entry.series.get(labels);
            if (before == null) {
                if (seriesCount >= seriesMax) {
                    throw limitError(
                            "the custom metrics have " + seriesMax + " series (performance.custom_series_max)");
                }
                seriesCount++;
            }
            HistogramSnapshot after = (before == null || entry.type.equals(GAUGE) ? entry.empty : before).with(values);
            entry.series.put(labels, after);
            entry.help = change.help().isBlank() ? entry.help : change.help().strip();
            metrics.put(change.name(), entry);
            return after;
        }
    }

    private Entry validateOrCreateEntry(Change change, @Nullable Entry existing) {
        if (existing != null) {
            if (!existing.type.equals(change.type())) {
                throw invalid(change.name() + " is a " + existing.type + "; delete it to change its type");
            }
            if (!change.buckets().isEmpty() && !change.buckets().equals(existing.buckets)) {
                throw invalid(change.name() + " has other buckets; delete it to change them");
            }
            return existing;
        }
        // In OpenMetrics, a counter's family name omits the _total suffix.
        String conflictingName =
                change.type().equals(COUNTER) ? withoutTotal(change.name()) : change.name() + TOTAL_SUFFIX;
        if (metrics.containsKey(conflictingName)) {
            throw invalid(change.name() + " would be confused with the metric " + conflictingName);
        }
        if (metrics.size() >= METRICS_MAX) {
            throw limitError("there are " + METRICS_MAX + " custom metrics");
        }
        if (!change.type().equals(HISTOGRAM) || !change.buckets().isEmpty()) {
            return new Entry(change.type(), change.buckets());
        }
        // The default bounds are milliseconds; convert them if the metric's name ends with _seconds.
        double unit = Math.max(1, millisPerUnitOf(change.name()));
        return new Entry(
                HISTOGRAM, DEFAULT_BUCKETS.stream().map(bound -> bound / unit).toList());
    }

    private static String withoutTotal(String name) {
        return name.substring(0, name.length() - TOTAL_SUFFIX.length());
    }

    private static void validateChange(Change change) {
        String name = change.name();
        if (!NAME.matcher(name).matches()) {
            throw invalid(
                    "the name of a metric has up to 64 lower-case letters, digits and _, and starts with a letter");
        }
        if (!List.of(COUNTER, GAUGE, HISTOGRAM).contains(change.type())) {
            throw invalid("type must be counter, gauge or histogram");
        }
        boolean isCounter = change.type().equals(COUNTER);
        if (isCounter && !name.endsWith(TOTAL_SUFFIX)) {
            throw invalid("the name of a counter ends with _total, as in " + name + TOTAL_SUFFIX);
        }
        if (RESERVED_SUFFIX.matcher(isCounter ? withoutTotal(name) : name).matches()) {
            throw invalid("_total is only for the end of a counter, and Prometheus reserves _count, _sum, _bucket and"
                    + " _created");
        }
        if (!HELP.matcher(change.help()).matches()) {
            throw invalid("help is one line of at most 200 characters");
        }
        checkNumbers(change);
    }

    private static void checkNumbers(Change change) {
        List<Double> buckets = change.buckets();
        if (!change.type().equals(HISTOGRAM) && (change.values().size() != 1 || !buckets.isEmpty())) {
            throw invalid("a " + change.type() + " takes one value and no buckets");
        }
        double min = change.type().equals(GAUGE) ? -VALUE_MAX : 0;
        if (change.values().isEmpty()
                || !change.values().stream().allMatch(value -> value >= min && value <= VALUE_MAX)) {
            throw invalid("a " + change.type() + " takes values from " + (min < 0 ? "-1e18" : "0") + " to 1e18");
        }
        if (!buckets.stream().allMatch(value -> value >= 0 && value <= VALUE_MAX)
                || IntStream.range(1, buckets.size()).anyMatch(i -> buckets.get(i) <= buckets.get(i - 1))) {
            throw invalid("buckets must ascend, from 0 to 1e18");
        }
    }

    /** Validates and sorts labels. Empty values are dropped, because Prometheus treats them as absent. */
    private static SortedMap<String, String> labels(Map<String, String> rawLabels) {
        if (rawLabels.size() > LABELS_MAX) {
            throw invalid("a series has at most " + LABELS_MAX + " labels");
        }
        rawLabels.forEach((name, value) -> {
            if (!LABEL.matcher(name).matches()) {
                throw invalid("the name of a label has up to 32 lower-case letters, digits and _, starts with a letter,"
                        + " and is not le or quantile");
            }
            if (!LABEL_VALUE.matcher(value).matches()) {
                throw invalid("the label " + name + " must be one line of at most 100 characters");
            }
        });
        SortedMap<String, String> labels = new TreeMap<>(rawLabels);
        labels.values().removeIf(String::isEmpty);
        return labels;
    }

    /** Removes a metric with all its series; false if it does not exist. */
    public synchronized boolean delete(String name) {
        Entry removed = metrics.remove(name);
        seriesCount -= removed == null ? 0 : removed.series.size();
        return removed != null;
    }

    /** Returns all metrics, sorted by name. */
    public synchronized List<Metric> all() {
        List<Metric> all = new ArrayList<>();
        metrics.forEach(
                (name, entry) -> all.add(new Metric(name, entry.type, entry.help, new HashMap<>(entry.series))));
        return all;
    }

    private static double[] toDoubleArray(List<Double> values) {
        double[] array = new double[values.size()];
        Arrays.setAll(array, values::get);
        return array;
    }

    private static SynapException limitError(String reason) {
        return LimitHitCounter.CUSTOM_METRICS.recordRefusal(
                new SynapException(ErrorCode.LIMIT_REACHED, reason + "; delete a metric first"));
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
