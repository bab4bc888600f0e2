package io.synap.server.config;

/**
 * A value of a replicated setting. Immutable.
 *
 * @param text empty if the cluster's value was removed
 * @param millis the cluster time of the change, since 1970
 */
public record TimedValue(String text, long millis) {
    /** Older than every change. */
    public static final TimedValue NONE = new TimedValue("", 0);

    public boolean isAfter(TimedValue other) {
        return millis > other.millis;
    }

    /** This value with a later time than the one that it replaces, also if clocks differ. */
    public TimedValue replacing(TimedValue other) {
        return isAfter(other) ? this : new TimedValue(text, other.millis + 1);
    }
}
