package io.synap.server.data.feed;

/**
 * Limits of the change feed.
 *
 * @param subscribersMax maximum number of subscribers, including waiting requests
 * @param catchUpsMax how many subscribers can catch up with their own log tailer at a time; the others wait
 * @param pendingBytesMax maximum size of one subscriber's in-flight changes
 */
public record ChangeFeedLimits(int subscribersMax, int catchUpsMax, long pendingBytesMax) {
    public static final ChangeFeedLimits DEFAULTS = new ChangeFeedLimits(10_000, 8, 1 << 20);
}
