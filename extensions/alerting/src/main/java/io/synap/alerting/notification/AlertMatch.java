package io.synap.alerting.notification;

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
    private static final int TEXT_BYTES_MAX = 240;
    private static final int VALUE_BYTES_MAX = 100;
    private static final int LABELS_BYTES_MAX = 300;

    public AlertMatch {
        summary = line(summary);
        example = line(example);
    }

    /** The start of a text, without control characters. */
    public static String line(String text) {
        return line(text, TEXT_BYTES_MAX);
    }

    private static String line(String text, int bytesMax) {
        StringBuilder line = new StringBuilder();
        for (int i = 0, bytes = 0; i < text.length(); ) {
            int point = text.codePointAt(i);
            i += Character.charCount(point);
            bytes += bytesInJson(point);
            if (bytes > bytesMax) {
                return line.append('…').toString();
            }
            line.appendCodePoint(
                    switch (Character.getType(point)) {
                        case Character.CONTROL,
                                Character.FORMAT,
                                Character.SURROGATE,
                                Character.LINE_SEPARATOR,
                                Character.PARAGRAPH_SEPARATOR -> ' ';
                        default -> point;
                    });
        }
        return line.toString();
    }

    private static int bytesInJson(int point) {
        if (point < 0x80) {
            return point == '"' || point == '\\' ? 2 : 1;
        }
        return point < 0x800 ? 2 : point < 0x10000 ? 3 : 12;
    }

    /** Labels of a bounded size. If that changes them, the label {@code cut} has a hash, which keeps the groups apart. */
    public static SortedMap<String, String> bounded(SortedMap<String, String> labels) {
        SortedMap<String, String> kept = new TreeMap<>();
        int bytes = 0;
        for (Map.Entry<String, String> each : labels.entrySet()) {
            String name = line(each.getKey(), VALUE_BYTES_MAX);
            String value = line(each.getValue(), VALUE_BYTES_MAX);
            bytes +=
                    6 + (name + value).codePoints().map(AlertMatch::bytesInJson).sum();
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
