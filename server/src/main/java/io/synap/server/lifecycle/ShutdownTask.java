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

    private final FutureTask<Boolean> stop;
    private final AtomicBoolean stopping = new AtomicBoolean();

    /** @param shutdown returns whether it was clean */
    ShutdownTask(Callable<Boolean> shutdown) {
        this.stop = new FutureTask<>(shutdown);
    }

    /** Returns whether the shutdown was clean; false at once on a thread of the server, which must not wait for itself. */
    boolean run(Vertx vertx) {
        if (stopping.compareAndSet(false, true)) {
            // The caller's thread may be interrupted, or may have to end.
            var _ = Thread.ofPlatform().name("synap-server-stop").daemon(false).start(stop);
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
                    return stop.get();
                } catch (InterruptedException hurried) {
                    // The data directory is in use until the server has stopped.
                    interrupted = true;
                } catch (ExecutionException failed) {
                    LOG.error("the server did not stop cleanly", failed.getCause());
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
