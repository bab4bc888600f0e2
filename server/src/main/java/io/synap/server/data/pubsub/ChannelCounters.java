package io.synap.server.data.pubsub;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricLabelCache;

/**
 * Counts the messages that one event loop has published, by channel. Written by that loop only; any thread can read it.
 */
final class ChannelCounters {
    private final MetricLabelCache slots;
    private final CounterArray counters;
    private final Histogram broadcasts = Histogram.ofRequests();

    ChannelCounters(BoundedLabelValues names) {
        this.slots = new MetricLabelCache(names);
        this.counters = new CounterArray(names.slotCount());
    }

    /** The counter of a channel; channels without subscribers share one. */
    int counterIndex(byte[] channel, boolean hasSubscribers) {
        return slots.slotOf(channel, hasSubscribers);
    }

    /** Counts a message. */
    void recordPublished(int index) {
        counters.addOwned(index, 1);
    }

    /** Records how long it took to write messages to subscribers. */
    void recordBroadcast(long nanos) {
        broadcasts.recordOwned(1, nanos);
    }

    Histogram broadcasts() {
        return broadcasts;
    }

    long get(int index) {
        return counters.get(index);
    }
}
