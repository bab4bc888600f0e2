package io.synap.monitoring.window;

/** A window's time interval. Immutable. */
record RollupInterval(RollupResolution level, long startMs) {
    long endMs() {
        return startMs + level.millis;
    }

    /** The window of that level which contains this one. */
    RollupInterval enclosing(RollupResolution coarser) {
        return new RollupInterval(coarser, coarser.floor(startMs));
    }
}
