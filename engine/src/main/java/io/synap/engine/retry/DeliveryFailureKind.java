package io.synap.engine.retry;

/**
 * The cause and consequence of an unacknowledged delivery. The same rules apply to queues and shared groups.
 * Thread-safe.
 */
public enum DeliveryFailureKind {
    /** The consumer could not process the message, or its lease ended: this counts as a failed delivery. */
    FAILED,
    /**
     * The consumer released the message without starting to process it. This does not count as a delivery, and the
     * message can be received at once, unless the consumer has postponed it.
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
    public boolean exhaustsDeliveries(int deliveries, long deliveriesMax) {
        return this == FAILED && deliveriesMax > 0 && deliveries >= deliveriesMax;
    }

    /**
     * Returns the redelivery delay that applies if the consumer did not choose one.
     *
     * @param deliveries the number of counted deliveries, including this one
     * @param consecutiveLosses the number of consecutive lost deliveries, including this one
     * @param number identifies the message and seeds the jitter, see {@link RedeliveryBackoff#millis}
     * @return milliseconds, 0 for no delay
     */
    public long backoffMillis(int deliveries, int consecutiveLosses, long minMillis, long maxMillis, long number) {
        return switch (this) {
            case FAILED -> RedeliveryBackoff.millis(minMillis, maxMillis, deliveries, number);
            case RETURNED -> 0;
            case LOST ->
                consecutiveLosses <= LOST_AT_ONCE_MAX
                        ? 0
                        : RedeliveryBackoff.millis(minMillis, maxMillis, consecutiveLosses - LOST_AT_ONCE_MAX, number);
        };
    }
}
