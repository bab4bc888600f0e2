package io.synap.logs.mining.pattern;

import java.util.List;

/**
 * A pattern's stored counts over time, at minute resolution for the last two hours and at least hourly resolution for
 * the last three days. Immutable.
 */
public record PatternActivity(PatternSummary pattern, List<Span> spans) {
    /** A time bucket. Spans can overlap, but each entry is counted in exactly one. */
    public record Span(long startMillis, long widthMillis, long count) {}
}
