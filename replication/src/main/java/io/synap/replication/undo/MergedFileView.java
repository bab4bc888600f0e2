package io.synap.replication.undo;

import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Shows archived files under the paths that they had while they were live. A server moves files only into the archive,
 * so a look at the live path and then at the archive misses none. Thread-safe.
 */
final class MergedFileView extends ForwardingFileStore {
    @FunctionalInterface
    private interface Read<T> {
        T from(Path file) throws IOException;
    }

    private final Path directory;
    private final Path liveHistory;
    private final UndoFolder archive;
    private final Map<String, Path> archivedHistoryById = new ConcurrentHashMap<>();

    MergedFileView(FileStore files, Path directory) {
        super(files);
        this.directory = directory;
        this.liveHistory = directory.resolve(HistoryFolder.NAME);
        this.archive = new UndoFolder(files, directory);
    }

    @Override
    public FileHandle openForReading(Path file) throws IOException {
        return read(file, super::openForReading);
    }

    @Override
    public long size(Path file) throws IOException {
        return read(file, super::size);
    }

    @Override
    public boolean link(Path existing, Path name) throws IOException {
        return read(existing, path -> super.link(path, name));
    }

    @Override
    public boolean exists(Path file) throws IOException {
        if (super.exists(file)) {
            return true;
        }
        Path archived = file.equals(liveHistory) ? archive.historyPath() : archivedPath(file);
        return archived != null && super.exists(archived);
    }

    @Override
    public List<String> list(Path folder) throws IOException {
        if (folder.equals(directory)) {
            NavigableSet<String> names = new TreeSet<>(super.list(folder));
            archive.names().stream().filter(MergedFileView::isArchivable).forEach(names::add);
            return List.copyOf(names);
        }
        if (folder.equals(liveHistory)) {
            NavigableSet<String> names = new TreeSet<>(super.exists(folder) ? super.list(folder) : List.of());
            archive.historyFiles().forEach(file -> names.add(file.id()));
            return List.copyOf(names);
        }
        return super.list(folder);
    }

    private <T> T read(Path file, Read<T> read) throws IOException {
        try {
            return read.from(file);
        } catch (NoSuchFileException e) {
            Path archived = archivedPath(file);
            if (archived == null) {
                throw e;
            }
            return read.from(archived);
        }
    }

    private @Nullable Path archivedPath(Path file) throws IOException {
        String name = String.valueOf(file.getFileName());
        if (liveHistory.equals(file.getParent())) {
            if (!archivedHistoryById.containsKey(name)) {
                archive.historyFiles().forEach(found -> archivedHistoryById.put(found.id(), found.path()));
            }
            return archivedHistoryById.get(name);
        }
        return file.equals(directory.resolve(name)) && isArchivable(name)
                ? archive.path().resolve(name)
                : null;
    }

    private static boolean isArchivable(String name) {
        return WalSegmentNames.isSegment(name) || SnapshotFiles.isSnapshot(name);
    }
}
