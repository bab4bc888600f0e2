package io.synap.server.core.logging;

import java.util.concurrent.atomic.LongAdder;

/** Counts the lines of the log. Thread-safe. */
public final class ServerLogCounters {
    private final LongAdder written = new LongAdder();
    private final LongAdder dropped = new LongAdder();

    ServerLogCounters() {}

    void add(int writtenLines, int droppedLines) {
        written.add(writtenLines);
        dropped.add(droppedLines);
    }

    /** The lines that the output has accepted. */
    public long written() {
        return written.sum();
    }

    /** The lines dropped because the queue was full or a collector refused them. */
    public long dropped() {
        return dropped.sum();
    }
}
