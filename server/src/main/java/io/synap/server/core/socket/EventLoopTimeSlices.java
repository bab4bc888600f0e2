package io.synap.server.core.socket;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Splits long work on an event loop into slices, so that the loop can read its sockets in between. Stateless. */
public final class EventLoopTimeSlices {
    /** The maximum duration of a slice, short enough for other clients. */
    public static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private EventLoopTimeSlices() {}

    /**
     * Runs the next slice after the event loop has read its sockets. Must be called on the loop.
     *
     * <p>A task of {@link Executor#execute} may run earlier: Netty runs up to 64 of them without a break, including new
     * ones. Scheduled tasks wait for the next round.
     */
    public static void next(Executor loop, Runnable slice) {
        if (loop instanceof EventLoop sockets) {
            var _ = sockets.schedule(slice, 0, TimeUnit.NANOSECONDS);
        } else {
            loop.execute(slice);
        }
    }
}
