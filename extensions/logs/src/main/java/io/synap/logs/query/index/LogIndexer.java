package io.synap.logs.query.index;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomInfo;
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
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that keeps the index in sync with the rooms. It polls all rooms every few seconds, and at once a project
 * that a search waits for. The index is opened when there is a project. Thread-safe.
 */
final class LogIndexer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogIndexer.class);

    private static final Duration SWEEP_PAUSE = Duration.ofSeconds(2);
    /** With many projects the pause is so many times as long as listing them takes. */
    private static final int PAUSE_FACTOR = 100;

    /** During a backlog, alert rules and the panels of a dashboard share one refresh. */
    private static final Duration FAR_VIEW_AGE_MAX = Duration.ofMillis(500);

    private static final Duration PUBLISH_PAUSE = Duration.ofSeconds(5);
    private static final Duration COMMIT_PAUSE = Duration.ofSeconds(30);
    private static final Duration RETRY_PAUSE_MAX = Duration.ofMinutes(1);

    private final LogProjectStore store;
    private final LogIndexSettings settings;
    private final IndexRefreshCoordinator refreshCoordinator = new IndexRefreshCoordinator(FAR_VIEW_AGE_MAX);
    private final Thread thread =
            Thread.ofPlatform().name("synap-logs-index").daemon().unstarted(this::run);
    private final Instant started;

    // Confined to the thread.
    private final Map<String, ProjectLogIndexer> feeds = new HashMap<>();
    /** The rooms with work, by project. */
    private final Map<String, RoomInfo> behind = new LinkedHashMap<>();
    /** Since when each of those has had work without a break. */
    private final Map<String, Long> behindNanos = new HashMap<>();

    private @Nullable TemporaryIndexDirectory temporary;
    private @Nullable LogIndexCatalog files;
    /** The catalog of the published view. After a failure it serves searches until the next one is published. */
    private @Nullable LogIndexCatalog searched;

    private boolean rebuilds;
    /** After a failed write it counts as paused until a commit succeeds, because the buffer hides a full disk. */
    private boolean recovers;

    private boolean isCommitted = true;
    private long sweepNanos = System.nanoTime();
    private long committedNanos;
    /** When a project last had work left after its turn. */
    private long unfinishedNanos = System.nanoTime();

    private Duration retryPause = Duration.ZERO;

    LogIndexer(LogProjectStore store, LogIndexSettings settings) {
        this.settings = settings;
        this.store = store;
        this.started = Instant.ofEpochMilli(store.nowMillis());
    }

    IndexRefreshCoordinator start() {
        thread.start();
        return refreshCoordinator;
    }

    private void run() {
        while (refreshCoordinator.await(behind.isEmpty() ? sweepNanos - System.nanoTime() : 0)) {
            try {
                round();
            } catch (SynapClientException e) {
                // Without a leader, for example. Each step has left the positions as the documents are.
                LOG.debug("the search index cannot read the rooms", e);
                behind.clear();
                refreshCoordinator.pause(Duration.ofSeconds(1));
            } catch (IOException | RuntimeException | Error e) {
                failed(e);
            }
        }
        finish();
    }

    private void round() throws IOException {
        Set<String> wanted = refreshCoordinator.takeRequestedProjects();
        if (System.nanoTime() - sweepNanos >= 0) {
            sweep();
        }
        wanted.forEach(this::pollProject);
        if (files == null && behind.isEmpty() && !hasStoredIndex()) {
            return;
        }
        LogIndexCatalog open = files == null ? open() : files;
        open.check(refreshCoordinator.takeIntegrityCheckRequest());
        boolean adds = Files.getFileStore(folder()).getUsableSpace() >= settings.freeBytesMin();
        // One other project a round, so that searches do not wait for many, and cannot hold them up.
        Set<String> turns = new LinkedHashSet<>(wanted);
        mostUrgent().ifPresent(turns::add);
        for (String project : turns) {
            step(open, project, adds, wanted.contains(project));
        }
        rebuilds &= !adds || !behind.isEmpty();
        boolean endsRebuild = !rebuilds && refreshCoordinator.status().state() == State.REBUILDING;
        // The first answers must not say that the index is still starting.
        if (refreshCoordinator.status().state() == State.STARTING) {
            report(adds);
        }
        if (refreshCoordinator.needsRefresh(wanted.isEmpty() && !endsRebuild ? PUBLISH_PAUSE : Duration.ZERO)) {
            publish(open);
        }
        if (!isCommitted && (isOver(committedNanos, COMMIT_PAUSE) || (recovers && behind.isEmpty()))) {
            open.commit();
            isCommitted = true;
            committedNanos = System.nanoTime();
            recovers = false;
            retryPause = Duration.ZERO;
        }
        if (!recovers) {
            report(adds);
        }
    }

    private Optional<String> mostUrgent() {
        String found = null;
        long highest = Long.MIN_VALUE;
        for (Map.Entry<String, RoomInfo> each : behind.entrySet()) {
            ProjectLogIndexer logIndexer = feeds.get(each.getKey());
            long priority = logIndexer == null ? ProjectLogIndexer.URGENT : logIndexer.priority(each.getValue());
            if (priority == ProjectLogIndexer.URGENT) {
                return Optional.of(each.getKey());
            }
            if (found == null || priority > highest) {
                found = each.getKey();
                highest = priority;
            }
        }
        return Optional.ofNullable(found);
    }

    private static boolean isOver(long sinceNanos, Duration time) {
        return System.nanoTime() - sinceNanos >= time.toNanos();
    }

    private void sweep() throws IOException {
        long start = System.nanoTime();
        Set<String> projects = new HashSet<>();
        store.client()
                .rooms(Codec.bytes())
                .blocking()
                .list(LogProjectRooms.RECORDS)
                .forEach(room -> {
                    String project = room.room().substring(LogProjectRooms.RECORDS.length());
                    projects.add(project);
                    note(project, room);
                });
        long end = System.nanoTime();
        sweepNanos = end + Math.clamp((end - start) * PAUSE_FACTOR, SWEEP_PAUSE.toNanos(), COMMIT_PAUSE.toNanos());
        feeds.keySet().retainAll(projects);
        behind.keySet().retainAll(projects);
        behindNanos.keySet().retainAll(recovers ? projects : behind.keySet());
        long since = behindNanos.values().stream().min(Long::compare).orElse(end);
        store.counters().indexBehindSeconds.set(Duration.ofNanos(end - since).toSeconds());
        long batches = 0;
        if (files != null) {
            for (String project : files.projects().keySet()) {
                if (!projects.contains(project)) {
                    files.remove(project);
                    changed();
                }
            }
            for (Map.Entry<String, RoomInfo> each : behind.entrySet()) {
                batches += files.of(each.getKey()).behind(each.getValue());
            }
            if (!recovers && isOver(unfinishedNanos, SWEEP_PAUSE)) {
                files.verifyNext();
                files.closeIdleWriters(store.nowMillis() / ProjectLogIndexer.DAY_MILLIS);
            }
            store.counters().indexBytes.set(files.bytes());
        }
        store.counters().indexBehindBatches.set(batches);
        refreshCoordinator.readers.evict();
    }

    private void pollProject(String project) {
        LogProjectRooms rooms = new LogProjectRooms(store.client(), project);
        rooms.records().infoIfExists().ifPresent(room -> note(project, room));
    }

    private void note(String project, RoomInfo room) {
        if (!feeds.containsKey(project) || feeds.get(project).hasWork(room)) {
            behind.put(project, room);
            behindNanos.putIfAbsent(project, System.nanoTime());
        }
    }

    private void step(LogIndexCatalog open, String project, boolean adds, boolean isWanted) throws IOException {
        RoomInfo noted = behind.remove(project);
        if (noted == null) {
            return;
        }
        ProjectLogIndexer logIndexer =
                feeds.containsKey(project) ? feeds.get(project) : new ProjectLogIndexer(store, project, open);
        changed();
        try {
            RoomInfo room = logIndexer.step(adds, isWanted || logIndexer.priority(noted) != ProjectLogIndexer.URGENT);
            feeds.put(project, logIndexer);
            if (adds && logIndexer.hasWork(room)) {
                behind.put(project, room);
                unfinishedNanos = System.nanoTime();
            } else if (!recovers && !logIndexer.hasWork(room)) {
                behindNanos.remove(project);
            }
        } catch (SynapClientException e) {
            // The next sweep finds a project with unreadable history again, and the others continue meanwhile.
            if (!e.is(ErrorCode.ROOM_NOT_FOUND) && !e.is(ErrorCode.HISTORY_UNREADABLE)) {
                throw e;
            }
        }
    }

    private void changed() {
        refreshCoordinator.markStale();
        isCommitted = false;
    }

    private void publish(LogIndexCatalog open) throws IOException {
        open.refresh();
        Map<String, ProjectCoverage> compared = open.projects();
        compared.keySet().retainAll(feeds.keySet());
        store.counters().indexBytes.set(open.bytes());
        refreshCoordinator.publish(new LogIndexView(compared));
        if (searched != null && !searched.equals(open)) {
            searched.closeReaders();
        }
        searched = open;
    }

    private void report(boolean adds) {
        LogIndexStatus before = refreshCoordinator.status();
        LogIndexStatus next = !adds
                ? before.with(State.PAUSED, "the disk has less free space than logs.index_free_bytes_min")
                : rebuilds ? before.with(State.REBUILDING, before.rebuiltReason()) : before.with(State.READY, "");
        if (next.state() == State.READY && before.state() != State.READY && before.state() != State.STARTING) {
            LOG.info("search indexing has resumed");
        }
        report(next);
    }

    private void report(LogIndexStatus next) {
        if (next.state() == State.PAUSED && !next.equals(refreshCoordinator.status())) {
            LOG.warn("the search index is paused: {}", next.reason());
        }
        store.counters().indexPaused.set(next.state() == State.PAUSED ? 1 : 0);
        refreshCoordinator.report(next);
    }

    /** The last project can be removed just before the server stops. */
    private boolean hasStoredIndex() {
        return settings.folder().filter(Files::isDirectory).isPresent();
    }

    private Path folder() throws IOException {
        if (settings.folder().isPresent()) {
            return settings.folder().get();
        }
        if (temporary == null) {
            temporary = TemporaryIndexDirectory.createIn(Path.of(System.getProperty("java.io.tmpdir")));
        }
        return temporary.index();
    }

    private LogIndexCatalog open() throws IOException {
        LogIndexCatalog open =
                new LogIndexCatalog(folder(), store.settings().heapBytesMax(), settings.partitionRecordsMax());
        files = open;
        boolean hadRecords = committedNanos != 0
                || behind.values().stream()
                        .anyMatch(room -> room.oldest().filter(started::isAfter).isPresent());
        if (!open.loss().isEmpty()) {
            LOG.warn("the search index is rebuilt from the records, because {}", open.loss());
            rebuild(open.loss());
        } else if (open.isNew() && hadRecords && !rebuilds) {
            LOG.warn("the search index is missing, and is built from the records");
            rebuild("the index was missing");
        }
        committedNanos = System.nanoTime();
        changed();
        return open;
    }

    private void rebuild(String reason) {
        rebuilds = true;
        recovers = false;
        store.counters().indexRebuilds.increment();
        report(new LogIndexStatus(State.REBUILDING, reason, store.nowMillis(), reason));
    }

    /** Closes the index. The next round opens its last commit, and finds out whether that is damaged. */
    private void failed(Throwable failure) {
        try {
            closeFiles();
            if (failure instanceof LogIndexPartition.DamagedIndexException damaged) {
                refreshCoordinator.publish(LogIndexView.NONE);
                LOG.warn("the search index is damaged, and is rebuilt from the records: {}", failure.getMessage());
                IOUtils.rm(damaged.folder);
                rebuild("the index was damaged");
            } else {
                pause(failure);
            }
        } catch (IOException | RuntimeException e) {
            e.addSuppressed(failure);
            pause(e);
        }
        refreshCoordinator.pause(retryPause);
        retryPause = Collections.min(List.of(retryPause.multipliedBy(2).plusSeconds(1), RETRY_PAUSE_MAX));
    }

    private void pause(Throwable failure) {
        recovers = true;
        // The reason reaches all who may search, so only the log has the names of files.
        LOG.warn("the search index cannot be written: {}", failure.toString());
        LOG.debug("the failure of the search index", failure);
        report(refreshCoordinator
                .status()
                .with(State.PAUSED, "its files cannot be written; the server's log has the cause"));
    }

    private void closeFiles() throws IOException {
        LogIndexCatalog open = files;
        files = null;
        feeds.clear();
        behind.clear();
        sweepNanos = System.nanoTime();
        if (open != null) {
            if (!open.equals(searched)) {
                open.closeReaders();
            }
            open.close();
        }
    }

    private void finish() {
        refreshCoordinator.publish(LogIndexView.NONE);
        try {
            if (searched != null) {
                searched.closeReaders();
            }
            try {
                if (files != null && temporary == null && !isCommitted) {
                    files.commit();
                }
            } finally {
                closeFiles();
            }
            if (temporary != null) {
                temporary.close();
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "the search index was not stored; the next start continues from its last commit: {}",
                    e.toString());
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
