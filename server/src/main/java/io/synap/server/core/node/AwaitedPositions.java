package io.synap.server.core.node;

/**
 * Encodes the condition for sending a reply in a {@code long}: a log position that must be committed, or 0 for none. For
 * a request with {@code durability=fsync}, a flag demands that the position is synced. Thread-safe, no state.
 */
public final class AwaitedPositions {
    private static final long FSYNC = 1L << 62;

    private AwaitedPositions() {}

    /** Returns the condition that a log position is synced, whatever the fsync policy. */
    public static long synced(long position) {
        return position | FSYNC;
    }

    public static boolean needsFsync(long awaited) {
        return (awaited & FSYNC) != 0;
    }

    public static long logPosition(long awaited) {
        return awaited & ~FSYNC;
    }

    /** Returns a condition that implies both given ones. */
    public static long both(long one, long other) {
        return Math.max(logPosition(one), logPosition(other)) | ((one | other) & FSYNC);
    }
}
