package io.synap.alerting.notification;

import io.synap.extension.text.TextTruncation;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A group for which a condition holds. Its texts are cut to one short line each. Immutable.
 *
 * @param labels identify the group
 * @param summary why it holds, as a sentence
 * @param example such as a log line; empty if there is none
 */
public record AlertMatch(SortedMap<String, String> labels, double value, String summary, String example) {
    private static final int VALUE_BYTES_MAX = 100;
    private static final int LABELS_BYTES_MAX = 300;

    public AlertMatch {
        summary = TextTruncation.line(summary);
        example = TextTruncation.line(example);
    }

    /** Labels of a bounded size. If that changes them, the label {@code cut} has a hash, which keeps the groups apart. */
    public static SortedMap<String, String> bounded(SortedMap<String, String> labels) {
        SortedMap<String, String> kept = new TreeMap<>();
        int bytes = 0;
        for (Map.Entry<String, String> each : labels.entrySet()) {
            String name = TextTruncation.line(each.getKey(), VALUE_BYTES_MAX);
            String value = TextTruncation.line(each.getValue(), VALUE_BYTES_MAX);
            bytes += 6
                    + (name + value)
                            .codePoints()
                            .map(TextTruncation::bytesInJson)
                            .sum();
            if (bytes <= LABELS_BYTES_MAX) {
                kept.put(name, value);
            }
        }
        if (!kept.equals(labels)) {
            kept.put("cut", Integer.toHexString(labels.toString().hashCode()));
        }
        return kept;
    }
}
