package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import java.util.List;

/** Receives the changes of a subscription. Called on the feed's thread, so it must return at once. */
public interface ChangeFeedListener {
    /**
     * Receives changes in their order. They count as in transit until {@link ChangeFeedSubscription#taken} is called; above a
     * limit the feed waits, without losing changes.
     */
    void changes(List<ChangeFeedEntry> changes);

    /** The log no longer has the next changes; the feed continues after this cursor. */
    void gap(String cursor);

    /** The feed has failed. No call follows. */
    void failed(SynapException reason);
}
