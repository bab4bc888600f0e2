package io.synap.server.core.commandstats;

/** Sums time intervals, such as the time slices of one command. Confined to one event loop. */
public final class Stopwatch {
    private boolean isRunning;
    private long startNanos;
    private long totalNanos;

    /** Begins an interval, unless one is open. */
    public void start() {
        if (!isRunning) {
            isRunning = true;
            startNanos = System.nanoTime();
        }
    }

    /** Ends the open interval, if there is one. */
    public void stop() {
        totalNanos = elapsedNanos();
        isRunning = false;
    }

    /** Returns the sum of all intervals, including an open one. */
    public long elapsedNanos() {
        return isRunning ? totalNanos + System.nanoTime() - startNanos : totalNanos;
    }
}
