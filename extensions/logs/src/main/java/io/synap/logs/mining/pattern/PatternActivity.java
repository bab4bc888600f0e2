package io.synap.logs.mining.pattern;

import java.util.List;

/** The stored counts of a pattern over time. The last two hours have minutes, and the last three days at least hours. Immutable. */
public record PatternActivity(PatternSummary pattern, List<Span> spans) {
    /** Spans can overlap, but each entry is in one. */
    public record Span(long startMillis, long widthMillis, long count) {}
}
