package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.OperationLogTailer;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A reader of the feed and its position. Confined to the feed's thread, except where stated. */
abstract class ChangeFeedReader {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedReader.class);

    private final ChangeFilter filter;
    private SequenceVector position;
    private @Nullable OperationLogTailer follower;
    private volatile long read;
    private long lastSearch;

    ChangeFeedReader(ChangeFilter filter, SequenceVector position) {
        this.filter = filter;
        this.position = position;
        this.read = position.total();
    }

    final ChangeFilter filter() {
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

    /** The position up to which changes were handed over. */
    final SequenceVector position() {
        return position;
    }

    final void moveTo(SequenceVector place) {
        position = place;
        read = place.total();
    }

    /** The number of operations before the position. Thread-safe. */
    final long read() {
        return read;
    }

    final @Nullable OperationLogTailer follower() {
        return follower;
    }

    final void follow(OperationLogTailer own) {
        follower = own;
    }

    /** Removes the follower and returns it. */
    final @Nullable OperationLogTailer release() {
        OperationLogTailer own = follower;
        follower = null;
        return own;
    }

    final void closeFollower() {
        OperationLogTailer own = release();
        if (own != null) {
            close(own);
        }
    }

    static void close(OperationLogTailer follower) {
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
    abstract void trimmed(SequenceVector oldest);

    /** The deadline by System.nanoTime; Long.MAX_VALUE for none. */
    abstract long deadlineNanos();

    /** Called when the deadline has passed. */
    abstract void timeUp();

    abstract void fail(SynapException reason);

    /** Whether it has ended. */
    abstract boolean isDone();
}
