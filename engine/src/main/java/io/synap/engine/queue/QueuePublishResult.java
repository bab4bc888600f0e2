package io.synap.engine.queue;

/**
 * The item number that a publish reports for each message. Stateless. Idempotency sessions store it, so it is part of
 * the on-disk format.
 *
 * <p>It is the message id, negated for a duplicate. A flag marks a replacement, or a duplicate without a message id.
 */
public final class QueuePublishResult {
    private static final long FLAG = 1L << 60;

    private QueuePublishResult() {}

    /** The id of the message; for a duplicate, that of the original, which is 0 for some stored outcomes. */
    public static long messageId(long itemNumber) {
        return Math.abs(itemNumber) & ~FLAG;
    }

    /** Whether nothing was stored, because the message key or the deduplication id was known. */
    public static boolean isDuplicate(long itemNumber) {
        return itemNumber < 0;
    }

    /** Whether the message has replaced a waiting one. */
    public static boolean isReplacement(long itemNumber) {
        return itemNumber > FLAG;
    }

    static long duplicateOf(long originalId) {
        return originalId == 0 ? -FLAG : -originalId;
    }

    static long replacement(long id) {
        return id | FLAG;
    }
}
