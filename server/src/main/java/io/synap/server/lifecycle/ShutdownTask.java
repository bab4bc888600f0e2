package io.synap.server.lifecycle;

import io.synap.client.transport.AnswerThread;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the shutdown of a server once, on a thread of its own. Thread-safe. */
final class ShutdownTask {
    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);

    private final FutureTask<Boolean> shutdownFuture;
    private final AtomicBoolean stopping = new AtomicBoolean();

    /** @param shutdown returns whether it was clean */
    ShutdownTask(Callable<Boolean> shutdown) {
        this.shutdownFuture = new FutureTask<>(shutdown);
    }

    /**
     * Starts the shutdown, waits for it, and returns whether it was clean. On one of the server's own threads it
     * returns false immediately, to avoid a deadlock.
     */
    boolean run(Vertx vertx) {
        if (stopping.compareAndSet(false, true)) {
            // Uses a separate thread, because the caller's thread may be interrupted, or may be stopped by the
            // shutdown.
            var _ = Thread.ofPlatform().name("synap-server-stop").daemon(false).start(shutdownFuture);
        }
        return !isOwnThread(vertx) && awaitStop();
    }

    private static boolean isOwnThread(Vertx vertx) {
        Context context = Vertx.currentContext();
        return Thread.currentThread() instanceof AnswerThread || (context != null && vertx.equals(context.owner()));
    }

    private boolean awaitStop() {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return shutdownFuture.get();
                } catch (InterruptedException e) {
                    // Keep waiting, because the data folder is in use until the server has stopped.
                    interrupted = true;
                } catch (ExecutionException e) {
                    LOG.error("the server did not stop cleanly", e.getCause());
                    return false;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
