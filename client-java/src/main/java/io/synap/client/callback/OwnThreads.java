package io.synap.client.callback;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The client's executors, which use named virtual threads. Stateless. */
public final class OwnThreads {
    /** Runs the client's internal work, which must continue even when the application's executor is busy. */
    public static final Executor BACKGROUND =
            task -> Thread.ofVirtual().name("synap-client-background").start(task);

    private OwnThreads() {}

    /** Runs subscribers and handlers if the application sets no executor. */
    public static ExecutorService forCallbacks() {
        return Executors.newThreadPerTaskExecutor(
                Thread.ofVirtual().name("synap-client-callback-", 0).factory());
    }
}
