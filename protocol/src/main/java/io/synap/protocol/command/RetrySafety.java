package io.synap.protocol.command;

/** When a client may retry a command whose reply was lost. */
public enum RetrySafety {
    /** Always: it is read-only or idempotent. */
    FREELY,
    /**
     * With the same number in a session: the server returns the stored result.
     *
     * <p>Such a command writes in an order that follows from the request alone, so that a repeat writes the same, part
     * by part.
     */
    IN_SESSION,
    /** Never. */
    NEVER
}
