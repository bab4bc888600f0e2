package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends changes to a listener as they happen. Its public methods are thread-safe.
 *
 * <p>The size of the in-flight changes is limited. Above the limit the feed keeps only the position, and reads the log
 * from there when the listener has capacity again.
 */
public final class ChangeFeedSubscription extends ChangeFeedReader {
    private final ChangeFeed feed;
    private final ChangeFeedListener listener;
    private final AtomicLong pendingBytes = new AtomicLong();
    /** Whether the feed waits for the listener to consume changes. */
    private final AtomicBoolean paused = new AtomicBoolean();

    private volatile boolean closed;

    /** The changes since the last flush. Confined to the feed's thread. */
    private List<ChangeFeedEntry> batch = new ArrayList<>();

    ChangeFeedSubscription(
            ChangeFeed feed, ChangeFeedFilter filter, ShardSequenceVector position, ChangeFeedListener listener) {
        super(filter, position);
        this.feed = feed;
        this.listener = listener;
    }

    /** Reports that a change is no longer in flight. */
    public void markDelivered(ChangeFeedEntry change) {
        long remainingBytes = pendingBytes.addAndGet(-change.estimatedBytes());
        if (remainingBytes <= feed.pendingBytesMax() / 2 && paused.compareAndSet(true, false)) {
            feed.resume(this);
        }
    }

    /** Ends the subscription; in-flight changes can still arrive. */
    public void close() {
        if (!closed) {
            closed = true;
            feed.onReaderClosed(this);
        }
    }

    @Override
    boolean wantsCursors() {
        return true;
    }

    @Override
    void add(ChangeFeedEntry change) {
        batch.add(change);
        var _ = pendingBytes.addAndGet(change.estimatedBytes());
    }

    @Override
    boolean isFull() {
        return pendingBytes.get() >= feed.pendingBytesMax();
    }

    @Override
    void flush() {
        if (!batch.isEmpty() && !closed) {
            List<ChangeFeedEntry> changes = batch;
            batch = new ArrayList<>();
            listener.changes(changes);
        }
    }

    @Override
    void onCaughtUp() {
        // Nothing to do: further changes arrive as they happen.
    }

    @Override
    boolean pause() {
        paused.set(true);
        // Checks again, because changes that were delivered before the flag was set did not resume the feed.
        return pendingBytes.get() > feed.pendingBytesMax() / 2 || !paused.compareAndSet(true, false);
    }

    @Override
    void onLogTrimmed(ShardSequenceVector oldest) {
        listener.onGap(feed.positionAt(position()).cursor());
    }

    @Override
    void onMigration(int shard) {
        if (!closed) {
            close();
            listener.onMigration(shard, feed.positionAt(position()));
        }
    }

    @Override
    long deadlineNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    void onDeadline() {
        // A subscription has no deadline.
    }

    @Override
    void fail(SynapException reason) {
        if (!closed) {
            closed = true;
            listener.onFailure(reason);
        }
    }

    @Override
    boolean isDone() {
        return closed;
    }
}
