package io.synap.cli.redis;

/** Thrown when the commands of the Redis source cannot be received or replayed. The message is shown to the user. */
final class ImportAbortedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ImportAbortedException(String message) {
        super(message);
    }

    ImportAbortedException(String message, Throwable cause) {
        super(message, cause);
    }
}
