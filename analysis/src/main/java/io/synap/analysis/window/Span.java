package io.synap.analysis.window;

/** A window's time interval. Immutable. */
record Span(Level level, long startMs) {
    long endMs() {
        return startMs + level.millis;
    }

    /** The window of that level which contains this one. */
    Span in(Level coarser) {
        return new Span(coarser, coarser.floor(startMs));
    }
}
