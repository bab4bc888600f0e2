package io.synap.protocol.command;

/** When a client may retry a command whose reply was lost. */
public enum RetrySafety {
    /** A retry is always safe, because the command is read-only or idempotent. */
    FREELY,
    /**
     * A retry is safe with the same request number in an idempotency session: the server returns the cached result.
     *
     * <p>The order of such a command's operations must depend only on the request, so that a retry produces the same
     * parts.
     */
    IN_SESSION,
    /** A retry is never safe. */
    NEVER
}
