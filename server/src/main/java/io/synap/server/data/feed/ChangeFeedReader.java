package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalTailer;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A reader of the feed and its position. Confined to the feed's thread, except where stated. */
abstract class ChangeFeedReader extends ChangeFeedReaderIndex.Entry {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedReader.class);

    private volatile ShardSequenceVector position;
    private @Nullable WalTailer tailer;

    ChangeFeedReader(ChangeFeedFilter filter, ShardSequenceVector position) {
        super(filter);
        this.position = position;
    }

    /** Adds a change if the filter matches; returns whether it does. */
    boolean offer(OperationChangeDecoder decoder) {
        if (!filter().matches(decoder)) {
            return false;
        }
        add(filter().visibleChange(decoder.currentChange()));
        return true;
    }

    /** The position up to which changes were delivered. Thread-safe. */
    final ShardSequenceVector position() {
        return position;
    }

    final void moveTo(ShardSequenceVector newPosition) {
        position = newPosition;
    }

    final @Nullable WalTailer tailer() {
        return tailer;
    }

    final void attachTailer(WalTailer ownTailer) {
        tailer = ownTailer;
    }

    /** Detaches the reader's own tailer, and returns it. */
    final @Nullable WalTailer detachTailer() {
        WalTailer ownTailer = tailer;
        tailer = null;
        return ownTailer;
    }

    final void closeTailer() {
        WalTailer ownTailer = detachTailer();
        if (ownTailer != null) {
            close(ownTailer);
        }
    }

    static void close(WalTailer tailer) {
        try {
            tailer.close();
        } catch (IOException e) {
            LOG.warn("a segment of the log that was read could not be closed", e);
        }
    }

    /** Whether each change needs a cursor. */
    abstract boolean wantsCursors();

    abstract void add(ChangeFeedEntry change);

    /** Whether the reader has no capacity for more changes. */
    abstract boolean isFull();

    /** Whether the reader must stop after the current operation, which may be followed by others of its log record. */
    boolean mustStop(boolean isWithinRecord) {
        return isFull();
    }

    /** Delivers the changes of a slice. The position is already after them. */
    abstract void flush();

    /** Called when the reader has reached the end of the log. */
    abstract void onCaughtUp();

    /** Called when the reader is full. True if it waits for {@link ChangeFeed#resume}, false if it can continue. */
    abstract boolean pause();

    /**
     * Called when the next changes have been removed from the log. Unless the reader ends, it continues at its updated
     * position.
     */
    abstract void onLogTrimmed(ShardSequenceVector oldest);

    /** Ends the reader, whose position is just before a migration of the shard. */
    abstract void onMigration(int shard);

    /** The deadline by System.nanoTime; Long.MAX_VALUE for none. */
    abstract long deadlineNanos();

    /** Called when the deadline has passed. */
    abstract void onDeadline();

    abstract void fail(SynapException reason);

    /** Whether the reader has ended. */
    abstract boolean isDone();
}
