package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Reads one page: the changes that exist, or the first one that happens within a time. Confined to the feed's thread. */
final class ChangeFeedPageReader extends ChangeFeedReader {
    /** The time limit of a search for matching changes. After it, a short page is returned. */
    private static final long SEARCH_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
    /** The size at which a page is full, regardless of its limit. */
    static final int BYTES_MAX = 4 << 20;
    /** The further size that a full page accepts to complete an atomic operation. */
    private static final int OVERSHOOT_BYTES_MAX = 1 << 20;

    private final ReplicationHistoryId history;
    /**
     * The shard sequences that were applied when the request arrived. The reader tries to read at least this far, so
     * that a client finds its own writes.
     */
    private final ShardSequenceVector applied;

    private final int limit;
    private final CompletableFuture<ChangeFeedPage> completion;
    private final List<ChangeFeedEntry> changes = new ArrayList<>();
    private final long waitDeadlineNanos;
    private final long searchDeadlineNanos;
    private long bytes;
    /** Whether it has reached the end of the log. */
    private boolean live;
    /** Whether it has read all changes up to {@link #applied}. */
    private boolean hasReachedApplied;

    ChangeFeedPageReader(
            ChangeFeedFilter filter,
            ChangeFeedPosition from,
            ShardSequenceVector applied,
            int limit,
            long nowNanos,
            long waitMillis,
            CompletableFuture<ChangeFeedPage> completion) {
        super(filter, from.sequences());
        this.history = from.history();
        this.applied = applied;
        this.limit = limit;
        this.completion = completion;
        this.waitDeadlineNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        this.searchDeadlineNanos = nowNanos + Math.max(SEARCH_NANOS_MAX, TimeUnit.MILLISECONDS.toNanos(waitMillis));
    }

    @Override
    boolean wantsCursors() {
        return false;
    }

    @Override
    void add(ChangeFeedEntry change) {
        changes.add(change);
        bytes += change.estimatedBytes();
    }

    @Override
    boolean isFull() {
        return changes.size() >= limit || bytes >= BYTES_MAX;
    }

    /** A page exceeds its limit to complete an atomic operation. */
    @Override
    boolean mustStop(boolean isWithinRecord) {
        return isWithinRecord ? bytes >= BYTES_MAX + OVERSHOOT_BYTES_MAX : isFull();
    }

    @Override
    void flush() {
        if (isFull()) {
            complete();
        } else if (live) {
            completeIfReady();
        }
    }

    @Override
    void onCaughtUp() {
        live = true;
        completeIfReady();
    }

    /**
     * Completes the page once the reader has passed {@link #applied}. Reaching the end of the log is not enough,
     * because an applied operation becomes readable a moment later.
     */
    private void completeIfReady() {
        hasReachedApplied |= applied.isWithin(position());
        if (hasReachedApplied && (!changes.isEmpty() || waitDeadlineNanos - System.nanoTime() <= 0)) {
            complete();
        }
    }

    @Override
    boolean pause() {
        return true;
    }

    @Override
    void onLogTrimmed(ShardSequenceVector oldest) {
        fail(cursorExpiredError(new ChangeFeedPosition(history, oldest).cursor()));
    }

    @Override
    void onMigration(int shard) {
        complete();
    }

    /** The error for a cursor whose next changes were removed. */
    static SynapException cursorExpiredError(String oldestCursor) {
        return new SynapException(
                ErrorCode.CURSOR_EXPIRED,
                "the changes after the cursor were removed; reload the state, or continue at the oldest cursor: "
                        + oldestCursor);
    }

    @Override
    long deadlineNanos() {
        return hasReachedApplied ? waitDeadlineNanos : searchDeadlineNanos;
    }

    @Override
    void onDeadline() {
        complete();
    }

    private void complete() {
        completion.complete(new ChangeFeedPage(changes, new ChangeFeedPosition(history, position()).cursor()));
    }

    @Override
    void fail(SynapException reason) {
        completion.completeExceptionally(reason);
    }

    @Override
    boolean isDone() {
        return completion.isDone();
    }
}
