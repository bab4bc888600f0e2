package io.synap.replication.doctor;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.doctor.IntegrityFinding.Severity;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.RequiredRunsFile;
import io.synap.replication.tiering.RunFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Checks the history files of a directory once, without changing it. Confined to one thread; used once. */
final class HistoryChecker {
    private final FileStore files;
    private final Path directory;
    private final RunFolder folder;
    private final List<IntegrityFinding> findings = new ArrayList<>();
    private final List<RunId> replaceable = new ArrayList<>();

    HistoryChecker(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        this.folder = new RunFolder(files, directory);
    }

    List<IntegrityFinding> examine() throws IOException {
        Set<RunId> all = new LinkedHashSet<>(folder.list());
        Set<RunId> required = required(all);
        all.addAll(required);
        int valid = 0;
        long bytes = 0;
        for (RunId run : all) {
            try {
                bytes += folder.verify(run);
                valid++;
            } catch (NewerFormatException newer) {
                throw newer;
            } catch (IOException e) {
                if (required.contains(run)) {
                    findings.add(new IntegrityFinding(Severity.LOSS, String.valueOf(e.getMessage())));
                } else {
                    replaceable.add(run);
                    findings.add(new IntegrityFinding(Severity.STALE, String.valueOf(e.getMessage())));
                }
            }
        }
        if (valid > 0) {
            findings.add(new IntegrityFinding(
                    Severity.NOTE, "%d files in %s are valid: %d bytes".formatted(valid, folder.path(), bytes)));
        }
        return findings;
    }

    /** The damaged files that the data does not need, or that replay writes again if they are absent. */
    List<RunId> replaceable() {
        return replaceable;
    }

    private Set<RunId> required(Set<RunId> present) throws IOException {
        try {
            return new LinkedHashSet<>(RequiredRunsFile.read(files, directory));
        } catch (CorruptDataException e) {
            findings.add(new IntegrityFinding(
                    Severity.WARNING, e.describe() + "; missing history files cannot be found until the next start"));
            return Set.copyOf(present);
        }
    }
}
