package io.synap.server.core.metrics;

import java.util.List;
import java.util.function.Consumer;

/** The metrics that queues provide. Called outside of the event loops; values may be slightly outdated. */
public interface QueueGauges {
    /** The number of priorities. */
    int PRIORITIES = 10;

    /**
     * The metrics of a queue.
     *
     * @param readyByPriority number of messages that can be received, by priority from 0
     * @param delayed number of messages that wait for their time, or for an older one with the same ordering key
     * @param consumers number of consumers with messages in flight
     * @param oldestMillis age of the oldest message that can be received; 0 if there is none
     */
    record GaugeValues(
            String queue,
            List<Long> readyByPriority,
            long delayed,
            long leased,
            long deadLetters,
            long consumers,
            long oldestMillis) {}

    /** Visits all queues in a fixed order. */
    void forEach(Consumer<GaugeValues> action);

    /** The memory of all queues in bytes, as counted for {@code memory.max}. */
    long usedBytes();
}
