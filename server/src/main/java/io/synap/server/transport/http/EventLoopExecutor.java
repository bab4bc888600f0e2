package io.synap.server.transport.http;

import io.vertx.core.Context;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs tasks of any thread on an event loop. Thread-safe. Tasks for a loop that has ended are dropped: all its
 * connections are closed, and callers such as the log writer must not fail because of that.
 */
final class EventLoopExecutor implements Executor {
    private final Context context;

    EventLoopExecutor(Context context) {
        this.context = context;
    }

    @Override
    public void execute(Runnable task) {
        try {
            context.runOnContext(ignored -> task.run());
        } catch (RejectedExecutionException e) {
            // Its connections are closed, so no client waits for the result.
        }
    }
}
