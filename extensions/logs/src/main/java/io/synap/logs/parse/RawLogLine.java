package io.synap.logs.parse;

import java.util.LinkedHashMap;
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
 * @param deduplicationKey equal for the repetitions of a line; 0 if the sender has not identified it
 */
public record RawLogLine(
        String text,
        String stream,
        long timeNanos,
        Map<String, String> attributes,
        boolean whole,
        long deduplicationKey) {
    /** The attribute that marks each part of a long line but the first. */
    public static final String CONTINUED = "log.continued";

    /** A line that its sender has not identified. */
    public RawLogLine(String text, String stream, long timeNanos, Map<String, String> attributes, boolean whole) {
        this(text, stream, timeNanos, attributes, whole, 0);
    }

    /** Whether this is a further part of the previous line. It does not count as a line, and is not parsed. */
    public boolean isRest() {
        return attributes.containsKey(CONTINUED);
    }

    /** Marks this line as a further part of the previous one, if the condition holds. */
    public RawLogLine asRestIf(boolean condition) {
        return condition ? rest(text) : this;
    }

    /** Returns the part that follows this line. */
    public RawLogLine rest(String restText) {
        Map<String, String> marked = new LinkedHashMap<>(attributes);
        marked.put(CONTINUED, "true");
        long nextKey = deduplicationKey == 0 ? 0 : deduplicationKey + 1;
        return new RawLogLine(restText, stream, timeNanos, marked, /* whole= */ true, nextKey);
    }

    public RawLogLine withText(String newText) {
        return new RawLogLine(newText, stream, timeNanos, attributes, whole, deduplicationKey);
    }

    public RawLogLine withDeduplicationKey(long key) {
        return new RawLogLine(text, stream, timeNanos, attributes, whole, key);
    }

    /** A line of plain text. */
    public static RawLogLine of(String text) {
        return new RawLogLine(text, "", 0, Map.of(), /* whole= */ false);
    }
}
