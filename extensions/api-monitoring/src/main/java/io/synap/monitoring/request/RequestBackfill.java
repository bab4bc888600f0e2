package io.synap.monitoring.request;

import io.synap.extension.http.HttpRequestRecord;
import java.time.Duration;

/**
 * Tells which request records are stored, but left out of the metrics. The windows of their own time are final, and in
 * an open window they would falsify the current metrics and their alerts. Both the reply to a batch and the rollup use
 * this rule. Immutable.
 *
 * @param grace how long a window stays open
 */
public record RequestBackfill(Duration grace) {
    /** The most by which a late record is moved forward, into the oldest open window. */
    private static final Duration DISPLACEMENT_MAX = Duration.ofHours(1);

    public static long endMillis(HttpRequestRecord record) {
        return record.timeMillis() + record.durationMicros() / 1000;
    }

    /** Whether a request that has ended at this time is a backfill. */
    public boolean includes(long endMillis, long receivedMillis) {
        return endMillis < receivedMillis - grace.toMillis() - DISPLACEMENT_MAX.toMillis();
    }
}
