package io.synap.cli.redis;

/** Thrown when replication from the Redis source cannot continue. The message is shown to the user. */
final class FollowException extends RuntimeException {
    private static final long serialVersionUID = 1;

    FollowException(String message) {
        super(message);
    }

    FollowException(String message, Throwable cause) {
        super(message, cause);
    }
}
