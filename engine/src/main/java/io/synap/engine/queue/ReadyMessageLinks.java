package io.synap.engine.queue;

/**
 * The state words of a message in a list of {@link ReadyMessages}. Stateless flyweight over the message's address.
 *
 * <p>The lower 48 bits of the words are the addresses of the previous and the next message. Their upper 16 bits together
 * hold the message's <em>lateness</em>: the milliseconds from its publication until it became ready.
 */
final class ReadyMessageLinks {
    /** About 49 days. */
    static final long LATENESS_MILLIS_MAX = (1L << 32) - 1;

    private static final int ADDRESS_BITS = 48;
    private static final int HALF_BITS = Long.SIZE - ADDRESS_BITS;
    private static final long ADDRESS_MASK = (1L << ADDRESS_BITS) - 1;

    private ReadyMessageLinks() {}

    static void write(long message, long previous, long next, long latenessMillis) {
        QueueMessageBlock.setFirstStateWord(message, previous | (latenessMillis >>> HALF_BITS) << ADDRESS_BITS);
        QueueMessageBlock.setSecondStateWord(message, next | latenessMillis << ADDRESS_BITS);
    }

    static long latenessMillis(long message) {
        return (QueueMessageBlock.firstStateWord(message) >>> ADDRESS_BITS) << HALF_BITS
                | QueueMessageBlock.secondStateWord(message) >>> ADDRESS_BITS;
    }

    static long previous(long message) {
        return QueueMessageBlock.firstStateWord(message) & ADDRESS_MASK;
    }

    static long next(long message) {
        return QueueMessageBlock.secondStateWord(message) & ADDRESS_MASK;
    }

    static void setPrevious(long message, long previous) {
        QueueMessageBlock.setFirstStateWord(
                message, (QueueMessageBlock.firstStateWord(message) & ~ADDRESS_MASK) | previous);
    }

    static void setNext(long message, long next) {
        QueueMessageBlock.setSecondStateWord(
                message, (QueueMessageBlock.secondStateWord(message) & ~ADDRESS_MASK) | next);
    }
}
