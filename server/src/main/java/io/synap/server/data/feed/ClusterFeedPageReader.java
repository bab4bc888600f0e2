package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads one page from all shard groups, as {@link ChangeFeed#read} does from one log. Confined to its event loop. */
final class ClusterFeedPageReader extends ClusterFeedReader {
    /** The time limit for reaching the end of all logs. After it, a short page is returned. */
    private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(2);

    private final ClusterFeedPoller poller;
    private final int limit;
    private final Deadline waitDeadline;
    private final CompletableFuture<ChangeFeedPage> page = new CompletableFuture<>();
    private final List<ChangeFeedEntry> changes = new ArrayList<>();
    private @Nullable Deadline searchDeadline;
    private long bytes;

    /** @param limit 0 to return only the cursor of the position */
    ClusterFeedPageReader(
            ClusterFeedPoller poller, ClusterFeedPosition from, ChangeFeedFilter filter, int limit, long waitMillis) {
        super(filter, from);
        this.poller = poller;
        this.limit = limit;
        this.waitDeadline = poller.scheduler().deadline(Duration.ofMillis(waitMillis));
    }

    /** Starts the read. Cancelling the result, on the event loop, ends it. */
    CompletableFuture<ChangeFeedPage> start() {
        poller.add(this);
        var _ = page.whenComplete((_, _) -> poller.remove(this));
        return page;
    }

    @Override
    boolean isPaused() {
        return false;
    }

    @Override
    int capacity() {
        return bytes >= ChangeFeedPageReader.BYTES_MAX || position.hasLostChanges() ? 0 : limit - changes.size();
    }

    @Override
    void add(ChangeFeedEntry change) {
        changes.add(change);
        bytes += change.estimatedBytes();
        poller.feed().countSentChange();
    }

    @Override
    void beforeChanges() {
        if (isResolved() && position.takeGap()) {
            poller.feed().countGap();
            onFailure(ChangeFeedPageReader.cursorExpiredError(position.cursor()));
        }
    }

    @Override
    void afterChanges() {
        if (searchDeadline == null) {
            searchDeadline = poller.scheduler().deadline(SEARCH_TIMEOUT);
        }
        boolean hasSearched = isCaughtUp() || searchDeadline.isExpired();
        // The changes before a gap are a page of their own, whose cursor then fails with CURSOR_EXPIRED.
        boolean isComplete = position.hasLostChanges()
                ? !changes.isEmpty()
                : capacity() <= 0 || (hasSearched && (!changes.isEmpty() || waitDeadline.isExpired()));
        if (isComplete) {
            page.complete(new ChangeFeedPage(changes, position.cursor()));
        }
    }

    @Override
    void onFailure(SynapException reason) {
        page.completeExceptionally(reason);
    }
}
