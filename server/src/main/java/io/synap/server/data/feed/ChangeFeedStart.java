package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import org.jspecify.annotations.Nullable;

/** Where a reader of the feed starts: in this node's log, or in the logs of all shard groups. Confined to one event loop. */
sealed interface ChangeFeedStart {
    /** The cursor value with which a client asks for the oldest change. */
    String FIRST = "first";

    /** @param recovered false if changes after the requested position are no longer in the log */
    record Local(ChangeFeedPosition position, boolean recovered) implements ChangeFeedStart {}

    record Cluster(ClusterFeedPosition position) implements ChangeFeedStart {}

    /**
     * Returns the start after a cursor, or after all changes so far if there is none. It prefers this node's log.
     *
     * @param shards the shards to read; bit i is shard i
     * @throws SynapException INVALID_CURSOR if the cursor is malformed or newer than the last change
     */
    static ChangeFeedStart of(ChangeFeed feed, @Nullable String cursor, long shards) {
        if (cursor == null || cursor.isEmpty()) {
            return choose(feed, feed.latestPosition(), ClusterFeedPosition.latest(shards));
        }
        if (cursor.equals(FIRST)) {
            return choose(feed, feed.oldestPosition(), ClusterFeedPosition.oldest(shards));
        }
        if (!ClusterFeedPosition.isClusterCursor(cursor)) {
            ChangeFeedPosition position = feed.parseCursor(cursor);
            return choose(feed, position, ClusterFeedPosition.of(position, shards));
        }
        ClusterFeedPosition position = ClusterFeedPosition.parse(cursor, shards);
        ChangeFeedPosition local = feed.toLocal(position);
        if (local != null) {
            return new Local(local, /* recovered= */ true);
        }
        return feed.coversCluster() ? new Cluster(position) : new Local(feed.oldestPosition(), /* recovered= */ false);
    }

    private static ChangeFeedStart choose(ChangeFeed feed, ChangeFeedPosition local, ClusterFeedPosition inCluster) {
        boolean isLocal = feed.isRetained(local) && feed.hasServedSince(local, inCluster.shards());
        return !isLocal && feed.coversCluster() ? new Cluster(inCluster) : atOrOldest(feed, local);
    }

    /** Falls back to the oldest change if this node's log has been trimmed past the position. */
    static Local atOrOldest(ChangeFeed feed, ChangeFeedPosition position) {
        return feed.isRetained(position)
                ? new Local(position, /* recovered= */ true)
                : new Local(feed.oldestPosition(), /* recovered= */ false);
    }
}
