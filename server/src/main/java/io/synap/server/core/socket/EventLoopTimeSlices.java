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
     * Runs the next slice after the event loop has polled its sockets. Must be called on the loop.
     *
     * <p>{@link Executor#execute} is not enough: Netty runs up to 64 such tasks in a row, including those added
     * meanwhile. Scheduled tasks wait for the next iteration.
     */
    public static void scheduleNext(Executor loop, Runnable slice) {
        if (loop instanceof EventLoop eventLoop) {
            var _ = eventLoop.schedule(slice, 0, TimeUnit.NANOSECONDS);
        } else {
            loop.execute(slice);
        }
    }
}
