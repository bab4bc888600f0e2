package io.synap.server.cluster.erasure;

import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Task;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The background tasks of erasures on one server. Thread-safe. They read the engine, so the server must wait for them
 * before it frees that memory.
 */
final class ErasureTasks implements AutoCloseable {
    private final ClusterScheduler scheduler;

    // Guarded by this.
    private final Map<Object, Task> running = new HashMap<>();
    private boolean closed;

    ErasureTasks(ClusterScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Returns false if the server is stopping. */
    synchronized boolean tryStart(String name, Task.Body body) {
        if (!closed) {
            Object key = new Object();
            running.put(key, scheduler.startOnPlatformThread(name, () -> {
                try {
                    body.run();
                } finally {
                    remove(key);
                }
            }));
        }
        return !closed;
    }

    private synchronized void remove(Object key) {
        running.remove(key);
    }

    @Override
    public void close() {
        List<Task> tasks;
        synchronized (this) {
            closed = true;
            tasks = List.copyOf(running.values());
        }
        tasks.forEach(Task::close);
        tasks.forEach(Task::join);
    }
}
