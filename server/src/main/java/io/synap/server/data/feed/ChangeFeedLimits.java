package io.synap.server.data.feed;

/**
 * Limits of the change feed.
 *
 * @param subscribersMax maximum number of subscribers, including waiting requests
 * @param catchUpsMax how many of them can have a follower of the log at the same time; the others wait
 * @param pendingBytesMax maximum size of the changes in transit to one subscriber
 */
public record ChangeFeedLimits(int subscribersMax, int catchUpsMax, long pendingBytesMax) {
    public static final ChangeFeedLimits DEFAULTS = new ChangeFeedLimits(10_000, 8, 1 << 20);
}
