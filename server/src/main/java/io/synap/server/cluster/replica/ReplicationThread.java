package io.synap.server.cluster.replica;

import io.netty.channel.ChannelException;
import io.netty.channel.ManualIoEventLoop;
import io.synap.protocol.thread.Threads;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs the steps of a replication task, such as a sender or receiver, in a loop. Thread-safe. It can
 * {@linkplain #takeOverIo do the socket I/O} of its link between the steps.
 */
final class ReplicationThread {
    /** A bounded unit of work. */
    @FunctionalInterface
    interface Step {
        /** Returns the maximum delay before the next step in nanoseconds, or a negative value to stop. */
        long run() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationThread.class);

    /** The linger timeout: after its last step, the thread flushes pending frames, which can contain a refusal. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Thread thread;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean woken;
    private volatile boolean waiting;
    private volatile boolean closed;

    /** The event loop that this thread runs instead of parking; null before {@link #takeOverIo}. */
    private volatile @Nullable ManualIoEventLoop ioLoop;

    /** The last link that was moved to {@link #ioLoop}. Confined to the thread. */
    private @Nullable TcpReplicationLink ownLink;

    /**
     * Creates the thread, without starting it.
     *
     * @param onExit runs on the thread after the last step
     */
    ReplicationThread(String name, Step step, Runnable onExit) {
        thread = Thread.ofPlatform().name(name).daemon().unstarted(() -> {
            try {
                runLoop(step);
            } catch (IOException e) {
                LOG.info("{}: {}", name, e.getMessage());
            } catch (RuntimeException e) {
                LOG.error("{} has ended", name, e);
            } finally {
                exit(onExit);
            }
        });
    }

    void start() {
        thread.start();
    }

    /**
     * Lets this thread read and write the socket of a link, which saves a hand-off to the shared event loop for each
     * frame. The socket is then idle while a step blocks. Must be called by a step.
     *
     * @param vertx the instance that has opened the socket
     */
    void takeOverIo(TcpReplicationLink link, Vertx vertx) {
        ManualIoEventLoop loop = ioLoop;
        if (loop == null) {
            try {
                loop = new ManualIoEventLoop(thread, VertxInternals.ioHandlers(vertx)) {
                    @Override
                    protected boolean canBlock() {
                        return !woken && !closed;
                    }
                };
            } catch (ChannelException | IllegalStateException e) {
                LOG.warn("{} cannot open a selector, and continues on the shared event loop", thread.getName(), e);
                return;
            }
            ioLoop = loop;
        }
        ownLink = link;
        link.moveTo(loop);
    }

    private void runLoop(Step step) throws IOException {
        while (!closed) {
            woken = false;
            long delayNanos = step.run();
            if (delayNanos < 0) {
                return;
            }
            pause(delayNanos);
        }
    }

    /** Waits for a wake-up, at most for the delay. Ready socket I/O is done even without a delay. */
    private void pause(long delayNanos) {
        ManualIoEventLoop loop = ioLoop;
        waiting = delayNanos > 0;
        if (loop != null) {
            var _ = delayNanos > 0 ? loop.run(delayNanos) : loop.runNow();
        } else if (delayNanos > 0 && !woken && !closed) {
            LockSupport.parkNanos(this, delayNanos);
        }
        waiting = false;
    }

    private void exit(Runnable onExit) {
        try {
            onExit.run();
            linger();
        } finally {
            ManualIoEventLoop loop = ioLoop;
            if (loop != null) {
                // This closes the sockets that are still open.
                var _ = loop.shutdownGracefully(0, 0, TimeUnit.NANOSECONDS);
                while (!loop.isTerminated()) {
                    var _ = loop.runNow();
                }
            }
            ended.complete(null);
        }
    }

    private void linger() {
        TcpReplicationLink link = ownLink;
        long deadlineNanos = System.nanoTime() + LINGER_NANOS;
        while (link != null && link.isOpen() && !closed && deadlineNanos - System.nanoTime() > 0) {
            woken = false;
            pause(deadlineNanos - System.nanoTime());
        }
    }

    /** Triggers the next step immediately. */
    void wake() {
        woken = true;
        if (waiting) {
            endPause();
        }
    }

    private void endPause() {
        ManualIoEventLoop loop = ioLoop;
        if (loop == null) {
            LockSupport.unpark(thread);
        } else {
            loop.wakeup();
        }
    }

    /** Completes when the thread has sent its last frames and closed its event loop. */
    CompletionStage<Void> ended() {
        return ended;
    }

    /** Stops after the current step, and joins the thread unless called from it. */
    void close() {
        closed = true;
        endPause();
        if (!Thread.currentThread().equals(thread)) {
            Threads.join(thread);
        }
    }
}
