package io.synap.client.callback;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The client's executors. Thread-safe. From Java 21 on, each task has a virtual thread; this API is called by reflection,
 * because the client is compiled for Java 17. Older JVMs use cached pools of daemon threads. Tasks may block, so a pool
 * has no fixed size: its callers run one task at a time for each subscription or handler slot.
 */
public final class OwnThreads {
    private static final boolean HAS_VIRTUAL_THREADS = Runtime.version().feature() >= 21;
    private static final ThreadFactory BACKGROUND_THREADS = threadFactory("synap-client-background-");
    private static final ThreadFactory CALLBACK_THREADS = threadFactory("synap-client-callback-");

    /** Runs the client's internal work, which must continue even when the application's executor is busy. */
    public static final Executor BACKGROUND = executor(BACKGROUND_THREADS);

    private OwnThreads() {}

    /** Runs subscribers and handlers if the application sets no executor. They get the caller's context class loader. */
    public static ExecutorService forCallbacks() {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return executor(task -> {
            Thread thread = CALLBACK_THREADS.newThread(task);
            thread.setContextClassLoader(loader);
            return thread;
        });
    }

    /** Starts a daemon thread for a long task. */
    public static void start(String name, Runnable task) {
        Thread thread = BACKGROUND_THREADS.newThread(task);
        thread.setName(name);
        thread.start();
    }

    private static ExecutorService executor(ThreadFactory threads) {
        if (!HAS_VIRTUAL_THREADS) {
            return Executors.newCachedThreadPool(threads);
        }
        try {
            return (ExecutorService) Executors.class
                    .getMethod("newThreadPerTaskExecutor", ThreadFactory.class)
                    .invoke(null, threads);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Java " + Runtime.version() + " has no thread-per-task executor", e);
        }
    }

    private static ThreadFactory threadFactory(String namePrefix) {
        if (HAS_VIRTUAL_THREADS) {
            return virtualThreadFactory(namePrefix);
        }
        AtomicLong count = new AtomicLong();
        return task -> {
            Thread thread = new Thread(task, namePrefix + count.getAndIncrement());
            thread.setDaemon(true);
            return thread;
        };
    }

    private static ThreadFactory virtualThreadFactory(String namePrefix) {
        try {
            Class<?> builderType = Class.forName("java.lang.Thread$Builder");
            Object builder = Thread.class.getMethod("ofVirtual").invoke(null);
            builderType.getMethod("name", String.class, long.class).invoke(builder, namePrefix, 0L);
            return (ThreadFactory) builderType.getMethod("factory").invoke(builder);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Java " + Runtime.version() + " cannot create virtual threads", e);
        }
    }
}
