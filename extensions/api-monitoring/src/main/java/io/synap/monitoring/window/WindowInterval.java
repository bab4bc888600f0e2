package io.synap.monitoring.window;

/** A window's time interval. Immutable. */
record WindowInterval(RollupResolution level, long startMs) {
    long endMs() {
        return startMs + level.millis;
    }

    /** The window of that level which contains this one. */
    WindowInterval in(RollupResolution coarser) {
        return new WindowInterval(coarser, coarser.floor(startMs));
    }
}
