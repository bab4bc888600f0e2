package io.synap.server.core.dispatch;

/** There is no memory for the reply of a command. Nothing has changed, and the command is executed again later. */
final class ReplyBackpressureException extends RuntimeException {
    ReplyBackpressureException() {
        super("no memory for the reply", null, false, false);
    }
}
