package io.synap.logs.query.index;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Coordinates searches and the {@link LogIndexer}: the projects they wait for, and the published view. Thread-safe. */
final class IndexRefreshCoordinator {
    final PartitionReaderCache readers = new PartitionReaderCache();

    private final Duration farViewAgeMax;
    private final Set<String> wanted = new HashSet<>();
    private LogIndexView view = LogIndexView.NONE;
    private LogIndexStatus status = new LogIndexStatus(LogIndexStatus.State.STARTING, "", 0, "");
    private long published;
    private long publishedNanos;
    private boolean isStale;
    private boolean isSuspect;
    private boolean closed;

    /** @param farViewAgeMax from this age on, a search refreshes a stale view before it judges that the view is far behind */
    IndexRefreshCoordinator(Duration farViewAgeMax) {
        this.farViewAgeMax = farViewAgeMax;
    }

    /**
     * Asks for a view that is current, and returns the present one after this time.
     *
     * @param isFar whether a view lacks too much to wait for
     */
    synchronized LogIndexView view(
            String project, Predicate<LogIndexView> isCurrent, Predicate<LogIndexView> isFar, Duration wait) {
        long start = System.nanoTime();
        long refreshed = needsRefresh(farViewAgeMax) ? published + 1 : published;
        // The indexer takes the request when it starts a turn, and one turn may not be enough.
        while (!isCurrent.test(view)) {
            if (wanted.add(project)) {
                notifyAll();
            }
            long left = wait.toNanos() - (System.nanoTime() - start);
            if (left <= 0 || (published >= refreshed && isFar.test(view)) || isPaused() || isStopped()) {
                break;
            }
            long seen = published;
            waitUntil(() -> published != seen || isPaused(), left);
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

    /** A search has failed in a way that damaged files would explain. */
    synchronized void requestIntegrityCheck() {
        isSuspect = true;
        notifyAll();
    }

    synchronized boolean takeIntegrityCheckRequest() {
        boolean was = isSuspect;
        isSuspect = false;
        return was;
    }

    synchronized Set<String> takeRequestedProjects() {
        Set<String> taken = Set.copyOf(wanted);
        wanted.clear();
        return taken;
    }

    synchronized void report(LogIndexStatus next) {
        if (!next.equals(status)) {
            status = next;
            notifyAll();
        }
    }

    /** The index has changes that the published view lacks. */
    synchronized void markStale() {
        isStale = true;
    }

    synchronized boolean needsRefresh(Duration ageMax) {
        return isStale && (published == 0 || System.nanoTime() - publishedNanos >= ageMax.toNanos());
    }

    synchronized void publish(LogIndexView next) {
        view = next;
        isStale = false;
        published++;
        publishedNanos = System.nanoTime();
        notifyAll();
    }

    /** Waits for work; false if the indexer must end. */
    synchronized boolean await(long nanos) {
        waitUntil(() -> !wanted.isEmpty() || isSuspect, nanos);
        return !isStopped();
    }

    synchronized void pause(Duration time) {
        waitUntil(() -> false, time.toNanos());
    }

    private void waitUntil(BooleanSupplier condition, long nanos) {
        long start = System.nanoTime();
        try {
            for (long left = nanos;
                    left > 0 && !closed && !condition.getAsBoolean();
                    left = nanos - (System.nanoTime() - start)) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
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
