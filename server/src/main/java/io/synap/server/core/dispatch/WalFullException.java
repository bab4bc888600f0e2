package io.synap.server.core.dispatch;

/**
 * The log has no capacity for what a handler is about to write. The request waits and is executed again from the start.
 * Without a stack trace, because it is thrown often.
 */
public final class WalFullException extends RuntimeException {
    public WalFullException() {
        super("the log is full", null, false, false);
    }
}
