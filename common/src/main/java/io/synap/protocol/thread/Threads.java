package io.synap.protocol.thread;

/** Thread utilities. Stateless. */
public final class Threads {
    private Threads() {}

    /** Waits until the thread has ended. If the caller is interrupted meanwhile, its interrupt status is set afterwards. */
    public static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
