package io.synap.client.callback;

/**
 * Calls code of the application, which may throw anything, even checked exceptions that the compiler did not check. The
 * exception is logged and not rethrown, so it cannot stop a shared thread or connection. Stateless.
 */
public final class Guard {
    private static final System.Logger LOG = System.getLogger(Guard.class.getName());

    /** An application callback. */
    @FunctionalInterface
    public interface Action {
        void run() throws Throwable;
    }

    private Guard() {}

    /**
     * Runs the action, and returns whether it completed without an exception.
     *
     * @param callbackName the callback's name for the log, such as "an observer"
     */
    public static boolean run(String callbackName, Action action) {
        try {
            action.run();
            return true;
        } catch (Throwable e) {
            log(callbackName + " threw an exception", e);
            return false;
        }
    }

    /** Logs an exception from the application's code. */
    public static void log(String message, Throwable thrown) {
        LOG.log(System.Logger.Level.WARNING, message, thrown);
    }
}
