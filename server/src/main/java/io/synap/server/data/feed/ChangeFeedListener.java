package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.List;

/** Receives the changes of a subscription. Called on the feed's thread, so it must return at once. */
public interface ChangeFeedListener {
    /**
     * Receives changes in order. They count as in flight until {@link ChangeFeedSubscription#markDelivered}. Above a
     * limit the feed pauses, without losing changes.
     */
    void changes(List<ChangeFeedEntry> changes);

    /** The log no longer has the next changes; the feed continues after this cursor. */
    void onGap(String cursor);

    /** The subscription has ended just before a migration, as its filter has asked. No call follows. */
    default void onMigration(int shard, ChangeFeedPosition position) {
        onFailure(ShardNotServedException.moving(shard));
    }

    /** The feed has failed. No call follows. */
    void onFailure(SynapException reason);
}
