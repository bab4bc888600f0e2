package io.synap.protocol.operation;

/**
 * The limits of what shards remember of sessions. Thread-safe, constants. They affect the state, so they are the same
 * on every server and cannot be configured. Clients obey them too.
 */
public final class IdempotencyLimits {
    /** The deduplication window: the highest request numbers; a client never has more unanswered requests. */
    public static final int WINDOW = 4_096;

    /**
     * A shard forgets a session that executes nothing there for this long. So a client may repeat a request only for
     * this long after it first sent it.
     */
    public static final long IDLE_MILLIS = 600_000;

    /** The largest part number of a request's operations. */
    public static final int PART_MAX = 0xffff;

    /** The maximum number of sessions that a shard remembers. */
    public static final int SESSIONS_PER_SHARD_MAX = 10_000;

    /** An old value that the request returns is not remembered if it has more bytes. */
    public static final int VALUE_BYTES_MAX = 256;

    /** A result with more bytes is not remembered, such as the results for thousands of messages. */
    public static final int RESULT_BYTES_MAX = 16_000;

    /**
     * The maximum size of one session's results in one shard; when it is reached, those of the lowest request numbers
     * are removed.
     */
    public static final int SESSION_BYTES_MAX = 256 * 1024;

    private IdempotencyLimits() {}
}
