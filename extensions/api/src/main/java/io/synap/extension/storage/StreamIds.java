package io.synap.extension.storage;

/** Arithmetic on stream ids, which have the form {@code MILLIS-SEQUENCE}. Stateless. */
public final class StreamIds {
    private StreamIds() {}

    public static long millis(String id) {
        return Long.parseLong(id, 0, id.indexOf('-'), 10);
    }

    public static long sequence(String id) {
        return Long.parseLong(id, id.indexOf('-') + 1, id.length(), 10);
    }

    /** Returns the smallest id greater than this one. */
    public static String next(String id) {
        return millis(id) + "-" + (sequence(id) + 1);
    }

    public static boolean isBefore(String id, String other) {
        return millis(id) == millis(other) ? sequence(id) < sequence(other) : millis(id) < millis(other);
    }
}
