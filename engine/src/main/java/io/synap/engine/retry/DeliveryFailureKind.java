package io.synap.engine.retry;

/**
 * The cause and consequence of an unacknowledged delivery. The same rules apply to queues and shared groups.
 * Thread-safe.
 */
public enum DeliveryFailureKind {
    /** The consumer could not process the message, or its lease ended: this counts as a failed delivery. */
    FAILED,
    /**
     * The consumer gave the message back before it started to process it: this does not count, and the message can be
     * received at once.
     */
    RETURNED,
    /**
     * The consumer's subscription or connection ended: this does not count, and the message can be received at once.
     * But if it happens more than {@value #LOST_AT_ONCE_MAX} times in a row, the message may be the cause, so it is
     * delayed longer each time.
     */
    LOST;

    private static final int LOST_AT_ONCE_MAX = 2;

    /**
     * Whether the message becomes a dead letter.
     *
     * @param deliveries the number of deliveries that count, this one included
     * @param deliveriesMax 0 for no limit
     */
    public boolean isLast(int deliveries, long deliveriesMax) {
        return this == FAILED && deliveriesMax > 0 && deliveries >= deliveriesMax;
    }

    /**
     * The delay before the message can be received again, if the consumer did not choose one.
     *
     * @param deliveries the number of deliveries that count, this one included
     * @param lostInARow the number of lost deliveries in a row, this one included
     * @param number the message's number, see {@link RedeliveryBackoff#millis}
     * @return milliseconds, 0 for no delay
     */
    public long waitMillis(int deliveries, int lostInARow, long leastMillis, long mostMillis, long number) {
        return switch (this) {
            case FAILED -> RedeliveryBackoff.millis(leastMillis, mostMillis, deliveries, number);
            case RETURNED -> 0;
            case LOST ->
                lostInARow <= LOST_AT_ONCE_MAX
                        ? 0
                        : RedeliveryBackoff.millis(leastMillis, mostMillis, lostInARow - LOST_AT_ONCE_MAX, number);
        };
    }
}
