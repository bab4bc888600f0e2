package io.synap.replication.undo;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The folder of the undo archive. Snapshots and segments keep their names in it. It has no index: the names and the
 * headers of its files tell all, so no crash can make it inconsistent. It is created with its first file. Thread-safe.
 */
public final class UndoFolder {
    public static final String NAME = "undo";

    /** The path of the clock's offsets in a data directory. A copy needs them to convert wall times as its source does. */
    public static final String CLOCK_OFFSETS = NAME + "/" + ClockOffsets.NAME;

    private static final Pattern HISTORY_NAME = Pattern.compile("(\\d{16})-([0-9a-f]{32})");

    /**
     * An archived history file.
     *
     * @param unusedFrom the number of the first snapshot that does not need it; earlier snapshots may
     */
    record HistoryFile(Path path, long unusedFrom, String id) {}

    private final FileStore files;
    private final Path folder;
    private final Path historyFolder;

    UndoFolder(FileStore files, Path directory) {
        this.files = files;
        this.folder = directory.resolve(NAME);
        this.historyFolder = folder.resolve(HistoryFolder.NAME);
    }

    Path path() {
        return folder;
    }

    Path historyPath() {
        return historyFolder;
    }

    Path historyPath(long unusedFrom, HistoryFileId id) {
        return historyFolder.resolve("%016d-%s".formatted(unusedFrom, id));
    }

    List<String> names() throws IOException {
        return files.exists(folder) ? files.list(folder) : List.of();
    }

    List<HistoryFile> historyFiles() throws IOException {
        List<HistoryFile> found = new ArrayList<>();
        for (String name : files.exists(historyFolder) ? files.list(historyFolder) : List.<String>of()) {
            Matcher matcher = HISTORY_NAME.matcher(name);
            if (matcher.matches()) {
                long unusedFrom = Long.parseLong(matcher.group(1));
                found.add(new HistoryFile(historyFolder.resolve(name), unusedFrom, matcher.group(2)));
            }
        }
        return found;
    }

    /** Deletes files of the archive durably, in their order. */
    void delete(List<Path> paths) throws IOException {
        for (Path path : paths) {
            files.delete(path);
        }
        for (Path parent : List.of(folder, historyFolder)) {
            if (paths.stream().anyMatch(path -> parent.equals(path.getParent()))) {
                files.syncDirectory(parent);
            }
        }
    }

    /**
     * Deletes all files with data, and returns whether there were any. History files go last, so that no base remains
     * without them.
     */
    boolean deleteData() throws IOException {
        List<Path> paths = names().stream()
                .filter(name -> !name.equals(ClockOffsets.NAME))
                .map(folder::resolve)
                .toList();
        delete(paths);
        List<Path> historyPaths = historyFiles().stream().map(HistoryFile::path).toList();
        delete(historyPaths);
        return !paths.isEmpty() || !historyPaths.isEmpty();
    }

    /** Deletes the archive of a directory whose data is about to be replaced. No server may use the directory. */
    public static void discard(FileStore files, Path directory) throws IOException {
        UndoFolder archive = new UndoFolder(files, directory);
        var _ = archive.deleteData();
        archive.delete(archive.names().stream().map(archive.folder::resolve).toList());
    }
}
