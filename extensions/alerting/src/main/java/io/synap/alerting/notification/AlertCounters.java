package io.synap.alerting.notification;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** What alert rules and their channels have done in this process, for the metrics. Thread-safe. */
public final class AlertCounters {
    public final LongAdder evaluations = new LongAdder();
    public final LongAdder failedEvaluations = new LongAdder();

    /** Attempts to deliver a notification to a channel. */
    public final LongAdder delivered = new LongAdder();

    public final LongAdder failedDeliveries = new LongAdder();

    /** In the queues of all channels. */
    public final AtomicLong waiting = new AtomicLong();

    public final AtomicLong deadLetters = new AtomicLong();
}
