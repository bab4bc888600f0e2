package io.synap.server.core.metrics;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;

/**
 * Collects the metrics of one scrape as text and adds the configured prefix and labels. Confined to the scraping thread.
 * Names have no prefix here; a family without values is left out.
 *
 * <p>A family that fails is reported and left out; the others are included. Several sources can add to one family.
 */
public final class MetricFamilies {
    /** Receives the values of one family. */
    @FunctionalInterface
    public interface Points<T> {
        /** Adds a value with alternating label names and label values. Values with the same labels are added up. */
        void add(T value, String... labels);
    }

    /** Writes the line or lines of one value. */
    private interface Sample<T> {
        void write(MetricFamilyWriter text, String labels, T value);
    }

    private final Map<String, MetricFamilyWriter> families = new TreeMap<>();
    private final ExpositionFormat format;
    private final String prefix;
    private final Map<String, String> constantLabels;
    private final BiConsumer<String, Throwable> failures;

    /** @param failures receives the name of a failed family or source, and the reason */
    MetricFamilies(
            ExpositionFormat format,
            String prefix,
            Map<String, String> constantLabels,
            BiConsumer<String, Throwable> failures) {
        this.format = format;
        this.prefix = prefix;
        this.constantLabels = constantLabels;
        this.failures = failures;
    }

    /** Collects the families of a source; if it fails, its earlier families are kept. */
    void collect(MetricSource source) {
        guard(source.getClass().getSimpleName(), () -> source.collect(this));
    }

    /** Adds a value that only grows while the server runs. The name ends with {@code _total}. */
    public void counter(String name, String help, Consumer<Points<Number>> values) {
        family(name, "counter", help, values, MetricFamilies::sum, MetricFamilyWriter::number);
    }

    /** Adds a value that can grow and shrink. */
    public void gauge(String name, String help, Consumer<Points<Number>> values) {
        family(name, "gauge", help, values, MetricFamilies::sum, MetricFamilyWriter::number);
    }

    /** Adds a distribution. An empty one is included, so that {@code rate()} counts its first value. */
    public void histogram(String name, String help, Consumer<Points<Histogram>> values) {
        family(name, "histogram", help, values, Histogram::plus, MetricFamilyWriter::histogram);
    }

    /** Adds a distribution with many label values, most of them unused. Empty ones are left out. */
    public void sparseHistogram(String name, String help, Consumer<Points<Histogram>> values) {
        histogram(
                name,
                help,
                points -> values.accept((value, labels) -> {
                    if (value.count() > 0) {
                        points.add(value, labels);
                    }
                }));
    }

    /** Adds a distribution with buckets of its own. */
    public void distribution(String name, String help, Consumer<Points<HistogramSnapshot>> values) {
        family(name, "histogram", help, values, HistogramSnapshot::plus, MetricFamilyWriter::distribution);
    }

    private <T> void family(
            String name,
            String type,
            String help,
            Consumer<Points<T>> values,
            BinaryOperator<T> sum,
            Sample<T> sample) {
        guard(name, () -> {
            Map<String, T> points = new LinkedHashMap<>();
            values.accept((value, labels) -> points.merge(labels(labels), value, sum));
            if (!points.isEmpty()) {
                MetricFamilyWriter text = families.computeIfAbsent(
                        prefix + name, full -> new MetricFamilyWriter(format, full, type, help));
                points.forEach((labels, value) -> sample.write(text, labels, value));
            }
        });
    }

    /** If a library cannot be loaded on this machine, only its own metrics are missing. */
    private void guard(String name, Runnable gathering) {
        try {
            gathering.run();
        } catch (RuntimeException | LinkageError failed) {
            failures.accept(name, failed);
        }
    }

    private static Number sum(Number one, Number other) {
        return one.doubleValue() + other.doubleValue();
    }

    /** Adds all families, in the order of their names. */
    void writeTo(StringBuilder page) {
        families.values().forEach(family -> family.writeTo(page));
    }

    /** A metric's own label overrides a configured one with the same name. */
    private String labels(String... namesAndValues) {
        if (namesAndValues.length == 0 && constantLabels.isEmpty()) {
            return "";
        }
        Map<String, String> all = new TreeMap<>(constantLabels);
        for (int i = 0; i < namesAndValues.length; i += 2) {
            all.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        StringBuilder text = new StringBuilder();
        all.forEach((name, value) -> {
            text.append(text.isEmpty() ? "" : ",").append(name).append("=\"");
            ExpositionFormat.escape(value, text);
            text.append('"');
        });
        return text.toString();
    }
}
