package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A text file that lists the history files (immutable files of older stream events) that the data needs and that a log
 * replay cannot recreate, as of the last start, snapshot or shutdown. The commands {@code synap doctor} and
 * {@code synap backup} use it to detect a missing file without loading the data. The server never reads it. Thread-safe
 * if only one thread writes.
 */
public final class RequiredHistoryFileList {
    public static final String NAME = "HISTORY_FILES";

    private static final String HEADER = "synap-history-files 1";

    private RequiredHistoryFileList() {}

    /** Reads the list; empty if it was never written. */
    public static List<HistoryFileId> read(FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!files.exists(path)) {
            return List.of();
        }
        List<HistoryFileId> fileIds = new ArrayList<>();
        for (String line : ChecksummedTextFile.read(files, path).lines().toList()) {
            HistoryFileId fileId = HistoryFileId.parse(line);
            if (fileId != null) {
                fileIds.add(fileId);
            } else if (!line.equals(HEADER)) {
                throw new CorruptDataException(path, 0, "unknown line: " + line);
            }
        }
        return fileIds;
    }

    public static void write(FileStore files, Path directory, List<HistoryFileId> fileIds) throws IOException {
        if (fileIds.isEmpty() && !files.exists(directory.resolve(NAME))) {
            return;
        }
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        fileIds.forEach(fileId -> text.append(fileId).append('\n'));
        ChecksummedTextFile.write(files, directory, NAME, text.toString());
    }
}
