package io.synap.monitoring.request;

import io.synap.extension.http.HttpRequestRecord;
import java.time.Duration;

/**
 * Tells which request records are too old for the open windows, where they would falsify the current metrics and their
 * alerts. They count in separate windows of their own time. Stateless.
 */
public final class RequestBackfill {
    /** The most by which a late record is moved forward, into the oldest open window. */
    private static final Duration DISPLACEMENT_MAX = Duration.ofHours(1);

    private RequestBackfill() {}

    public static long endMillis(HttpRequestRecord record) {
        return record.timeMillis() + record.durationMicros() / 1000;
    }

    /**
     * Whether a request that has ended at this time is a backfill.
     *
     * @param grace how long a window stays open
     */
    public static boolean includes(long endMillis, long receivedMillis, Duration grace) {
        return endMillis < receivedMillis - grace.toMillis() - DISPLACEMENT_MAX.toMillis();
    }
}
