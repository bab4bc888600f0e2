package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.Nullable;

/**
 * A source's clock time minus the reference's. Immutable.
 *
 * @param offsetMs null if the logs do not show it
 * @param method {@code reference}, {@code shared_ids}, {@code cross_correlation} or {@code none}
 * @param matches how many ids or events support it
 */
record ClockSkew(
        @Nullable Long offsetMs, @Nullable Long uncertaintyMs, String method, int matches, String explanation) {
    static final ClockSkew REFERENCE =
            new ClockSkew(0L, 0L, "reference", 0, "The other clocks are compared with this one.");
    static final ClockSkew NONE =
            new ClockSkew(null, null, "none", 0, "It shares too few ids and events with the other sources.");

    long offset() {
        return offsetMs == null ? 0 : offsetMs;
    }

    long uncertainty() {
        return uncertaintyMs == null ? 0 : uncertaintyMs;
    }

    /** This one was measured against a source that has a skew itself. */
    ClockSkew through(ClockSkew base, String source) {
        return base.equals(REFERENCE)
                ? this
                : new ClockSkew(
                        offset() + base.offset(),
                        uncertainty() + base.uncertainty(),
                        method,
                        matches,
                        explanation + " It was compared through " + source + ".");
    }
}
