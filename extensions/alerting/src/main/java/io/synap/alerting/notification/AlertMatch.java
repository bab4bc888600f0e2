package io.synap.alerting.notification;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.synap.extension.text.TextTruncation;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A label group for which an alert condition holds. The summary and the example are each truncated to one short line.
 * Immutable.
 *
 * @param labels the labels that identify the group
 * @param summary a sentence that explains why the condition holds
 * @param example a sample such as a log line; empty if there is none
 * @param counted null unless the value is a count of log records
 */
public record AlertMatch(
        SortedMap<String, String> labels,
        double value,
        String summary,
        String example,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable CountedRecords counted) {
    /** Four quotes, a colon and a comma. */
    private static final int JSON_BYTES_PER_LABEL = 6;

    private static final String CUT_LABEL = "cut";
    private static final int VALUE_BYTES_MAX = 100;
    private static final int LABELS_BYTES_MAX = 300;

    public AlertMatch {
        summary = TextTruncation.line(summary);
        example = TextTruncation.line(example);
    }

    public AlertMatch(SortedMap<String, String> labels, double value, String summary, String example) {
        this(labels, value, summary, example, null);
    }

    /** Whether a label only marks the other labels of its group as truncated or redacted. */
    public static boolean isMarkerLabel(String name) {
        return name.equals(CUT_LABEL) || name.equals(AlertRedaction.KEY_LABEL);
    }

    AlertMatch redacted(AlertRedaction redaction, String rule) {
        return new AlertMatch(
                redaction.labels(rule, labels), value, summaryWithoutLogText(labels.keySet(), summary), "", counted);
    }

    /**
     * Returns what stays of a summary when a log file is deleted. Only the summary of an anomaly, which has the label
     * {@code kind}, quotes logs.
     */
    static String summaryWithoutLogText(Set<String> labelNames, String summary) {
        return labelNames.contains("kind") ? "the details were removed with a deleted log file" : summary;
    }

    /**
     * Truncates labels to the size limits. If any label changes, adds the label {@code cut} with a hash of the
     * originals, so that different groups stay distinct.
     */
    public static SortedMap<String, String> truncateLabels(SortedMap<String, String> labels) {
        SortedMap<String, String> truncated = new TreeMap<>();
        int bytes = 0;
        for (Map.Entry<String, String> label : labels.entrySet()) {
            String name = TextTruncation.line(label.getKey(), VALUE_BYTES_MAX);
            String value = TextTruncation.line(label.getValue(), VALUE_BYTES_MAX);
            bytes += JSON_BYTES_PER_LABEL
                    + (name + value)
                            .codePoints()
                            .map(TextTruncation::bytesInJson)
                            .sum();
            // A log line must not choose the identity of an alert.
            if (bytes <= LABELS_BYTES_MAX && !name.equals(AlertRedaction.KEY_LABEL)) {
                truncated.put(name, value);
            }
        }
        if (!truncated.equals(labels)) {
            truncated.put(CUT_LABEL, Integer.toHexString(labels.toString().hashCode()));
        }
        return truncated;
    }
}
