package io.synap.logs.query.index;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomInfo;
import io.synap.logs.query.index.IndexRefreshCoordinator.WholeIndexTask;
import io.synap.logs.query.index.LogIndexStatus.State;
import io.synap.logs.store.LogIndexSettings;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that keeps the Lucene search index in sync with the rooms, the streams that store each project's records.
 * A sweep polls all rooms every few seconds, and a project that a search is waiting for is polled immediately.
 * Publishing makes indexed records visible to searches; committing makes them durable. The index is opened lazily.
 * Thread-safe.
 */
final class LogIndexer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogIndexer.class);

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(2);
    /** With many projects, the sweep interval is this multiple of the time taken to list them. */
    private static final int SWEEP_INTERVAL_FACTOR = 100;

    /**
     * While indexing lags far behind, searches reuse a view up to this age, so that a burst of queries does not force
     * one refresh each.
     */
    private static final Duration LAGGING_VIEW_AGE_MAX = Duration.ofMillis(500);

    private static final Duration PUBLISH_INTERVAL = Duration.ofSeconds(5);
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(30);
    private static final Duration RETRY_PAUSE_MAX = Duration.ofMinutes(1);

    /**
     * How often the tokens of deleted and expired records are removed from the files, if no hard delete waits for it.
     * The pause is at least {@link #SWEEP_INTERVAL_FACTOR} times as long as the last removal.
     */
    private static final Duration EXPUNGE_INTERVAL = Duration.ofMinutes(1);

    private final LogProjectStore store;
    private final LogIndexSettings settings;
    private final IndexRefreshCoordinator refreshCoordinator = new IndexRefreshCoordinator(LAGGING_VIEW_AGE_MAX);
    private final Thread thread =
            Thread.ofPlatform().name("synap-logs-index").daemon().unstarted(this::run);
    private final Instant startTime;

    // Confined to the thread.
    private final Map<String, ProjectLogIndexer> projectIndexers = new HashMap<>();
    /** The rooms with pending indexing work, by project. */
    private final Map<String, RoomInfo> laggingRooms = new LinkedHashMap<>();
    /** The time since which each project has continuously had pending work. */
    private final Map<String, Long> laggingSinceNanos = new HashMap<>();

    /** The hard deletes that wait for the removal of their tokens, by project. */
    private final Map<String, CompletableFuture<Void>> erasures = new HashMap<>();

    /** The erasures that wait until all partitions are expunged. */
    private final List<CompletableFuture<Void>> expungeRequests = new ArrayList<>();

    private long nextExpungeNanos = System.nanoTime() + EXPUNGE_INTERVAL.toNanos();
    private long expungePassNanos;
    private @Nullable TemporaryIndexDirectory temporaryDirectory;

    /**
     * The open index: its daily partitions and the offsets that they cover. Null before first use and after a failure.
     */
    private @Nullable LogIndexCatalog catalog;
    /** The catalog of the published view. After a failure it serves searches until the next one is published. */
    private @Nullable LogIndexCatalog publishedCatalog;

    private boolean isRebuilding;
    /**
     * Set after a failed write. The index stays paused until a commit succeeds, because buffering hides a full disk.
     */
    private boolean isRecovering;

    private boolean isCommitted = true;
    private long nextSweepNanos = System.nanoTime();

    /** When the index was last committed or opened; 0 if this process has never opened it. */
    private long committedNanos;
    /** When a project last had work left after its time slice. */
    private long lastBusyNanos = System.nanoTime();

    private Duration retryPause = Duration.ZERO;

    LogIndexer(LogProjectStore store, LogIndexSettings settings) {
        this.settings = settings;
        this.store = store;
        this.startTime = Instant.ofEpochMilli(store.nowMillis());
    }

    IndexRefreshCoordinator start() {
        thread.start();
        return refreshCoordinator;
    }

    private void run() {
        while (refreshCoordinator.await(laggingRooms.isEmpty() ? nextSweepNanos - System.nanoTime() : 0)) {
            try {
                runRound();
            } catch (SynapClientException e) {
                // This happens without a leader, for example. Retrying is safe, because each step keeps offsets and
                // documents consistent.
                LOG.debug("the search index cannot read the rooms", e);
                laggingRooms.clear();
                refreshCoordinator.pause(Duration.ofSeconds(1));
            } catch (IOException | RuntimeException | Error e) {
                closeIndexAndBackOff(e);
            }
        }
        commitAndCloseIndex();
    }

    private void runRound() throws IOException {
        deleteIfRequested();
        takeErasures();
        Set<String> requestedProjects = new HashSet<>(refreshCoordinator.takeRequestedProjects());
        requestedProjects.addAll(erasures.keySet());
        if (System.nanoTime() - nextSweepNanos >= 0) {
            sweepAllRooms();
        }
        requestedProjects.forEach(this::pollProject);
        if (catalog == null && laggingRooms.isEmpty() && !hasStoredIndex()) {
            erasures.values().forEach(refreshCoordinator::complete);
            erasures.clear();
            completeExpungeRequests();
            return;
        }
        LogIndexCatalog openCatalog = catalog == null ? openCatalog() : catalog;
        openCatalog.throwIfFailedOrDamaged(refreshCoordinator.takeIntegrityCheckRequest());
        boolean hasDiskSpace = Files.getFileStore(folder()).getUsableSpace() >= settings.freeBytesMin();
        // Index one unrequested project per round, so that searches neither wait long nor starve other projects.
        Set<String> scheduledProjects = new LinkedHashSet<>(requestedProjects);
        mostUrgentProject().ifPresent(scheduledProjects::add);
        for (String project : scheduledProjects) {
            indexProject(openCatalog, project, hasDiskSpace, requestedProjects.contains(project));
        }
        completeErasures(openCatalog, hasDiskSpace);
        if (hasDiskSpace) {
            expungeAllIfRequested(openCatalog);
            expungeIfDue(openCatalog);
        }
        // A rebuild ends once no room lags, unless indexing has merely stopped for lack of disk space.
        isRebuilding &= !hasDiskSpace || !laggingRooms.isEmpty();
        boolean endsRebuild = !isRebuilding && refreshCoordinator.status().state() == State.REBUILDING;
        // Update the status before publishing, so that the first search responses do not report STARTING.
        if (refreshCoordinator.status().state() == State.STARTING) {
            reportCurrentState(hasDiskSpace);
        }
        if (refreshCoordinator.needsRefresh(
                requestedProjects.isEmpty() && !endsRebuild ? PUBLISH_INTERVAL : Duration.ZERO)) {
            publishView(openCatalog);
        }
        if (!isCommitted && (hasElapsed(committedNanos, COMMIT_INTERVAL) || (isRecovering && laggingRooms.isEmpty()))) {
            openCatalog.commit();
            isCommitted = true;
            committedNanos = System.nanoTime();
            isRecovering = false;
            retryPause = Duration.ZERO;
        }
        if (!isRecovering) {
            reportCurrentState(hasDiskSpace);
        }
    }

    private void deleteIfRequested() throws IOException {
        CompletableFuture<Void> deletion = refreshCoordinator.takeRequest(WholeIndexTask.DELETE);
        if (deletion != null) {
            refreshCoordinator.publish(LogIndexView.NONE);
            if (publishedCatalog != null) {
                publishedCatalog.closeReaders();
                publishedCatalog = null;
            }
            closeCatalog();
            isCommitted = true;
            IOUtils.rm(folder());
            refreshCoordinator.complete(deletion);
        }
    }

    private void expungeAllIfRequested(LogIndexCatalog openCatalog) throws IOException {
        if (!expungeRequests.isEmpty()) {
            // The sweep finds the deleted projects.
            sweepAllRooms();
            openCatalog.expungeAll();
            refreshCoordinator.markStale();
            completeExpungeRequests();
        }
    }

    private void completeExpungeRequests() {
        expungeRequests.forEach(refreshCoordinator::complete);
        expungeRequests.clear();
    }

    private void takeErasures() {
        Optional.ofNullable(refreshCoordinator.takeRequest(WholeIndexTask.EXPUNGE))
                .ifPresent(expungeRequests::add);
        refreshCoordinator.takeRequestedErasures().forEach((project, erasure) -> {
            CompletableFuture<Void> earlier = erasures.put(project, erasure);
            if (earlier != null) {
                var _ = erasure.thenRun(() -> earlier.complete(null));
            }
            Optional.ofNullable(projectIndexers.get(project)).ifPresent(ProjectLogIndexer::requestPurgeCheck);
        });
    }

    /** Removes the tokens of each hard delete whose purged events are found. A rewrite waits for disk space. */
    private void completeErasures(LogIndexCatalog openCatalog, boolean hasDiskSpace) throws IOException {
        for (String project : List.copyOf(erasures.keySet())) {
            boolean isReady = projectIndexers.containsKey(project)
                    ? projectIndexers.get(project).hasDeletedPurgedEvents()
                    : openCatalog.coverageOf(project).slices().isEmpty();
            if (isReady && (hasDiskSpace || !openCatalog.hasDeletedText(project))) {
                openCatalog.expunge(project);
                refreshCoordinator.markStale();
                refreshCoordinator.complete(Objects.requireNonNull(erasures.remove(project)));
            }
        }
    }

    /**
     * Rewrites at most one partition, so that indexing continues between them. This includes expired records, because a
     * follower cannot tell them from the hard delete of the oldest file.
     */
    private void expungeIfDue(LogIndexCatalog openCatalog) throws IOException {
        long start = System.nanoTime();
        if (start - nextExpungeNanos < 0) {
            return;
        }
        if (openCatalog.expungeNext()) {
            refreshCoordinator.markStale();
            expungePassNanos += System.nanoTime() - start;
        } else {
            nextExpungeNanos = start + Math.max(EXPUNGE_INTERVAL.toNanos(), expungePassNanos * SWEEP_INTERVAL_FACTOR);
            expungePassNanos = 0;
        }
    }

    private Optional<String> mostUrgentProject() {
        String mostUrgentProject = null;
        long highestPriority = Long.MIN_VALUE;
        for (Map.Entry<String, RoomInfo> each : laggingRooms.entrySet()) {
            ProjectLogIndexer logIndexer = projectIndexers.get(each.getKey());
            long priority = logIndexer == null ? ProjectLogIndexer.URGENT : logIndexer.priority(each.getValue());
            if (priority == ProjectLogIndexer.URGENT) {
                return Optional.of(each.getKey());
            }
            if (mostUrgentProject == null || priority > highestPriority) {
                mostUrgentProject = each.getKey();
                highestPriority = priority;
            }
        }
        return Optional.ofNullable(mostUrgentProject);
    }

    private static boolean hasElapsed(long sinceNanos, Duration time) {
        return System.nanoTime() - sinceNanos >= time.toNanos();
    }

    /**
     * Lists all rooms, queues those that lag, removes deleted projects from the index and updates the lag metrics. When
     * indexing is idle, also verifies one partition and closes unused writers.
     */
    private void sweepAllRooms() throws IOException {
        long start = System.nanoTime();
        Set<String> projects = new HashSet<>();
        forEachProject((project, room) -> {
            projects.add(project);
            enqueueIfLagging(project, room);
        });
        long end = System.nanoTime();
        nextSweepNanos = end
                + Math.clamp(
                        (end - start) * SWEEP_INTERVAL_FACTOR, SWEEP_INTERVAL.toNanos(), COMMIT_INTERVAL.toNanos());
        projectIndexers.keySet().retainAll(projects);
        laggingRooms.keySet().retainAll(projects);
        laggingSinceNanos.keySet().retainAll(isRecovering ? projects : laggingRooms.keySet());
        long oldestLagStartNanos =
                laggingSinceNanos.values().stream().min(Long::compare).orElse(end);
        store.counters()
                .indexBehindSeconds
                .set(Duration.ofNanos(end - oldestLagStartNanos).toSeconds());
        long batches = 0;
        if (catalog != null) {
            for (String project : catalog.projects().keySet()) {
                if (!projects.contains(project)) {
                    catalog.removeProject(project);
                    markDirty();
                }
            }
            for (Map.Entry<String, RoomInfo> each : laggingRooms.entrySet()) {
                batches += catalog.coverageOf(each.getKey()).unindexedEventCount(each.getValue());
            }
            if (!isRecovering && hasElapsed(lastBusyNanos, SWEEP_INTERVAL)) {
                catalog.verifyNext();
                catalog.closeWritersOfOldOrFullPartitions(store.nowMillis() / ProjectLogIndexer.DAY_MILLIS);
            }
            store.counters().indexBytes.set(catalog.bytes());
        }
        store.counters().indexBehindBatches.set(batches);
        refreshCoordinator.readers.evict();
    }

    /** Passes each project with the room of its records to the action. Any thread may call it. */
    void forEachProject(BiConsumer<String, RoomInfo> action) {
        store.client()
                .rooms(Codec.bytes())
                .blocking()
                .list(LogProjectRooms.RECORDS)
                .forEach(room -> action.accept(room.room().substring(LogProjectRooms.RECORDS.length()), room));
    }

    private void pollProject(String project) {
        LogProjectRooms rooms = new LogProjectRooms(store.client(), project);
        rooms.records().infoIfExists().ifPresent(room -> enqueueIfLagging(project, room));
    }

    private void enqueueIfLagging(String project, RoomInfo room) {
        if (!projectIndexers.containsKey(project)
                || projectIndexers.get(project).hasWork(room)) {
            laggingRooms.put(project, room);
            laggingSinceNanos.putIfAbsent(project, System.nanoTime());
        }
    }

    private void indexProject(LogIndexCatalog openCatalog, String project, boolean hasDiskSpace, boolean isRequested)
            throws IOException {
        RoomInfo polledRoom = laggingRooms.remove(project);
        if (polledRoom == null) {
            return;
        }
        ProjectLogIndexer logIndexer = projectIndexers.containsKey(project)
                ? projectIndexers.get(project)
                : new ProjectLogIndexer(store, project, openCatalog);
        if (erasures.containsKey(project) && !projectIndexers.containsKey(project)) {
            logIndexer.requestPurgeCheck();
        }
        markDirty();
        try {
            RoomInfo room = logIndexer.syncForOneTimeSlice(
                    hasDiskSpace, isRequested || logIndexer.priority(polledRoom) != ProjectLogIndexer.URGENT);
            projectIndexers.put(project, logIndexer);
            if (hasDiskSpace && logIndexer.hasWork(room)) {
                laggingRooms.put(project, room);
                lastBusyNanos = System.nanoTime();
            } else if (!isRecovering && !logIndexer.hasWork(room)) {
                laggingSinceNanos.remove(project);
            }
        } catch (SynapClientException e) {
            // The next sweep finds a project with unreadable history again, and the others continue meanwhile.
            if (!e.is(ErrorCode.ROOM_NOT_FOUND) && !e.is(ErrorCode.HISTORY_UNREADABLE)) {
                throw e;
            }
        }
    }

    private void markDirty() {
        refreshCoordinator.markStale();
        isCommitted = false;
    }

    private void publishView(LogIndexCatalog openCatalog) throws IOException {
        openCatalog.refresh();
        Map<String, ProjectCoverage> validatedCoverage = openCatalog.projects();
        // Publish only projects whose indexer has compared the stored index with their room.
        validatedCoverage.keySet().retainAll(projectIndexers.keySet());
        store.counters().indexBytes.set(openCatalog.bytes());
        refreshCoordinator.publish(new LogIndexView(validatedCoverage));
        if (publishedCatalog != null && !publishedCatalog.equals(openCatalog)) {
            publishedCatalog.closeReaders();
        }
        publishedCatalog = openCatalog;
    }

    private void reportCurrentState(boolean hasDiskSpace) {
        LogIndexStatus before = refreshCoordinator.status();
        LogIndexStatus next = !hasDiskSpace
                ? before.with(State.PAUSED, "the disk has less free space than logs.index_free_bytes_min")
                : isRebuilding ? before.with(State.REBUILDING, before.rebuiltReason()) : before.with(State.READY, "");
        if (next.state() == State.READY && before.state() != State.READY && before.state() != State.STARTING) {
            LOG.info("search indexing has resumed");
        }
        reportStatus(next);
    }

    private void reportStatus(LogIndexStatus next) {
        if (next.state() == State.PAUSED && !next.equals(refreshCoordinator.status())) {
            LOG.warn("the search index is paused: {}", next.reason());
        }
        store.counters().indexPaused.set(next.state() == State.PAUSED ? 1 : 0);
        refreshCoordinator.report(next);
    }

    /** Whether an index exists on disk. It can outlive the last project if that was removed just before shutdown. */
    private boolean hasStoredIndex() {
        return settings.folder().filter(Files::isDirectory).isPresent();
    }

    private Path folder() throws IOException {
        if (settings.folder().isPresent()) {
            return settings.folder().get();
        }
        if (temporaryDirectory == null) {
            temporaryDirectory = TemporaryIndexDirectory.createIn(Path.of(System.getProperty("java.io.tmpdir")));
        }
        return temporaryDirectory.index();
    }

    private LogIndexCatalog openCatalog() throws IOException {
        LogIndexCatalog openCatalog =
                new LogIndexCatalog(folder(), store.settings().heapBytesMax(), settings.partitionRecordsMax());
        catalog = openCatalog;
        // An index should exist if this process has opened one before, or if records predate this process.
        boolean hadRecords = committedNanos != 0
                || laggingRooms.values().stream()
                        .anyMatch(
                                room -> room.oldest().filter(startTime::isAfter).isPresent());
        if (!openCatalog.rebuildReason().isEmpty()) {
            LOG.warn("the search index is rebuilt from the records, because {}", openCatalog.rebuildReason());
            markRebuilding(openCatalog.rebuildReason());
        } else if (openCatalog.wasEmptyOnOpen() && hadRecords && !isRebuilding) {
            LOG.warn("the search index is missing, and is built from the records");
            markRebuilding("the index was missing");
        }
        committedNanos = System.nanoTime();
        markDirty();
        return openCatalog;
    }

    private void markRebuilding(String reason) {
        isRebuilding = true;
        isRecovering = false;
        store.counters().indexRebuilds.increment();
        reportStatus(new LogIndexStatus(State.REBUILDING, reason, store.nowMillis(), reason));
    }

    /** Closes the index. The next round opens its last commit, and finds out whether that is damaged. */
    private void closeIndexAndBackOff(Throwable failure) {
        try {
            closeCatalog();
            if (failure instanceof LogIndexPartition.DamagedIndexException damaged) {
                refreshCoordinator.publish(LogIndexView.NONE);
                LOG.warn("the search index is damaged, and is rebuilt from the records: {}", failure.getMessage());
                IOUtils.rm(damaged.folder);
                markRebuilding("the index was damaged");
            } else {
                markPaused(failure);
            }
        } catch (IOException | RuntimeException e) {
            e.addSuppressed(failure);
            markPaused(e);
        }
        refreshCoordinator.pause(retryPause);
        retryPause = Collections.min(List.of(retryPause.multipliedBy(2).plusSeconds(1), RETRY_PAUSE_MAX));
    }

    private void markPaused(Throwable failure) {
        isRecovering = true;
        // Every search user sees the status reason, so file names go only to the server log.
        LOG.warn("the search index cannot be written: {}", failure.toString());
        LOG.debug("the failure of the search index", failure);
        reportStatus(refreshCoordinator
                .status()
                .with(State.PAUSED, "its files cannot be written; the server's log has the cause"));
    }

    private void closeCatalog() throws IOException {
        LogIndexCatalog openCatalog = catalog;
        catalog = null;
        projectIndexers.clear();
        laggingRooms.clear();
        nextSweepNanos = System.nanoTime();
        if (openCatalog != null) {
            if (!openCatalog.equals(publishedCatalog)) {
                openCatalog.closeReaders();
            }
            openCatalog.close();
        }
    }

    private void commitAndCloseIndex() {
        refreshCoordinator.publish(LogIndexView.NONE);
        try {
            if (publishedCatalog != null) {
                publishedCatalog.closeReaders();
            }
            try {
                if (catalog != null && temporaryDirectory == null && !isCommitted) {
                    catalog.commit();
                }
            } finally {
                closeCatalog();
            }
            if (temporaryDirectory != null) {
                temporaryDirectory.close();
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "the search index was not stored; the next start continues from its last commit: {}", e.toString());
        }
    }

    /** Waits until the index is stored. The thread is not interrupted, because that would close Lucene's files. */
    @Override
    public void close() {
        refreshCoordinator.close();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
