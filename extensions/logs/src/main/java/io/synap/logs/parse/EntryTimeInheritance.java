package io.synap.logs.parse;

/**
 * Lets an uploaded file's entries without a timestamp inherit the previous entry's, because the upload time is
 * unrelated to them. Confined to one thread at a time.
 */
public final class EntryTimeInheritance {
    private long lastNanos;

    /** @param lastNanos the time of the entry before the first one; 0 if there is none */
    public EntryTimeInheritance(long lastNanos) {
        this.lastNanos = lastNanos;
    }

    /** Fills in a missing timestamp. Call in entry order. */
    public ParsedLogEntry apply(ParsedLogEntry entry) {
        ParsedLogEntry timed = entry.withDefaultTime(lastNanos);
        lastNanos = timed.timeNanos();
        return timed;
    }

    public long lastNanos() {
        return lastNanos;
    }
}
