package io.synap.logs.parse;

import java.util.Map;

/**
 * A line as a source delivers it. Immutable.
 *
 * @param stream tells apart the programs that write to one source, such as the labels of Loki; each has its own format
 * @param timeNanos since 1970, if the protocol has a time; else 0
 * @param attributes what the protocol knows beside the text. {@code level}, {@code logger}, {@code thread}, {@code trace_id}
 *     and {@code span_id} become those of the entry; the others become fields
 * @param whole whether it is a complete entry, which is never joined with the lines around it
 */
public record RawLogLine(String text, String stream, long timeNanos, Map<String, String> attributes, boolean whole) {
    /** A line of plain text. */
    public static RawLogLine of(String text) {
        return new RawLogLine(text, "", 0, Map.of(), false);
    }
}
