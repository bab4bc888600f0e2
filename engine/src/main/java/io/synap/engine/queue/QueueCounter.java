package io.synap.engine.queue;

/** The counters of a queue since it was created. Thread-safe. Indexes are part of the on-disk format. */
public enum QueueCounter {
    PUBLISHED(0),
    /** Messages ignored because their deduplication id was known. */
    DEDUPLICATED(1),
    /** Deliveries, including redeliveries. */
    DELIVERED(2),
    ACKED(3),
    NACKED(4),
    REJECTED(5),
    /** Leases that ended before the message was settled. */
    LEASES_EXPIRED(6),
    /** Messages whose time to live ended. */
    EXPIRED(7),
    DEAD_LETTERED(8),
    REDRIVEN(9),
    /** Dead letters removed because there were too many or they were too old. */
    DEAD_LETTERS_DROPPED(10),
    REMOVED(11),
    PURGED(12);

    static final int COUNT = 13;

    private final int index;

    QueueCounter(int index) {
        this.index = index;
    }

    int index() {
        return index;
    }
}
