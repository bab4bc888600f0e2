package io.synap.logs.query.index;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.index.ProjectCoverage.RoomState;
import io.synap.logs.query.index.ProjectCoverage.Slice;
import io.synap.protocol.file.OwnerOnlyFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The search index's partitions, their coverage of each project, and their writers. Confined to the {@link LogIndexer}
 * thread.
 *
 * <p>A partition is a Lucene index for one ingestion day, shared by all projects. A slice is the offset range of one
 * project's room (its record stream) that one partition has indexed. Each Lucene commit describes only its own
 * partition, so a lost partition or commit just leaves a gap to backfill.
 *
 * <p>The newest written partition keeps its writer; backfills and deletions share a second one.
 */
final class LogIndexCatalog implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LogIndexCatalog.class);

    /** Silences Lucene's startup notice about an incubator module. The strong reference preserves the log level. */
    private static final java.util.logging.Logger LUCENE_LOGGER =
            java.util.logging.Logger.getLogger("org.apache.lucene");

    private static final String FORMAT_KEY = "format";
    private static final String PROJECT_KEY_PREFIX = "project/";
    private static final double BUFFER_MEGABYTES = 16;
    private static final int WRITERS_MAX = 2;

    /** The metadata of one project in a Lucene commit. */
    record StoredSlice(RoomState room, LogIndexCheckpoint checkpoint) {}

    private final Path folder;
    private final double bufferMegabytes;
    private final int documentsMax;
    private final Map<String, ProjectCoverage> projects = new HashMap<>();
    /** Maps each partition to the projects that have a slice in it. */
    private final NavigableMap<LogIndexPartition, Set<String>> partitions =
            new TreeMap<>(LogIndexPartition.OLDEST_FIRST);

    private final NavigableMap<LogIndexPartition, LogIndexWriter> writers =
            new TreeMap<>(LogIndexPartition.OLDEST_FIRST);

    /** The position of {@link #expungeNext}; null before the first partition. */
    private @Nullable LogIndexPartition lastExpunged;

    private boolean wasEmptyOnOpen = true;
    private String rebuildReason = "";

    /** Loads the commits and deletes unusable partitions. Only the newest partition's checksums are verified. */
    LogIndexCatalog(Path folder, long heapBytes, int documentsMax) throws IOException {
        this.folder = folder;
        this.bufferMegabytes = Math.min(BUFFER_MEGABYTES, heapBytes / 8.0 / (1 << 20));
        this.documentsMax = documentsMax;
        LUCENE_LOGGER.setLevel(java.util.logging.Level.SEVERE);
        List<LogIndexPartition> storedPartitions = new ArrayList<>();
        try (Stream<Path> files = Files.list(OwnerOnlyFiles.createDirectories(folder))) {
            for (Path file : files.toList()) {
                String name = String.valueOf(file.getFileName());
                if (Files.isDirectory(file)) {
                    LogIndexPartition.named(folder, name).ifPresent(storedPartitions::add);
                } else {
                    // Top-level files belong to the unpartitioned index format.
                    rebuildReason =
                            name.startsWith("segments") ? "another version has written the index" : rebuildReason;
                    Files.delete(file);
                }
            }
        }
        storedPartitions.sort(LogIndexPartition.OLDEST_FIRST);
        for (LogIndexPartition each : storedPartitions) {
            wasEmptyOnOpen = false;
            loadOrDeletePartition(each, each.equals(storedPartitions.getLast()));
        }
    }

    private void loadOrDeletePartition(LogIndexPartition partition, boolean verifies) throws IOException {
        Map<String, StoredSlice> slices = Map.of();
        try (Directory directory = FSDirectory.open(partition.folder)) {
            if (DirectoryReader.indexExists(directory)) {
                SegmentInfos commit = readCommitAndUpdateSize(partition, directory);
                partition.hadDeletedTextOnOpen = commit.asList().stream().anyMatch(SegmentCommitInfo::hasDeletions);
                Map<String, StoredSlice> stored = slicesOf(commit);
                if (verifies) {
                    partition.verify();
                }
                slices = stored;
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("the index {} cannot be used: {}", partition.folder, e.toString());
            rebuildReason = "the index was damaged";
        }
        if (slices.isEmpty()) {
            IOUtils.rm(partition.folder);
        }
        slices.forEach((project, stored) -> {
            ProjectCoverage coverage = coverageOf(project);
            BatchRange range = stored.checkpoint().range();
            // A crash can interrupt slice deletion. Give conflicting slices a state that matches no room, so they are
            // deleted again.
            boolean conflicts = coverage.slices().stream()
                    .anyMatch(other -> other.range().overlapsOffsets(range)
                            || coverage.room().epoch() != stored.room().epoch());
            // Without a conflict, the slice with the highest offsets has the most recent room state.
            RoomState room = conflicts
                    ? ProjectCoverage.NONE.room()
                    : range.next() >= coverage.next() ? stored.room() : coverage.room();
            putCoverage(project, coverage.with(room));
            putSlice(project, new Slice(partition, stored.checkpoint()));
        });
    }

    /** Reads the latest Lucene commit, and updates the partition's document count and size from it. */
    private static SegmentInfos readCommitAndUpdateSize(LogIndexPartition partition, Directory directory)
            throws IOException {
        SegmentInfos commit = SegmentInfos.readLatestCommit(directory);
        partition.documents = commit.totalMaxDoc();
        partition.bytes = 0;
        for (SegmentCommitInfo each : commit) {
            partition.bytes += each.sizeInBytes();
        }
        return commit;
    }

    private static Map<String, StoredSlice> slicesOf(SegmentInfos commit) throws IOException {
        if (!LuceneDocumentBuilder.FORMAT.equals(commit.getUserData().get(FORMAT_KEY))) {
            throw new IOException("another version has written it");
        }
        Map<String, StoredSlice> slices = new HashMap<>();
        commit.getUserData().forEach((key, value) -> {
            if (key.startsWith(PROJECT_KEY_PREFIX)) {
                byte[] json = value.getBytes(StandardCharsets.UTF_8);
                slices.put(key.substring(PROJECT_KEY_PREFIX.length()), SnakeCaseJson.read(json, StoredSlice.class));
            }
        });
        return slices;
    }

    /** Whether no partition existed when the catalog was opened. */
    boolean wasEmptyOnOpen() {
        return wasEmptyOnOpen;
    }

    /** Why files were deleted when it was opened; empty if none were. */
    String rebuildReason() {
        return rebuildReason;
    }

    Map<String, ProjectCoverage> projects() {
        return new HashMap<>(projects);
    }

    ProjectCoverage coverageOf(String project) {
        return projects.getOrDefault(project, ProjectCoverage.NONE);
    }

    /** Replaces a project's coverage. The slices must be unchanged. */
    void putCoverage(String project, ProjectCoverage coverage) {
        projects.put(project, coverage);
    }

    /** Adds or replaces a slice, which is persisted with its partition's next commit. */
    void putSlice(String project, Slice slice) {
        projects.put(project, coverageOf(project).with(slice));
        partitions.computeIfAbsent(slice.partition(), _ -> new HashSet<>()).add(project);
    }

    /**
     * Returns the slice that receives a day's events from this offset, creating a partition if needed. The slice may be
     * empty and not yet registered with {@link #putSlice}.
     */
    Slice findOrCreateSlice(String project, long day, long offset) throws IOException {
        ProjectCoverage coverage = coverageOf(project);
        for (Slice each : coverage.slices()) {
            if (each.range().next() == offset && acceptsDocumentsOfDay(each.partition(), day)) {
                return each;
            }
        }
        LogIndexPartition last = partitions.floorKey(new LogIndexPartition(folder, day, Integer.MAX_VALUE));
        if (last != null
                && acceptsDocumentsOfDay(last, day)
                && coverage.in(last).isEmpty()) {
            // The partition may still hold documents of a removed slice.
            getOrOpenWriter(last).delete(project);
            return new Slice(last, LogIndexCheckpoint.emptyAt(offset));
        }
        LogIndexPartition created =
                new LogIndexPartition(folder, day, last != null && last.day == day ? last.number + 1 : 0);
        created.markVerified();
        partitions.put(created, new HashSet<>());
        commit(created, getOrOpenWriter(created));
        return new Slice(created, LogIndexCheckpoint.emptyAt(offset));
    }

    private boolean acceptsDocumentsOfDay(LogIndexPartition partition, long day) {
        return partition.day == day && partition.documents < documentsMax;
    }

    /** Returns the partition's writer, which is valid until the next call to this catalog. */
    LogIndexWriter getOrOpenWriter(LogIndexPartition partition) throws IOException {
        LogIndexWriter open = writers.get(partition);
        if (open == null) {
            partition.verifyOnce();
            if (writers.size() == WRITERS_MAX) {
                commitAndCloseWriter(writers.firstKey());
            }
            boolean isNewest = partition.equals(partitions.lastKey());
            open = new LogIndexWriter(partition, isNewest ? bufferMegabytes : bufferMegabytes / 2);
            writers.put(partition, open);
        }
        return open;
    }

    boolean hasWriter(LogIndexPartition partition) {
        return writers.containsKey(partition);
    }

    private void commitAndCloseWriter(LogIndexPartition partition) throws IOException {
        try (LogIndexWriter open = Objects.requireNonNull(writers.remove(partition));
                Directory directory = FSDirectory.open(partition.folder)) {
            commit(partition, open);
            // Switch searches from the writer's near-real-time reader to the commit.
            partition.unpin();
            var _ = readCommitAndUpdateSize(partition, directory);
        }
    }

    /** Closes the writers of earlier days and of full partitions. */
    void closeWritersOfOldOrFullPartitions(long today) throws IOException {
        for (LogIndexPartition each : List.copyOf(writers.keySet())) {
            if (!acceptsDocumentsOfDay(each, today)) {
                commitAndCloseWriter(each);
            }
        }
    }

    /**
     * Removes a project's slice, and the partition if that was its last slice.
     *
     * @param deletesDocuments false to leave the documents until the partition is removed, which needs no disk
     *     space
     */
    void removeSlice(String project, LogIndexPartition partition, boolean deletesDocuments) throws IOException {
        projects.put(project, coverageOf(project).without(partition));
        Set<String> remainingProjects = partitions.getOrDefault(partition, new HashSet<>());
        remainingProjects.remove(project);
        if (remainingProjects.isEmpty()) {
            partitions.remove(partition);
            partition.expire();
            IOUtils.close(writers.remove(partition));
            IOUtils.rm(partition.folder);
        } else if (deletesDocuments) {
            getOrOpenWriter(partition).delete(project);
        } else {
            partition.projectsWithDeletedText.add(project);
        }
    }

    /** Deletes the documents of a slice's events before this offset. */
    void trimSlice(String project, Slice slice, long firstOffset) throws IOException {
        getOrOpenWriter(slice.partition()).delete(project, 0, firstOffset);
        putSlice(
                project,
                slice.with(slice.checkpoint()
                        .withOffsets(firstOffset, slice.range().next())));
    }

    /** Whether the files may have tokens of a project's deleted or expired records. */
    boolean hasDeletedText(String project) {
        return partitions.keySet().stream().anyMatch(each -> hasDeletedText(each, project));
    }

    private boolean hasDeletedText(LogIndexPartition partition, String project) {
        return partition.hadDeletedTextOnOpen
                || partition.projectsWithDeletedText.contains(project)
                || isPartlyExpired(partition, project);
    }

    private boolean isPartlyExpired(LogIndexPartition partition, String project) {
        long first = coverageOf(project).room().first();
        return coverageOf(project)
                .in(partition)
                .filter(slice ->
                        slice.range().first() < first && first < slice.range().next())
                .isPresent();
    }

    /** Removes the tokens of a project's deleted and expired records from the files. */
    void expunge(String project) throws IOException {
        for (LogIndexPartition each : partitions.keySet()) {
            if (hasDeletedText(each, project)) {
                expungePartition(each);
            }
        }
    }

    /**
     * Expunges every partition. One without deleted documents can still have uncommitted files of a crashed process,
     * which only a writer removes.
     */
    void expungeAll() throws IOException {
        for (LogIndexPartition each : partitions.keySet()) {
            expungePartition(each);
        }
    }

    /** Expunges the next partition that has deleted text. Returns false at the end of a pass over all partitions. */
    boolean expungeNext() throws IOException {
        var remaining = lastExpunged == null ? partitions : partitions.tailMap(lastExpunged, false);
        for (Map.Entry<LogIndexPartition, Set<String>> each : remaining.entrySet()) {
            LogIndexPartition partition = each.getKey();
            if (!partition.projectsWithDeletedText.isEmpty()
                    || each.getValue().stream().anyMatch(project -> hasDeletedText(partition, project))) {
                expungePartition(partition);
                lastExpunged = partition;
                return true;
            }
        }
        lastExpunged = null;
        return false;
    }

    /** Lucene only marks a document as deleted, so this rewrites the segments that have such documents. */
    private void expungePartition(LogIndexPartition partition) throws IOException {
        Set<String> remainingProjects = Set.copyOf(partitions.getOrDefault(partition, Set.of()));
        for (String project : remainingProjects) {
            if (isPartlyExpired(partition, project)) {
                ProjectCoverage coverage = coverageOf(project);
                trimSlice(
                        project,
                        coverage.in(partition).orElseThrow(),
                        coverage.room().first());
            }
        }
        LogIndexWriter writer = getOrOpenWriter(partition);
        writer.expungeAllBut(remainingProjects);
        writer.refresh();
        commit(partition, writer);
        partition.hadDeletedTextOnOpen = false;
        partition.projectsWithDeletedText.clear();
    }

    /** Removes all slices of a project, the oldest first. */
    void removeProject(String project) throws IOException {
        for (Slice each : coverageOf(project).slices()) {
            removeSlice(project, each.partition(), /* deletesDocuments= */ true);
        }
        projects.remove(project);
    }

    /** Throws if a writer has failed, or if a partition on which a search has failed is damaged. */
    void throwIfFailedOrDamaged(boolean verifiesSuspects) throws IOException {
        for (LogIndexWriter each : writers.values()) {
            each.ensureOpen();
        }
        if (verifiesSuspects) {
            for (LogIndexPartition each : partitions.keySet()) {
                if (each.isSuspect()) {
                    each.verify();
                }
            }
        }
    }

    /** Verifies the newest partition that is not verified yet, so that no search has to. */
    void verifyNext() throws IOException {
        for (LogIndexPartition each : partitions.descendingKeySet()) {
            if (!each.isVerified()) {
                each.verifyOnce();
                return;
            }
        }
    }

    /** Lets searches read all changes so far. */
    void refresh() throws IOException {
        for (LogIndexWriter each : writers.values()) {
            each.refresh();
        }
    }

    void commit() throws IOException {
        for (Map.Entry<LogIndexPartition, LogIndexWriter> each : writers.entrySet()) {
            commit(each.getKey(), each.getValue());
        }
    }

    private void commit(LogIndexPartition partition, LogIndexWriter writer) throws IOException {
        Map<String, String> data = new HashMap<>(Map.of(FORMAT_KEY, LuceneDocumentBuilder.FORMAT));
        for (String project : partitions.getOrDefault(partition, Set.of())) {
            ProjectCoverage coverage = coverageOf(project);
            StoredSlice stored = new StoredSlice(
                    coverage.room(), coverage.in(partition).orElseThrow().checkpoint());
            data.put(PROJECT_KEY_PREFIX + project, new String(SnakeCaseJson.write(stored), StandardCharsets.UTF_8));
        }
        writer.commit(data);
    }

    long bytes() {
        return partitions.keySet().stream().mapToLong(each -> each.bytes).sum();
    }

    /** Closes the writers and discards uncommitted changes. Searches keep their readers until {@link #closeReaders}. */
    @Override
    public void close() throws IOException {
        List<LogIndexWriter> open = List.copyOf(writers.values());
        writers.clear();
        IOUtils.close(open);
    }

    void closeReaders() {
        partitions.keySet().forEach(LogIndexPartition::unpin);
    }
}
