package io.synap.client.websocket;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the JVM alive while a worker or a listener is open, and delays its exit for the calls in flight. Thread-safe.
 * The client's other threads are daemons, so one non-daemon thread waits for as long as there are holds. The system
 * property {@code synap.client.daemon=true} turns this off.
 */
final class JvmKeepAlive {
    private static final boolean IS_DISABLED = Boolean.getBoolean("synap.client.daemon");

    // The owner of each hold. This and the following field are guarded by the class.
    private static final Map<CompletionStage<?>, Object> OWNERS = new HashMap<>();
    private static boolean hasThread;

    private JvmKeepAlive() {}

    /** Keeps the JVM alive until the stage completes, or until {@link #releaseAll} is called for the owner. */
    static void hold(Object owner, CompletionStage<?> until) {
        if (!IS_DISABLED) {
            add(owner, until);
            var unused = until.whenComplete((done, failure) -> release(until));
        }
    }

    /** Ends the holds of an owner, even if a handler hangs and its stage therefore never completes. */
    static synchronized void releaseAll(Object owner) {
        OWNERS.values().removeIf(owner::equals);
        JvmKeepAlive.class.notifyAll();
    }

    /** Registers a shutdown hook. */
    static void delayExit(Thread hook) {
        try {
            if (!IS_DISABLED) {
                Runtime.getRuntime().addShutdownHook(hook);
            }
        } catch (IllegalStateException exiting) {
            // A shutdown hook has created the client, and the JVM waits for that hook.
        }
    }

    static void removeExitDelay(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            // The hook has started, and ends with the client's calls.
        }
    }

    private static synchronized void add(Object owner, CompletionStage<?> until) {
        if (!hasThread) {
            Thread thread = new Thread(JvmKeepAlive::awaitLastRelease, "synap-client-keep-alive");
            thread.setDaemon(false);
            thread.start();
            hasThread = true;
        }
        OWNERS.put(until, owner);
    }

    private static synchronized void release(CompletionStage<?> until) {
        OWNERS.remove(until);
        JvmKeepAlive.class.notifyAll();
    }

    private static synchronized void awaitLastRelease() {
        try {
            while (!OWNERS.isEmpty()) {
                JvmKeepAlive.class.wait();
            }
        } catch (InterruptedException e) {
            // A container interrupts the threads of an application that it stops.
            Thread.currentThread().interrupt();
        } finally {
            hasThread = false;
        }
    }
}
