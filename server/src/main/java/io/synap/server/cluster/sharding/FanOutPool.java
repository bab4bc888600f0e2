package io.synap.server.cluster.sharding;

import io.synap.replication.scheduler.ClusterScheduler;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates the short-lived thread pools that call several groups or members in parallel. Stateless. */
final class FanOutPool {
    private FanOutPool() {}

    /** Returns a pool with one thread for each call. If its owner is interrupted in {@code close()}, so are the calls. */
    static ExecutorService open(ClusterScheduler scheduler, String name, int calls) {
        return new ThreadPoolExecutor(
                calls, calls, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), scheduler.threadFactory(name));
    }
}
