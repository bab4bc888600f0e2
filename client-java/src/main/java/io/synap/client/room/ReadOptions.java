package io.synap.client.room;

import java.time.Duration;

/**
 * Options for reading a page of events. Immutable.
 *
 * @param limit the maximum number of events; the server also limits the size of a page to 8 MB
 * @param waitFor how long to wait for the first event; zero for no waiting
 * @param backwards whether to read from newer to older events
 */
public record ReadOptions(From from, int limit, Duration waitFor, boolean backwards) {
    public ReadOptions {
        RoomArgumentChecks.positive("limit", limit);
        if (RoomArgumentChecks.millis("waitFor", waitFor) > 0 && backwards) {
            throw new IllegalArgumentException("reading backwards cannot wait for events");
        }
        if (from.cursor().isPresent()) {
            throw new IllegalArgumentException(
                    "a cursor can only be used to follow a room; to read the next page, use nextOffset");
        }
    }

    /** At most 100 events, without waiting. */
    public static ReadOptions from(From from) {
        return new ReadOptions(from, 100, Duration.ZERO, /* backwards= */ false);
    }

    /** At most 100 events, the newest first. */
    public static ReadOptions backwardsFrom(From from) {
        return new ReadOptions(from, 100, Duration.ZERO, /* backwards= */ true);
    }

    public ReadOptions limit(int maxEvents) {
        return new ReadOptions(from, maxEvents, waitFor, backwards);
    }

    public ReadOptions waitFor(Duration timeout) {
        return new ReadOptions(from, limit, timeout, backwards);
    }
}
