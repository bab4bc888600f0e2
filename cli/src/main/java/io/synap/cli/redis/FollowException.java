package io.synap.cli.redis;

/** Why Synap cannot stay a copy of the source. The message is for the user. */
final class FollowException extends RuntimeException {
    private static final long serialVersionUID = 1;

    FollowException(String message) {
        super(message);
    }

    FollowException(String message, Throwable cause) {
        super(message, cause);
    }
}
