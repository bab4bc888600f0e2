package io.synap.server.cluster.replica;

import io.synap.protocol.thread.Threads;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread that repeats the steps of one side of a link. Thread-safe. */
final class ReplicationThread {
    /** A limited part of the work. */
    @FunctionalInterface
    interface Step {
        /** Returns after how many nanoseconds the next step is due at the latest; negative if there is none. */
        long run() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationThread.class);

    /** A pause up to this is not interrupted. */
    private static final long SHORT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Thread thread;
    private volatile boolean woken;
    private volatile boolean waiting;
    private volatile boolean closed;

    /** @param end runs on the thread after the last step */
    ReplicationThread(String name, Step step, Runnable end) {
        thread = Thread.ofPlatform().name(name).daemon().unstarted(() -> {
            try {
                repeat(step);
            } catch (IOException ended) {
                LOG.info("{}: {}", name, ended.getMessage());
            } catch (RuntimeException unexpected) {
                LOG.error("{} has ended", name, unexpected);
            } finally {
                end.run();
            }
        });
    }

    void start() {
        thread.start();
    }

    private void repeat(Step step) throws IOException {
        while (!closed) {
            woken = false;
            long nanos = step.run();
            if (nanos < 0) {
                return;
            }
            if (nanos > 0) {
                pause(nanos);
            }
        }
    }

    private void pause(long nanos) {
        // Under load something changes all the time, and waking a thread would cost more than the work for it.
        waiting = nanos > SHORT_NANOS;
        if (!waiting || (!woken && !closed)) {
            LockSupport.parkNanos(this, nanos);
        }
        waiting = false;
    }

    /** Lets the next step run now, or after the present pause if it is short. */
    void wake() {
        woken = true;
        if (waiting) {
            LockSupport.unpark(thread);
        }
    }

    /** Stops after the current step, and waits for it, unless it is the thread itself that calls. */
    void close() {
        closed = true;
        LockSupport.unpark(thread);
        if (!Thread.currentThread().equals(thread)) {
            Threads.join(thread);
        }
    }
}
