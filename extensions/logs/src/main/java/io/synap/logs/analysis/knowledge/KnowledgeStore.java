package io.synap.logs.analysis.knowledge;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the knowledge entries of all projects in a compacted room, indexed by an on-heap {@link KnowledgeEntrySummary}
 * per entry. Methods block. Thread-safe.
 *
 * <p>Each change is one event and therefore atomic. An entry's versions rotate through {@link #VERSIONS_MAX} keys, so
 * compaction drops the oldest. A vote or soft deletion replaces the current version's event.
 */
final class KnowledgeStore {
    static final int VERSIONS_MAX = 20;

    private static final int PROJECT_BYTES_MAX = 32 << 20;
    private static final int BATCH_EVENTS = 20;
    /** The attempt limit for reads that race with concurrent changes. */
    private static final int ATTEMPTS_MAX = 3;

    private final LogProjectStore store;
    private final CompactedTable table;
    /** Serializes writers. Readers do not take it, so they wait for the disk only during a removal. */
    private final Object writeLock = new Object();

    /** Keyed by {@code project/id}. {@link #summariesByPublicId} is keyed by public id. */
    private final Map<String, KnowledgeEntrySummary> summaries = new HashMap<>();

    private final Map<String, KnowledgeEntrySummary> summariesByPublicId = new HashMap<>();

    /** The room's epoch at the last refresh. It changes when the room is recreated. */
    private long roomEpoch;

    private long nextOffset;

    /** The number of indexed events. A different room length reveals removals that the index has missed. */
    private long eventCount;

    KnowledgeStore(LogProjectStore store) {
        this.store = store;
        table = new CompactedTable(store.client(), LogProjectRooms.KNOWLEDGE);
    }

    /** Returns a project's entries, including soft-deleted ones. */
    List<KnowledgeEntrySummary> listByProject(String project) {
        return refreshAndFilter(entrySummary -> entrySummary.project.equals(project));
    }

    /** Returns the project's entries and all public entries, excluding deleted entries and deleted projects. */
    List<KnowledgeEntrySummary> visibleTo(String project) {
        Map<String, Boolean> exists = new HashMap<>();
        return refreshAndFilter(entrySummary ->
                        !entrySummary.isDeleted && (entrySummary.isPublic || entrySummary.project.equals(project)))
                .stream()
                .filter(entrySummary -> exists.computeIfAbsent(entrySummary.project, store.metadata()::isPresent))
                .toList();
    }

    private synchronized List<KnowledgeEntrySummary> refreshAndFilter(Predicate<KnowledgeEntrySummary> filter) {
        refreshIndex();
        return summaries.values().stream().filter(filter).toList();
    }

    /** Looks up an entry, even if it is soft-deleted. */
    synchronized Optional<KnowledgeEntrySummary> find(String project, String id) {
        refreshIndex();
        return Optional.ofNullable(summaries.get(project + "/" + id));
    }

    Optional<KnowledgeEntrySummary> findPublic(String publicId) {
        KnowledgeEntrySummary entrySummary;
        synchronized (this) {
            refreshIndex();
            entrySummary = summariesByPublicId.get(publicId);
        }
        return Optional.ofNullable(entrySummary)
                .filter(candidate -> store.metadata().isPresent(candidate.project));
    }

    /**
     * Loads the entry of a summary, possibly with later votes. Returns empty if it has since been hidden or removed.
     */
    Optional<KnowledgeEntry> read(KnowledgeEntrySummary entrySummary) {
        Optional<KnowledgeEntrySummary> latest = Optional.of(entrySummary);
        for (int attempt = 0; attempt < ATTEMPTS_MAX && latest.isPresent(); attempt++) {
            Optional<KnowledgeEntry> entry = readAt(latest.get().offset());
            if (entry.isPresent()) {
                return entry;
            }
            latest = find(entrySummary.project, entrySummary.id)
                    .filter(current ->
                            current.isPublic == entrySummary.isPublic && current.isDeleted == entrySummary.isDeleted);
        }
        return Optional.empty();
    }

    /** Streams the retained versions, oldest first. */
    Stream<KnowledgeEntry> versions(KnowledgeEntrySummary entrySummary) {
        Stream<Optional<KnowledgeEntry>> former = Arrays.stream(
                        entrySummary.offsets, 0, entrySummary.offsets.length - 1)
                .mapToObj(this::readAt);
        return Stream.concat(former, Stream.of(read(entrySummary))).flatMap(Optional::stream);
    }

    private Optional<KnowledgeEntry> readAt(long offset) {
        return StorageCalls.find(ErrorCode.EVENT_NOT_FOUND, () -> entryOf(table.get(offset)));
    }

    private static KnowledgeEntry entryOf(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), KnowledgeEntry.class);
    }

    /**
     * Runs a read-modify-write action under the write lock.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    <T> T withWriteLock(String project, Supplier<T> action) {
        synchronized (writeLock) {
            // Check the project under the lock, so that removing it cannot leave orphaned entries.
            var _ = store.metadata().project(project);
            return action.get();
        }
    }

    /**
     * Stores entries of one project within a {@link #withWriteLock}, and returns when they are on disk.
     *
     * @throws SynapException LIMIT_REACHED, before it stores any
     */
    void put(List<KnowledgeEntry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        checkCapacityFor(entries);
        table.create();
        entries.stream()
                .map(entry -> CompactedTable.row(
                        entry.project() + "/" + entry.id() + "/" + entry.version() % VERSIONS_MAX, entry))
                .gather(Gatherers.windowFixed(BATCH_EVENTS))
                .forEach(batch -> table.durable().publishAll(batch));
    }

    private synchronized void checkCapacityFor(List<KnowledgeEntry> entries) {
        List<KnowledgeEntrySummary> projectEntries =
                listByProject(entries.getFirst().project());
        long addedEntries = 0;
        long addedBytes = 0;
        for (KnowledgeEntry entry : entries) {
            KnowledgeEntrySummary before = summaries.get(entry.project() + "/" + entry.id());
            addedEntries += before == null ? 1 : 0;
            if (before == null || before.version != entry.version()) {
                int evictedVersionBytes = before != null && before.sizes.length == VERSIONS_MAX ? before.sizes[0] : 0;
                addedBytes += SnakeCaseJson.write(entry).length - evictedVersionBytes;
            }
        }
        int entriesMax = store.settings().meaning().knowledgeEntriesMax();
        int projectEntriesMax = Math.ceilDiv(entriesMax, 2);
        if (addedEntries > 0
                && (summaries.size() + addedEntries > entriesMax
                        || projectEntries.size() + addedEntries > projectEntriesMax)) {
            throw limitReached("a server keeps at most " + entriesMax + " entries (logs.knowledge_entries_max), and "
                    + projectEntriesMax + " of one project");
        }
        long bytes = projectEntries.stream()
                .mapToLong(entrySummary -> Arrays.stream(entrySummary.sizes).sum())
                .sum();
        if (addedBytes > 0 && bytes + addedBytes > PROJECT_BYTES_MAX) {
            throw limitReached(
                    "the entries of a project have at most " + (PROJECT_BYTES_MAX >> 20) + " MiB with their versions");
        }
    }

    private static SynapException limitReached(String limit) {
        return new SynapException(ErrorCode.LIMIT_REACHED, limit + "; delete some with hard=true");
    }

    /**
     * Removes an entry within a {@link #withWriteLock}. The current version is removed last, so that an older one never
     * becomes current.
     */
    void remove(KnowledgeEntrySummary entrySummary) {
        removeAllVersions(entrySummary, table.durable());
    }

    /** Synchronized, because a reader that sees a partially removed entry would rescan the whole room. */
    private synchronized void removeAllVersions(
            KnowledgeEntrySummary entrySummary, CompactedTable currentVersionTable) {
        table.removeAllPresent(Arrays.stream(entrySummary.offsets)
                .filter(offset -> offset != entrySummary.offset())
                .boxed());
        currentVersionTable.removeIfPresent(entrySummary.offset());
        removeFromPublicIndexAndEventCount(summaries.remove(entrySummary.project + "/" + entrySummary.id));
    }

    /**
     * Removes a project's entries without waiting for the disk. The next durable log analysis write persists the
     * removal.
     */
    void removeAll(String project) {
        synchronized (writeLock) {
            listByProject(project).forEach(entrySummary -> removeAllVersions(entrySummary, table));
        }
    }

    /**
     * Applies new events to the index. Rebuilds it if events were removed by another server or by a call with an
     * unknown outcome. If every attempt races with a change, a stale summary can remain until the next call;
     * {@link #read} returns empty for it.
     */
    private void refreshIndex() {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            RoomInfo room = table.infoIfExists().orElse(null);
            if (room == null) {
                resetIndex(0);
                return;
            }
            if (room.epoch() == roomEpoch && room.nextOffset() == nextOffset && room.length() == eventCount) {
                return;
            }
            Map<String, KnowledgeEntrySummary> before = Map.of();
            if (room.epoch() != roomEpoch || room.nextOffset() <= nextOffset) {
                before = Map.copyOf(summaries);
                resetIndex(room.epoch());
            }
            From from = nextOffset == 0 ? From.first() : From.offset(nextOffset);
            table.events(from).forEach(this::indexEvent);
            nextOffset = Math.max(nextOffset, room.nextOffset());
            before.forEach((key, entrySummary) -> copyCachedEmbeddings(entrySummary, summaries.get(key)));
        }
    }

    private void resetIndex(long nextEpoch) {
        summaries.clear();
        summariesByPublicId.clear();
        roomEpoch = nextEpoch;
        nextOffset = 0;
        eventCount = 0;
    }

    private void indexEvent(RoomEvent<byte[]> event) {
        KnowledgeEntry entry = entryOf(event);
        String key = entry.project() + "/" + entry.id();
        KnowledgeEntrySummary before = summaries.get(key);
        // The last array slot holds this event. A higher version appends a slot, dropping the oldest at the limit; the
        // same version overwrites it.
        long[] offsets = {0};
        int[] sizes = {0};
        if (before != null && before.publicId.equals(entry.publicId())) {
            int end = before.offsets.length + (before.version == entry.version() ? 0 : 1);
            offsets = Arrays.copyOfRange(before.offsets, Math.max(0, end - VERSIONS_MAX), end);
            sizes = Arrays.copyOfRange(before.sizes, end - offsets.length, end);
        }
        offsets[offsets.length - 1] = event.offset();
        sizes[sizes.length - 1] = event.value().length;
        KnowledgeEntrySummary entrySummary = new KnowledgeEntrySummary(entry, offsets, sizes);
        if (before != null) {
            copyCachedEmbeddings(before, entrySummary);
        }
        removeFromPublicIndexAndEventCount(summaries.put(key, entrySummary));
        if (entrySummary.isPublic && !entrySummary.isDeleted) {
            summariesByPublicId.put(entrySummary.publicId, entrySummary);
        }
        eventCount += offsets.length;
        nextOffset = event.offset() + 1;
    }

    private void removeFromPublicIndexAndEventCount(@Nullable KnowledgeEntrySummary entrySummary) {
        if (entrySummary != null) {
            summariesByPublicId.remove(entrySummary.publicId);
            eventCount -= entrySummary.offsets.length;
        }
    }

    private static void copyCachedEmbeddings(KnowledgeEntrySummary before, @Nullable KnowledgeEntrySummary after) {
        if (after != null && after.version == before.version && after.publicId.equals(before.publicId)) {
            after.builtInVector = before.builtInVector;
            after.modelVector = before.modelVector;
        }
    }
}
