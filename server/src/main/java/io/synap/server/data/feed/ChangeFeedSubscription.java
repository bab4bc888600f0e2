package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends changes to a receiver as they happen. Its public methods are thread-safe.
 *
 * <p>The size of the changes in transit is limited. Above the limit the feed keeps only the position, and reads the log
 * from there when the receiver has capacity again.
 */
public final class ChangeFeedSubscription extends ChangeFeedReader {
    private final ChangeFeed feed;
    private final ChangeFeedListener receiver;
    private final AtomicLong pendingBytes = new AtomicLong();
    /** Whether the feed waits until the receiver has taken changes. */
    private final AtomicBoolean paused = new AtomicBoolean();

    private volatile boolean closed;

    /** Owned by the feed's thread. */
    private List<ChangeFeedEntry> gathered = new ArrayList<>();

    ChangeFeedSubscription(
            ChangeFeed feed, ChangeFeedFilter filter, ShardSequenceVector position, ChangeFeedListener receiver) {
        super(filter, position);
        this.feed = feed;
        this.receiver = receiver;
    }

    /** Reports that a change is no longer in transit. */
    public void taken(ChangeFeedEntry change) {
        long left = pendingBytes.addAndGet(-change.weight());
        if (left <= feed.pendingBytesMax() / 2 && paused.compareAndSet(true, false)) {
            feed.resume(this);
        }
    }

    /** Ends the subscription; changes in transit can still arrive. */
    public void close() {
        if (!closed) {
            closed = true;
            feed.closed(this);
        }
    }

    @Override
    boolean wantsCursors() {
        return true;
    }

    @Override
    void add(ChangeFeedEntry change) {
        gathered.add(change);
        var _ = pendingBytes.addAndGet(change.weight());
    }

    @Override
    boolean isFull() {
        return pendingBytes.get() >= feed.pendingBytesMax();
    }

    @Override
    void flush() {
        if (!gathered.isEmpty() && !closed) {
            List<ChangeFeedEntry> changes = gathered;
            gathered = new ArrayList<>();
            receiver.changes(changes);
        }
    }

    @Override
    void caughtUp() {
        // Nothing to do: further changes arrive as they happen.
    }

    @Override
    boolean pause() {
        paused.set(true);
        // Changes that were taken earlier did not resume the feed.
        return pendingBytes.get() > feed.pendingBytesMax() / 2 || !paused.compareAndSet(true, false);
    }

    @Override
    void trimmed(ShardSequenceVector oldest) {
        receiver.gap(feed.cursor(position()));
    }

    @Override
    long deadlineNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    void timeUp() {
        // A subscription has no deadline.
    }

    @Override
    void fail(SynapException reason) {
        if (!closed) {
            closed = true;
            receiver.failed(reason);
        }
    }

    @Override
    boolean isDone() {
        return closed;
    }
}
