package io.synap.logs.store;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.Trim;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the records and requests of all projects with history within {@code logs.history_bytes_max}. It trims the largest rooms to
 * equal sizes, so a busy project cannot evict the records of a small one. Thread-safe.
 */
public final class LogHistoryQuota implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogHistoryQuota.class);
    private static final Duration PERIOD = Duration.ofSeconds(5);

    /** The minimum interval between storing and logging a project's eviction time. */
    private static final Duration NOTICE_PERIOD = Duration.ofHours(1);

    /**
     * The default quota is the disk size divided by this number. The search index takes up to twice the quota in
     * addition.
     */
    private static final int DISK_DIVISOR = 10;

    private record Room(String name, String project, long bytes) {}

    private final LogProjectStore store;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("synap-logs-quota").daemon().factory());

    public LogHistoryQuota(LogProjectStore store) {
        this.store = store;
    }

    /** Starts periodic enforcement if the server has a disk. */
    public void start() {
        if (store.history().diskBytes() > 0) {
            var _ = timer.scheduleWithFixedDelay(this::tryEnforce, 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void tryEnforce() {
        try {
            enforce();
        } catch (RuntimeException e) {
            if (!timer.isShutdown()) {
                LOG.atWarn()
                        .setCause(e instanceof SynapClientException ? null : e)
                        .log("logs.history_bytes_max is not enforced until this error clears: {}", e.getMessage());
            }
        }
    }

    /** Trims the rooms that exceed their max-min fair share. Blocks on the server. */
    public void enforce() {
        long remainingBytes =
                store.settings().history().bytesMax().orElse(store.history().diskBytes() / DISK_DIVISOR);
        List<Room> rooms = roomsBySize();
        store.counters().historyBytesMax.set(remainingBytes);
        long used = 0;
        for (int i = 0; i < rooms.size(); i++) {
            Room room = rooms.get(i);
            long retainedBytes = Math.min(room.bytes(), remainingBytes / (rooms.size() - i));
            if (retainedBytes < room.bytes()) {
                var _ = StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> evict(room, retainedBytes));
            }
            remainingBytes -= retainedBytes;
            used += retainedBytes;
        }
        store.counters().historyBytes.set(used);
    }

    /**
     * Returns the rooms of all projects with history, smallest first. Soft-deleted projects are included, because their
     * rooms still exist.
     */
    private List<Room> roomsBySize() {
        Set<String> projects = store.metadata().list(ProjectMetadataStore.PROJECTS).stream()
                .filter(LogProjectDefinition::hasHistory)
                .map(LogProjectDefinition::id)
                .collect(Collectors.toSet());
        List<Room> rooms = new ArrayList<>();
        if (!projects.isEmpty()) {
            for (String prefix : List.of(LogProjectRooms.RECORDS, LogProjectRooms.REQUESTS)) {
                store.client()
                        .rooms(Codec.bytes())
                        .blocking()
                        .list(prefix)
                        .map(room -> new Room(room.room(), room.room().substring(prefix.length()), room.bytes()))
                        .filter(room -> projects.contains(room.project()))
                        .forEach(rooms::add);
            }
        }
        rooms.sort(Comparator.comparingLong(Room::bytes));
        return rooms;
    }

    private void evict(Room room, long retainedBytes) {
        if (new RoomHandle(store.client(), room.name()).trim(new Trim.KeepBytes(retainedBytes)) == 0) {
            return;
        }
        store.counters().historyEvictions.increment();
        long now = store.nowMillis();
        ProjectMetadataStore metadata = store.metadata();
        metadata.runExclusively(() -> metadata.find(ProjectMetadataStore.PROJECTS, room.project(), "")
                .filter(project -> Math.abs(now - project.evictedMillis()) >= NOTICE_PERIOD.toMillis())
                .ifPresent(project -> {
                    LOG.warn(
                            "logs have reached logs.history_bytes_max, so old records of the project {} are evicted"
                                    + " before their retention ends",
                            project.id());
                    metadata.put(ProjectMetadataStore.PROJECTS, project.id(), "", project.evictedAt(now));
                }));
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
