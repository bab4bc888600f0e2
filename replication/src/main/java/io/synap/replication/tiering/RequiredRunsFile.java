package io.synap.replication.tiering;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists the history files that the data needs and that replay cannot write again, as of the last start, snapshot or shutdown. With it,
 * doctor and backup find a missing file without loading the data. The server never reads it. Thread-safe if only one thread writes.
 */
public final class RequiredRunsFile {
    public static final String NAME = "HISTORY_FILES";

    private static final String HEADER = "synap-history-files 1";

    private RequiredRunsFile() {}

    /** Empty if there is no such file. */
    public static List<RunId> read(FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!files.exists(path)) {
            return List.of();
        }
        List<RunId> runs = new ArrayList<>();
        for (String line : ChecksummedTextFile.read(files, path).lines().toList()) {
            RunId run = RunId.parse(line);
            if (run != null) {
                runs.add(run);
            } else if (!line.equals(HEADER)) {
                throw new CorruptDataException(path, 0, "unknown line: " + line);
            }
        }
        return runs;
    }

    static void write(FileStore files, Path directory, List<RunId> runs) throws IOException {
        if (runs.isEmpty() && !files.exists(directory.resolve(NAME))) {
            return;
        }
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        runs.forEach(run -> text.append(run).append('\n'));
        ChecksummedTextFile.write(files, directory, NAME, text.toString());
    }
}
