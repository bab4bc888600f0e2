package io.synap.server.core.socket;

/**
 * The work that a fan-out may do before the event loop polls its sockets again. Stateless.
 *
 * <p>Work is counted in bytes. A clock would miss most of it, because the sockets are written after the slice.
 */
public final class FanOutBudget {
    /** The work of one slice, which takes one to two milliseconds. */
    public static final int SLICE_BYTES = 512 * 1024;

    /** The fixed cost of a socket write. */
    public static final int WRITE_COST_BYTES = 4 * 1024;

    public static final int SUBSCRIBERS_MAX = SLICE_BYTES / WRITE_COST_BYTES;

    /** Amortizes the reading and encoding of large events. */
    private static final int SUBSCRIBERS_MIN = 8;

    private FanOutBudget() {}

    /** Returns how many subscribers one slice serves if each receives this many bytes. */
    public static int subscribers(long bytesEach) {
        return (int) Math.max(SUBSCRIBERS_MIN, SLICE_BYTES / (WRITE_COST_BYTES + bytesEach));
    }
}
