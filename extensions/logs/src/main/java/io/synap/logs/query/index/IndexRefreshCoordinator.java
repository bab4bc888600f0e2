package io.synap.logs.query.index;

import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates searches with the {@link LogIndexer} thread. A search requests its project and waits until the indexer
 * publishes a view, a snapshot of the indexed offsets, that is recent enough. Thread-safe.
 */
final class IndexRefreshCoordinator {
    /** The work of an erasure on all partitions. */
    enum WholeIndexTask {
        /** Removes the tokens of all deleted projects and records. */
        EXPUNGE,
        /** Deletes the index. */
        DELETE
    }

    final PartitionReaderCache readers = new PartitionReaderCache();

    private final Duration farViewAgeMax;
    private final Set<String> requestedProjects = new HashSet<>();
    /** The projects whose deleted records a hard delete wants removed from the files. */
    private final Map<String, CompletableFuture<Void>> requestedErasures = new HashMap<>();

    private final Map<WholeIndexTask, CompletableFuture<Void>> requestedTasks = new EnumMap<>(WholeIndexTask.class);

    private LogIndexView view = LogIndexView.NONE;
    private LogIndexStatus status = new LogIndexStatus(LogIndexStatus.State.STARTING, "", 0, "");
    private long publishCount;
    private long publishedNanos;
    private boolean isStale;
    private boolean isIntegrityCheckRequested;
    private boolean closed;

    /**
     * Creates the coordinator.
     *
     * @param farViewAgeMax a search does not wait for an index that lags far behind; but if the view is stale and
     *     at least this old, it first awaits one refresh, because the view may overstate the lag
     */
    IndexRefreshCoordinator(Duration farViewAgeMax) {
        this.farViewAgeMax = farViewAgeMax;
    }

    /**
     * Requests an up-to-date view, and returns the latest published view if the wait times out.
     *
     * @param isFar whether a view lags too far to be worth waiting for
     */
    synchronized LogIndexView view(
            String project, Predicate<LogIndexView> isCurrent, Predicate<LogIndexView> isFar, Duration wait) {
        long start = System.nanoTime();
        long trustedPublishCount = needsRefresh(farViewAgeMax) ? publishCount + 1 : publishCount;
        // Repeat the request, because the indexer consumes it at the start of a round and may need several rounds.
        while (!isCurrent.test(view)) {
            if (requestedProjects.add(project)) {
                notifyAll();
            }
            long remainingNanos = wait.toNanos() - (System.nanoTime() - start);
            if (remainingNanos <= 0
                    || (publishCount >= trustedPublishCount && isFar.test(view))
                    || isPaused()
                    || isStopped()) {
                break;
            }
            long seen = publishCount;
            waitUntil(() -> publishCount != seen || isPaused(), remainingNanos);
        }
        return view;
    }

    synchronized LogIndexView view() {
        return view;
    }

    private boolean isPaused() {
        return status.state() == LogIndexStatus.State.PAUSED;
    }

    private boolean isStopped() {
        return closed || Thread.currentThread().isInterrupted();
    }

    synchronized LogIndexStatus status() {
        return status;
    }

    /** Asks the indexer to check for corruption after a search has failed. */
    synchronized void requestIntegrityCheck() {
        isIntegrityCheckRequested = true;
        notifyAll();
    }

    synchronized boolean takeIntegrityCheckRequest() {
        boolean wasRequested = isIntegrityCheckRequested;
        isIntegrityCheckRequested = false;
        return wasRequested;
    }

    /** Asks the indexer to remove the tokens of a project's deleted records, and returns whether it did so in time. */
    synchronized boolean erase(String project, Duration wait) {
        CompletableFuture<Void> erasure = requestedErasures.computeIfAbsent(project, _ -> new CompletableFuture<>());
        notifyAll();
        waitUntil(erasure::isDone, wait.toNanos());
        return erasure.isDone();
    }

    /** Has the indexer run a task on the whole index. Returns false if it is paused, or is not done in time. */
    synchronized boolean run(WholeIndexTask task, Duration wait) {
        CompletableFuture<Void> done = requestedTasks.computeIfAbsent(task, _ -> new CompletableFuture<>());
        notifyAll();
        waitUntil(() -> done.isDone() || (task == WholeIndexTask.EXPUNGE && isPaused()), wait.toNanos());
        return done.isDone();
    }

    /** Returns the future of a requested task, which the indexer must complete or abandon; null without a request. */
    synchronized @Nullable CompletableFuture<Void> takeRequest(WholeIndexTask task) {
        return requestedTasks.remove(task);
    }

    synchronized Map<String, CompletableFuture<Void>> takeRequestedErasures() {
        Map<String, CompletableFuture<Void>> taken = Map.copyOf(requestedErasures);
        requestedErasures.clear();
        return taken;
    }

    synchronized void complete(CompletableFuture<Void> erasure) {
        erasure.complete(null);
        notifyAll();
    }

    synchronized Set<String> takeRequestedProjects() {
        Set<String> taken = Set.copyOf(requestedProjects);
        requestedProjects.clear();
        return taken;
    }

    synchronized void report(LogIndexStatus next) {
        if (!next.equals(status)) {
            status = next;
            notifyAll();
        }
    }

    /** Records that the index has changes that the published view lacks. */
    synchronized void markStale() {
        isStale = true;
    }

    synchronized boolean needsRefresh(Duration ageMax) {
        return isStale && (publishCount == 0 || System.nanoTime() - publishedNanos >= ageMax.toNanos());
    }

    synchronized void publish(LogIndexView next) {
        view = next;
        isStale = false;
        publishCount++;
        publishedNanos = System.nanoTime();
        notifyAll();
    }

    /** Waits for work; false if the indexer must end. */
    synchronized boolean await(long nanos) {
        waitUntil(
                () -> !requestedProjects.isEmpty()
                        || !requestedErasures.isEmpty()
                        || !requestedTasks.isEmpty()
                        || isIntegrityCheckRequested,
                nanos);
        return !isStopped();
    }

    synchronized void pause(Duration time) {
        waitUntil(() -> false, time.toNanos());
    }

    private void waitUntil(BooleanSupplier condition, long nanos) {
        long start = System.nanoTime();
        try {
            for (long remainingNanos = nanos;
                    remainingNanos > 0 && !closed && !condition.getAsBoolean();
                    remainingNanos = nanos - (System.nanoTime() - start)) {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
