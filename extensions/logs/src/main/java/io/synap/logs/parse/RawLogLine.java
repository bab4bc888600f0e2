package io.synap.logs.parse;

import java.util.Map;

/**
 * A line as delivered by a source. Immutable.
 *
 * @param stream distinguishes the programs that write to one source, for example by Loki labels; formats are
 *     detected per stream
 * @param timeNanos epoch nanoseconds supplied by the protocol; otherwise 0
 * @param attributes protocol metadata. {@code level}, {@code logger}, {@code thread}, {@code trace_id} and
 *     {@code span_id} set those properties of the entry; the others become fields
 * @param whole whether this is a complete entry, which is never joined with adjacent lines
 */
public record RawLogLine(String text, String stream, long timeNanos, Map<String, String> attributes, boolean whole) {
    /** A line of plain text. */
    public static RawLogLine of(String text) {
        return new RawLogLine(text, "", 0, Map.of(), /* whole= */ false);
    }
}
