package io.synap.server.core.logging;

import ch.qos.logback.core.Context;
import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.status.StatusManager;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Makes a rolling policy delete old files on the thread that starts it or rotates the log. Thread-safe.
 *
 * <p>Logback 1.6.10 deletes files on up to four threads, which share one calendar with the writer and take no lock. A
 * thread can then compute a wrong date and delete the files of today.
 */
final class LogRotationContext extends ContextBase {
    private final Context parent;

    LogRotationContext(Context parent) {
        this.parent = parent;
    }

    @Override
    public StatusManager getStatusManager() {
        return parent.getStatusManager();
    }

    /** Logback compresses files with this executor. */
    @Override
    public synchronized ExecutorService getExecutorService() {
        return parent.getExecutorService();
    }

    /** Logback deletes files with this executor. It starts no thread, so it needs no shutdown. */
    @Override
    public synchronized ExecutorService getAlternateExecutorService() {
        return new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
            @Override
            public void execute(Runnable task) {
                task.run();
            }
        };
    }
}
