package io.synap.logs.mining.worker;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs log pattern mining on the input of all projects, or a share of them if there are other workers. Projects get
 * time slices on a small thread pool. Thread-safe.
 *
 * <p>A loaded project has a {@link ProjectLogConsumer} in memory. It is running during a time slice and idle otherwise;
 * idle consumers form an LRU cache. An idle project still counts as active if it ran within {@link #ACTIVE_WINDOW}.
 * Loading a large project takes seconds, so if the active projects exceed the heap limit, the largest ones evict
 * patterns and stay loaded.
 *
 * <p>After any error the worker discards the project's in-memory state, and resumes from the committed offset a second
 * later.
 */
public final class LogMiningWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogMiningWorker.class);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    /** The period after a time slice in which a project counts as active. */
    private static final Duration ACTIVE_WINDOW = Duration.ofMinutes(1);

    /**
     * A project below the heap limit divided by this number reloads quickly, so it never evicts patterns for other
     * projects.
     */
    private static final int MIN_HEAP_SHARE_DIVISOR = 32;

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final SynapClient client;
    private final long memoryBytesMax;
    private final long projectBytesMax;
    private final ExtensionStorageBudget storageBudget;
    private final LogAnalysisCounters counters;
    private final ScheduledThreadPoolExecutor executor;
    private final IngestBacklogTracker backlog;
    /** Projects whose last time slice failed. Only the periodic backlog check reschedules them. */
    private final Set<String> failingProjects = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    /** Projects with a queued or running time slice, mapped to whether they were woken again in the meantime. */
    private final Map<String, Boolean> pendingWakeUpByProject = new HashMap<>();
    /** Loaded projects between time slices, least recently used first. */
    private final LinkedHashMap<String, IdleConsumer> idleConsumers = new LinkedHashMap<>();

    /** The heap usage of each running project. */
    private final Map<String, Long> runningBytes = new HashMap<>();

    private long idleBytes;

    private record IdleConsumer(ProjectLogConsumer consumer, long bytes, long sinceNanos) {
        boolean ranRecently() {
            return System.nanoTime() - sinceNanos < ACTIVE_WINDOW.toNanos();
        }
    }

    /**
     * Starts at once.
     *
     * @param threads 0 to measure the backlog only
     * @param memoryBytesMax about how much heap the loaded projects may use
     */
    public LogMiningWorker(
            SynapClient client,
            int threads,
            long memoryBytesMax,
            ExtensionStorageBudget storageBudget,
            LogAnalysisCounters counters) {
        this.storageBudget = storageBudget;
        this.client = client;
        this.memoryBytesMax = memoryBytesMax;
        // Patterns get 7/8 of each thread's share of the heap. The consumer allows its stream parsers the remaining
        // eighth.
        this.projectBytesMax = memoryBytesMax / 8 * 7 / Math.max(1, threads);
        this.counters = counters;
        this.executor = new ScheduledThreadPoolExecutor(
                threads,
                Thread.ofPlatform().name("synap-logs-worker-", 0).daemon().factory());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.backlog = new IngestBacklogTracker(client, threads > 0, counters, new IngestBacklogTracker.Listener() {
            @Override
            public void onInput(String project, boolean isRegularCheck) {
                if (isRegularCheck || !failingProjects.contains(project)) {
                    wake(project);
                }
            }

            @Override
            public void onCheckCompleted() {
                commitAndUnloadIdleProjects(false);
            }
        });
        backlog.start();
    }

    private synchronized void wake(String project) {
        if (!executor.isShutdown() && pendingWakeUpByProject.put(project, true) == null) {
            executor.execute(() -> runTimeSlice(project));
        }
    }

    private void runTimeSlice(String project) {
        ProjectLogConsumer consumer = beginTimeSlice(project);
        boolean hasMore = false;
        try {
            if (consumer == null) {
                consumer = new ProjectLogConsumer(
                        new LogProjectRooms(client, project),
                        projectBytesMax,
                        bytes -> rebalanceAndGrantHeap(project, bytes),
                        counters);
            }
            boolean wasClean = !consumer.hasChanges();
            hasMore = consumer.processNextPage();
            consumer.evictIfOverStorageBudget(storageBudget);
            consumer.evictAndCommitIfAbove(rebalanceAndGrantHeap(project, consumer.bytes()));
            if (!consumer.hasChanges()) {
                // Only a successful commit proves that the project has recovered.
                failingProjects.remove(project);
            }
            cacheAndScheduleCommit(project, consumer, wasClean);
            commitAndUnloadIdleProjects(false);
        } catch (RuntimeException e) {
            handleFailure(project, e);
        } finally {
            endTimeSlice(project, hasMore);
        }
    }

    /** Frees heap for a running project and returns how many bytes it may keep. */
    private long rebalanceAndGrantHeap(String project, long bytes) {
        long share = recordUsageAndComputeFairShare(project, bytes);
        for (IdleConsumer other : removeRecentlyActiveLargerThan(share)) {
            try {
                other.consumer().evictAndCommitIfAbove(share);
                putIdle(other.consumer(), other.sinceNanos());
            } catch (RuntimeException e) {
                handleFailure(other.consumer().project(), e);
            }
        }
        commitAndUnloadIdleProjects(true);
        return share;
    }

    /**
     * Records a running project's heap usage, and returns the max-min fair share of the active projects in bytes;
     * Long.MAX_VALUE if they all fit.
     */
    private synchronized long recordUsageAndComputeFairShare(String project, long bytes) {
        runningBytes.put(project, bytes);
        if (loadedBytes() <= memoryBytesMax) {
            return Long.MAX_VALUE;
        }
        // From the smallest up, projects keep their size while it fits an equal split of the remaining heap. That split
        // caps the rest.
        long[] sizes = Stream.concat(
                        runningBytes.values().stream(),
                        idleConsumers.values().stream()
                                .filter(IdleConsumer::ranRecently)
                                .map(IdleConsumer::bytes))
                .mapToLong(size -> size)
                .sorted()
                .toArray();
        long remainingBytes = memoryBytesMax;
        for (int i = 0; i < sizes.length; remainingBytes -= sizes[i++]) {
            if (sizes[i] > remainingBytes / (sizes.length - i)) {
                long share = Math.max(memoryBytesMax / MIN_HEAP_SHARE_DIVISOR, remainingBytes / (sizes.length - i));
                runningBytes.put(project, Math.min(bytes, share));
                return share;
            }
        }
        return Long.MAX_VALUE;
    }

    /**
     * Removes and returns the recently active idle consumers that exceed this size, so that the caller can shrink them
     * outside the lock.
     */
    private synchronized List<IdleConsumer> removeRecentlyActiveLargerThan(long bytes) {
        List<IdleConsumer> oversized = bytes > idleBytes
                ? List.of()
                : idleConsumers.values().stream()
                        .filter(idle -> idle.bytes() > bytes && idle.ranRecently())
                        .toList();
        oversized.forEach(idle -> removeIdle(idle.consumer().project()));
        return oversized;
    }

    private synchronized long loadedBytes() {
        return idleBytes
                + runningBytes.values().stream().mapToLong(size -> size).sum();
    }

    /**
     * Caches a consumer. If another thread has also loaded the project, the checkpoint write fences off the stale
     * consumer.
     */
    private synchronized void putIdle(ProjectLogConsumer consumer, long sinceNanos) {
        var _ = removeIdle(consumer.project());
        idleConsumers.put(consumer.project(), new IdleConsumer(consumer, consumer.bytes(), sinceNanos));
        idleBytes += consumer.bytes();
    }

    private synchronized @Nullable ProjectLogConsumer beginTimeSlice(String project) {
        pendingWakeUpByProject.put(project, false);
        ProjectLogConsumer consumer = removeIdle(project);
        runningBytes.put(project, consumer == null ? 0 : consumer.bytes());
        return consumer;
    }

    private synchronized @Nullable ProjectLogConsumer removeIdle(String project) {
        IdleConsumer removed = idleConsumers.remove(project);
        idleBytes -= removed == null ? 0 : removed.bytes();
        return removed == null ? null : removed.consumer();
    }

    private synchronized void cacheAndScheduleCommit(String project, ProjectLogConsumer consumer, boolean wasClean) {
        runningBytes.remove(project);
        putIdle(consumer, System.nanoTime());
        if (wasClean && consumer.hasChanges() && !executor.isShutdown()) {
            // Wake the project after the linger time, so that its changes are committed even without further input.
            var _ = executor.schedule(
                    () -> wake(project), ProjectLogConsumer.COMMIT_LINGER_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void endTimeSlice(String project, boolean hasMore) {
        runningBytes.remove(project);
        // If the project was woken during this time slice, run it again unless it is failing. Otherwise run it again
        // only if input remains.
        if (Boolean.TRUE.equals(pendingWakeUpByProject.remove(project))
                ? !failingProjects.contains(project)
                : hasMore) {
            wake(project);
        }
    }

    private void handleFailure(String project, RuntimeException failure) {
        if (failure instanceof SynapClientException clientError && clientError.is(ErrorCode.ROOM_NOT_FOUND)) {
            // The project was deleted.
            failingProjects.remove(project);
        } else if (failure instanceof SynapClientException clientError
                && clientError.is(ErrorCode.EVENT_ID_TOO_SMALL)) {
            LOG.debug("another worker has committed the project {}", project);
        } else if (!executor.isShutdown()) {
            counters.workerErrors.increment();
            if (failingProjects.add(project)) {
                LOG.atWarn()
                        .setCause(failure instanceof SynapClientException ? null : failure)
                        .log(
                                "the logs of the project {} are not processed until this error clears: {}",
                                project,
                                failure.getMessage());
            }
        }
    }

    /**
     * Commits and unloads idle projects. With {@code enforceHeapLimit}, also unloads in LRU order until the heap limit
     * is met.
     */
    private void commitAndUnloadIdleProjects(boolean enforceHeapLimit) {
        for (ProjectLogConsumer consumer; (consumer = updateGaugesAndPollUnloadable(enforceHeapLimit)) != null; ) {
            try {
                consumer.commit();
            } catch (RuntimeException e) {
                handleFailure(consumer.project(), e);
            }
        }
    }

    private synchronized @Nullable ProjectLogConsumer updateGaugesAndPollUnloadable(boolean enforceHeapLimit) {
        counters.loadedProjects.set(idleConsumers.size());
        counters.memoryBytes.set(loadedBytes());
        Map.Entry<String, IdleConsumer> oldest = idleConsumers.firstEntry();
        boolean mustUnload = oldest != null
                && (executor.isShutdown()
                        || (enforceHeapLimit && loadedBytes() > memoryBytesMax)
                        || System.nanoTime() - oldest.getValue().sinceNanos() > IDLE_TIMEOUT.toNanos());
        return oldest != null && mustUnload ? removeIdle(oldest.getKey()) : null;
    }

    /**
     * Lets running time slices finish and commits, waiting at most {@link #CLOSE_WAIT}. The next worker reprocesses
     * uncommitted input.
     */
    @Override
    public void close() {
        backlog.close();
        synchronized (this) {
            executor.getQueue().clear();
            executor.execute(() -> commitAndUnloadIdleProjects(false));
            executor.shutdown();
        }
        try {
            if (!executor.awaitTermination(CLOSE_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
