package io.synap.replication.undo;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileStore;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Moves files into the undo archive, measures them, and deletes them. Confined to the lock of its {@link UndoArchive}. */
final class ArchivedFiles {
    /** A history file counts as at least this large, so that the limit of bytes also limits the inodes. */
    private static final long HISTORY_FILE_BYTES_MIN = 32 << 10;

    private static final String COPY_NAME = "copy.writing";

    private final FileStore files;
    private final Path directory;
    private final UndoFolder folder;

    /** The used bytes of the archived segments that were rolled early, and still have their preallocated size. */
    private final Map<Path, Long> oversized = new HashMap<>();

    /** The sizes of the history files, by the first snapshot that does not need them; null if they must be measured. */
    private @Nullable NavigableMap<Long, Long> historyBytes;

    private final NavigableMap<Long, Long> segmentBytes = new TreeMap<>();

    /** The result of the last scan; null after a change. */
    private @Nullable UndoChain chain;

    /** The bases for which unused files were deleted since the last scan. */
    private List<UndoBase> retained = List.of();

    ArchivedFiles(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        this.folder = new UndoFolder(files, directory);
    }

    Path path() {
        return folder.path();
    }

    /** Moves a snapshot or a segment into the archive, and returns its size. The caller syncs the data directory. */
    long add(Path file, long usedBytes) throws IOException {
        Path target = folder.path().resolve(String.valueOf(file.getFileName()));
        long bytes = files.size(file);
        invalidate();
        files.createDirectories(folder.path());
        files.rename(file, target);
        files.syncDirectory(folder.path());
        if (usedBytes < bytes / 2) {
            oversized.put(target, usedBytes);
        }
        return bytes;
    }

    /** Moves a history file into the archive, and returns its size. The caller syncs both folders. */
    long addHistoryFile(Path file, HistoryFileId id, long unusedFrom) throws IOException {
        NavigableMap<Long, Long> sizes = historyBytes();
        Path target = folder.historyPath(unusedFrom, id);
        long bytes = historyFileBytes(file);
        files.createDirectories(folder.historyPath());
        if (files.isSameFileSystem(directory, file)) {
            files.rename(file, target);
        } else {
            copy(file, target, Long.MAX_VALUE);
            files.delete(file);
        }
        sizes.merge(unusedFrom, bytes, Long::sum);
        return bytes;
    }

    /**
     * Frees the unused space of early rolled segments. They are copied, because a reader that has one open must not find
     * it truncated.
     */
    void shrinkSegments() throws IOException {
        Map<Path, Long> pending = new TreeMap<>(oversized);
        oversized.clear();
        for (Map.Entry<Path, Long> segment : pending.entrySet()) {
            if (files.exists(segment.getKey()) && segment.getValue() < files.freeBytes(directory) / 2) {
                invalidate();
                copy(segment.getKey(), segment.getKey(), segment.getValue());
            }
        }
    }

    private void copy(Path from, Path to, long bytesMax) throws IOException {
        Path temporary = folder.path().resolve(COPY_NAME);
        try {
            var _ = FileCopy.copy(files, from, temporary, bytesMax);
            files.rename(temporary, to);
            files.syncDirectory(Objects.requireNonNull(to.getParent()));
        } finally {
            if (files.exists(temporary)) {
                files.delete(temporary);
            }
        }
    }

    /** Makes the next call of {@link #chain} read the files again. */
    void invalidate() {
        chain = null;
    }

    /**
     * Returns the chain, which is read again only after a change.
     *
     * @param manifest the live manifest; null during the recovery
     */
    UndoChain chain(@Nullable StorageManifest manifest) throws IOException {
        if (chain != null && chain.manifest().equals(manifest)) {
            return chain;
        }
        chain = null;
        UndoChain scanned = UndoChain.read(files, directory);
        segmentBytes.clear();
        for (long number : scanned.segments()) {
            if (!files.exists(WalSegmentNames.path(directory, number))) {
                segmentBytes.put(number, files.size(WalSegmentNames.path(folder.path(), number)));
            }
        }
        retained = List.of();
        chain = scanned;
        return scanned;
    }

    /** The sizes of the archived segments of the {@link #chain}, by their numbers. */
    NavigableMap<Long, Long> segmentBytes() {
        return segmentBytes;
    }

    NavigableMap<Long, Long> historyBytes() throws IOException {
        if (historyBytes == null) {
            NavigableMap<Long, Long> sizes = new TreeMap<>();
            for (UndoFolder.HistoryFile file : folder.historyFiles()) {
                sizes.merge(file.unusedFrom(), historyFileBytes(file.path()), Long::sum);
            }
            historyBytes = sizes;
        }
        return historyBytes;
    }

    private long historyFileBytes(Path file) throws IOException {
        return Math.max(HISTORY_FILE_BYTES_MIN, files.size(file));
    }

    /** Deletes all that these bases of the chain do not need. */
    void retain(UndoChain current, List<UndoBase> bases) throws IOException {
        UndoBase oldest = bases.getFirst();
        long liveNumber = UndoChain.oldestLiveNumber(current.manifest());
        if (!bases.equals(retained)) {
            Set<Path> kept = new HashSet<>(Set.of(folder.path().resolve(ClockOffsets.NAME)));
            bases.stream()
                    .flatMap(base -> base.snapshot().stream())
                    .filter(snapshot -> snapshot.number() < liveNumber)
                    .forEach(snapshot -> kept.add(snapshot.path(folder.path())));
            segmentBytes
                    .tailMap(oldest.firstSegment())
                    .keySet()
                    .forEach(number -> kept.add(WalSegmentNames.path(folder.path(), number)));
            deleteOthers(kept);
            retained = List.copyOf(bases);
        }
        // After a repair, the numbers of snapshots can begin again below those in the archive.
        deleteHistory(unusedFrom -> unusedFrom <= oldest.number() || unusedFrom > liveNumber);
    }

    private void deleteOthers(Set<Path> kept) throws IOException {
        List<Path> unused = folder.names().stream()
                .map(folder.path()::resolve)
                .filter(path -> !kept.contains(path))
                .toList();
        if (!unused.isEmpty()) {
            invalidate();
            folder.delete(unused);
        }
    }

    private void deleteHistory(LongPredicate isUnused) throws IOException {
        if (historyBytes().keySet().stream().anyMatch(isUnused::test)) {
            folder.delete(folder.historyFiles().stream()
                    .filter(file -> isUnused.test(file.unusedFrom()))
                    .map(UndoFolder.HistoryFile::path)
                    .toList());
            historyBytes().keySet().removeIf(isUnused::test);
        }
    }

    /** Deletes all files with data, and returns whether there were any. */
    boolean clear() throws IOException {
        invalidate();
        historyBytes = null;
        return folder.deleteData();
    }
}
