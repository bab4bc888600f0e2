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
    /** The time limit of a search for matching changes; then the page is incomplete. */
    private static final long SEARCH_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
    /** Maximum size of a page, regardless of its limit. */
    private static final int BYTES_MAX = 4 << 20;

    private final ReplicationHistoryId history;
    /** The sequences at the time of the request, so that a client finds its own writes in the page. */
    private final ShardSequenceVector applied;

    private final int limit;
    private final CompletableFuture<ChangeFeedPage> done;
    private final List<ChangeFeedEntry> changes = new ArrayList<>();
    private final long waitsUntil;
    private final long searchesUntil;
    private long bytes;
    /** Whether it has reached the end of the log. */
    private boolean live;
    /** Whether it has read all changes up to {@link #applied}. */
    private boolean waiting;

    ChangeFeedPageReader(
            ChangeFeedFilter filter,
            ChangeFeedPosition from,
            ShardSequenceVector applied,
            int limit,
            long nowNanos,
            long waitMillis,
            CompletableFuture<ChangeFeedPage> done) {
        super(filter, from.sequences());
        this.history = from.history();
        this.applied = applied;
        this.limit = limit;
        this.done = done;
        this.waitsUntil = nowNanos + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        this.searchesUntil = nowNanos + Math.max(SEARCH_NANOS_MAX, TimeUnit.MILLISECONDS.toNanos(waitMillis));
    }

    @Override
    boolean wantsCursors() {
        return false;
    }

    @Override
    void add(ChangeFeedEntry change) {
        changes.add(change);
        bytes += change.weight();
    }

    @Override
    boolean isFull() {
        return changes.size() >= limit || bytes >= BYTES_MAX;
    }

    @Override
    void flush() {
        if (isFull()) {
            complete();
        } else if (live) {
            settle();
        }
    }

    @Override
    void caughtUp() {
        live = true;
        settle();
    }

    /** An applied operation reaches the log's files, or is synced, a moment later. */
    private void settle() {
        waiting |= applied.isWithin(position());
        if (waiting && (!changes.isEmpty() || waitsUntil - System.nanoTime() <= 0)) {
            complete();
        }
    }

    @Override
    boolean pause() {
        return true;
    }

    @Override
    void trimmed(ShardSequenceVector oldest) {
        fail(expired(new ChangeFeedPosition(history, oldest)));
    }

    /** The error for a cursor whose next changes were removed. */
    static SynapException expired(ChangeFeedPosition oldest) {
        return new SynapException(
                ErrorCode.CURSOR_EXPIRED,
                "the changes after the cursor were removed; reload the state, or continue at the oldest cursor: "
                        + oldest.cursor());
    }

    @Override
    long deadlineNanos() {
        return waiting ? waitsUntil : searchesUntil;
    }

    @Override
    void timeUp() {
        complete();
    }

    private void complete() {
        done.complete(new ChangeFeedPage(changes, new ChangeFeedPosition(history, position()).cursor()));
    }

    @Override
    void fail(SynapException reason) {
        done.completeExceptionally(reason);
    }

    @Override
    boolean isDone() {
        return done.isDone();
    }
}
