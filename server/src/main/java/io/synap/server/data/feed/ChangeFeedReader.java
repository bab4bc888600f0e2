package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalTailer;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A reader of the feed and its position. Confined to the feed's thread, except where stated. */
abstract class ChangeFeedReader {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedReader.class);

    private final ChangeFeedFilter filter;
    private volatile ShardSequenceVector position;
    private @Nullable WalTailer follower;
    private long lastSearch;

    ChangeFeedReader(ChangeFeedFilter filter, ShardSequenceVector position) {
        this.filter = filter;
        this.position = position;
    }

    final ChangeFeedFilter filter() {
        return filter;
    }

    /** Whether the search with this number has not found the reader before, by another of its patterns. */
    final boolean isFirstFoundBy(long search) {
        boolean first = lastSearch != search;
        lastSearch = search;
        return first;
    }

    /** Adds a change if the filter matches; returns whether it does. */
    boolean offer(OperationChangeDecoder what) {
        if (!filter.matches(what)) {
            return false;
        }
        add(filter.visible(what));
        return true;
    }

    /** The position up to which changes were handed over. Thread-safe. */
    final ShardSequenceVector position() {
        return position;
    }

    final void moveTo(ShardSequenceVector place) {
        position = place;
    }

    final @Nullable WalTailer follower() {
        return follower;
    }

    final void follow(WalTailer own) {
        follower = own;
    }

    /** Removes the follower and returns it. */
    final @Nullable WalTailer release() {
        WalTailer own = follower;
        follower = null;
        return own;
    }

    final void closeFollower() {
        WalTailer own = release();
        if (own != null) {
            close(own);
        }
    }

    static void close(WalTailer follower) {
        try {
            follower.close();
        } catch (IOException e) {
            LOG.warn("a segment of the log that was read could not be closed", e);
        }
    }

    /** Whether each change needs a cursor. */
    abstract boolean wantsCursors();

    abstract void add(ChangeFeedEntry change);

    /** Whether it can take no more changes now. */
    abstract boolean isFull();

    /** Hands over the changes after a slice. The position is already after them. */
    abstract void flush();

    /** It has reached the end of the log. */
    abstract void caughtUp();

    /** Called when the reader is full. True if it waits for {@link ChangeFeed#resume}, false if it can continue. */
    abstract boolean pause();

    /** The next changes were removed from the log; it continues at its new position, unless it has ended. */
    abstract void trimmed(ShardSequenceVector oldest);

    /** The deadline by System.nanoTime; Long.MAX_VALUE for none. */
    abstract long deadlineNanos();

    /** Called when the deadline has passed. */
    abstract void timeUp();

    abstract void fail(SynapException reason);

    /** Whether it has ended. */
    abstract boolean isDone();
}
