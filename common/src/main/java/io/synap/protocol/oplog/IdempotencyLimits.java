package io.synap.protocol.oplog;

/**
 * The limits of the results that shards cache for idempotency sessions. Thread-safe, constants. They affect the
 * replicated state, so they are the same on every server and cannot be configured. Clients obey them too.
 */
public final class IdempotencyLimits {
    /** The deduplication window, in request numbers up to the highest. A client never has more requests in flight. */
    public static final int WINDOW = 4_096;

    /**
     * A shard expires a session that executes nothing there for this long. A client may therefore retry a request only
     * for this long after its first attempt.
     */
    public static final long IDLE_MILLIS = 600_000;

    /** The largest part number of a request's operations. */
    public static final int PART_MAX = 0xffff;

    /** The maximum number of sessions in a shard. */
    public static final int SESSIONS_PER_SHARD_MAX = 10_000;

    /** The maximum size of a returned old value that is cached. */
    public static final int VALUE_BYTES_MAX = 256;

    /** The maximum size of a cached result. The result for thousands of messages can exceed it. */
    public static final int RESULT_BYTES_MAX = 16_000;

    /**
     * The maximum size of one session's results in one shard; when it is reached, those of the lowest request numbers
     * are removed.
     */
    public static final int SESSION_BYTES_MAX = 256 * 1024;

    private IdempotencyLimits() {}
}
