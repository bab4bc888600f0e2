package io.synap.server.data.pubsub;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricLabelCache;

/** The messages that one event loop has published, by channel. Written by that loop only; any thread can read it. */
final class ChannelCounters {
    private final MetricLabelCache slots;
    private final CounterArray cells;
    private final Histogram broadcasts = Histogram.ofRequests();

    ChannelCounters(BoundedLabelValues names) {
        this.slots = new MetricLabelCache(names);
        this.cells = new CounterArray(names.slotCount());
    }

    /** The counter of a channel; channels without subscribers share one. */
    int counterIndex(byte[] channel, boolean heard) {
        return slots.slotOf(channel, heard);
    }

    /** Counts a message. */
    void published(int place) {
        cells.addOwned(place, 1);
    }

    /** Records how long it took to write messages to subscribers. */
    void written(long nanos) {
        broadcasts.recordOwned(1, nanos);
    }

    Histogram broadcasts() {
        return broadcasts;
    }

    long get(int place) {
        return cells.get(place);
    }
}
