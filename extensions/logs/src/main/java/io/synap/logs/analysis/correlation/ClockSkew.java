package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.Nullable;

/**
 * The offset of a source's clock from the reference clock. Immutable.
 *
 * @param offsetMs source time minus reference time, or null if unknown
 * @param method {@code reference}, {@code shared_ids}, {@code cross_correlation} or {@code none}
 * @param matches the number of ids or events that support the estimate
 */
record ClockSkew(
        @Nullable Long offsetMs, @Nullable Long uncertaintyMs, String method, int matches, String explanation) {
    static final ClockSkew REFERENCE = new ClockSkew(
            /* offsetMs= */ 0L,
            /* uncertaintyMs= */ 0L,
            "reference",
            /* matches= */ 0,
            "The other clocks are compared with this one.");
    static final ClockSkew NONE = new ClockSkew(
            /* offsetMs= */ null,
            /* uncertaintyMs= */ null,
            "none",
            /* matches= */ 0,
            "It shares too few ids and events with the other sources.");

    long offset() {
        return offsetMs == null ? 0 : offsetMs;
    }

    long uncertainty() {
        return uncertaintyMs == null ? 0 : uncertaintyMs;
    }

    /** Adds the skew of the intermediate source that this skew was measured against. */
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
