package io.synap.client.websocket;

import io.synap.client.transport.AnswerThread;

/** A thread of the transport. It must never block on the transport. Uncaught exceptions are logged. */
final class ClientTransportThread extends Thread implements AnswerThread {
    private static final System.Logger LOG = System.getLogger(ClientTransportThread.class.getName());

    ClientTransportThread(Runnable task, String name) {
        super(task, name);
        setDaemon(true);
        setUncaughtExceptionHandler(
                (thread, escaped) -> LOG.log(System.Logger.Level.ERROR, thread.getName() + " has ended", escaped));
    }

    static boolean isCurrent() {
        return Thread.currentThread() instanceof ClientTransportThread;
    }

    /** Waits until the thread has ended, unless it is the calling thread. */
    void awaitEnd(long millisMax) {
        if (isCurrent()) {
            return;
        }
        try {
            join(millisMax);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
