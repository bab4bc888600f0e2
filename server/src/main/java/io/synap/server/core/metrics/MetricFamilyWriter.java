package io.synap.server.core.metrics;

import java.util.List;

/** The lines of one family of metrics. Confined to the scraping thread. */
final class MetricFamilyWriter {
    private static final String TOTAL = "_total";
    /** From here on, Java writes doubles with an exponent. */
    private static final long PLAIN_MAX = 10_000_000;

    private final String name;
    private final boolean open;
    private final StringBuilder lines = new StringBuilder();

    MetricFamilyWriter(ExpositionFormat format, String name, String type, String help) {
        this.name = name;
        this.open = format == ExpositionFormat.OPEN_METRICS;
        // In OpenMetrics the ending belongs to the value, not to the family.
        String family = open && type.equals("counter") && name.endsWith(TOTAL)
                ? name.substring(0, name.length() - TOTAL.length())
                : name;
        lines.append("# HELP ").append(family).append(' ').append(escaped(help)).append('\n');
        lines.append("# TYPE ").append(family).append(' ').append(type).append('\n');
        if (open) {
            for (String unit : List.of("seconds", "bytes")) {
                if (family.endsWith("_" + unit)) {
                    lines.append("# UNIT ")
                            .append(family)
                            .append(' ')
                            .append(unit)
                            .append('\n');
                }
            }
        }
    }

    /** Only OpenMetrics escapes quotes here. */
    private String escaped(String help) {
        String text = help.replace("\\", "\\\\");
        return open ? text.replace("\"", "\\\"") : text;
    }

    void number(String labels, Number value) {
        start("", labels, "");
        number(value.doubleValue());
    }

    void histogram(String labels, Histogram value) {
        long count = 0;
        for (int bucket = 0; bucket < value.bucketCount(); bucket++) {
            count += value.count(bucket);
            start("_bucket", labels, value.upperBound(bucket));
            lines.append(count);
            Exemplar traced = open ? value.exemplar(bucket) : null;
            if (traced != null) {
                traced.writeTo(lines);
            }
            lines.append('\n');
        }
        totals(labels, count, value.sum());
    }

    void distribution(String labels, HistogramSnapshot value) {
        long count = 0;
        for (int bucket = 0; bucket < value.buckets(); bucket++) {
            count += value.count(bucket);
            start("_bucket", labels, bucket + 1 < value.buckets() ? Double.toString(value.bound(bucket)) : "+Inf");
            lines.append(count).append('\n');
        }
        totals(labels, count, value.sum());
    }

    private void totals(String labels, long count, double sum) {
        start("_count", labels, "");
        lines.append(count).append('\n');
        start("_sum", labels, "");
        number(sum);
    }

    private void number(double value) {
        long whole = (long) value;
        if (whole == value && Math.abs(whole) < PLAIN_MAX) {
            // The same text as of the double, in a fraction of the time.
            lines.append(whole).append(".0\n");
        } else {
            lines.append(value).append('\n');
        }
    }

    /** @param upperBound the last label; empty for none */
    private void start(String ending, String labels, String upperBound) {
        lines.append(name).append(ending);
        if (!labels.isEmpty() || !upperBound.isEmpty()) {
            lines.append('{').append(labels);
            if (!upperBound.isEmpty()) {
                lines.append(labels.isEmpty() ? "le=\"" : ",le=\"")
                        .append(upperBound)
                        .append('"');
            }
            lines.append('}');
        }
        lines.append(' ');
    }

    void writeTo(StringBuilder page) {
        page.append(lines);
    }
}
