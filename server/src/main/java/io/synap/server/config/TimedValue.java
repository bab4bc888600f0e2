package io.synap.server.config;

/**
 * A timestamped value of a replicated setting. Immutable.
 *
 * @param text the value; empty if the cluster's value was removed
 * @param millis the cluster time of the change, in epoch milliseconds
 */
public record TimedValue(String text, long millis) {
    /** Older than every change. */
    public static final TimedValue NONE = new TimedValue("", 0);

    public boolean isAfter(TimedValue other) {
        return millis > other.millis;
    }

    /** Returns this value with a timestamp later than that of the value it replaces, even under clock skew. */
    public TimedValue replacing(TimedValue other) {
        return isAfter(other) ? this : new TimedValue(text, other.millis + 1);
    }
}
