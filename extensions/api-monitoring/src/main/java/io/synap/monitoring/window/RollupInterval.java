package io.synap.monitoring.window;

/** A window's time interval. Immutable. */
record RollupInterval(RollupResolution level, long startMs) {
    long endMs() {
        return startMs + level.millis;
    }

    /** Returns the interval at the coarser resolution that contains this interval. */
    RollupInterval enclosing(RollupResolution coarser) {
        return new RollupInterval(coarser, coarser.floor(startMs));
    }
}
