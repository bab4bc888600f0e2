package io.synap.replication.doctor;

import io.synap.protocol.text.Plural;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.doctor.IntegrityFinding.Severity;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.HistoryFolder;
import io.synap.replication.tiering.RequiredHistoryFileList;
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
    private final HistoryFolder folder;
    private final List<IntegrityFinding> findings = new ArrayList<>();
    private final List<HistoryFileId> replaceable = new ArrayList<>();
    private final List<HistoryFileId> lost = new ArrayList<>();

    HistoryChecker(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        this.folder = new HistoryFolder(files, directory);
    }

    List<IntegrityFinding> examine() throws IOException {
        Set<HistoryFileId> fileIds = new LinkedHashSet<>(folder.list());
        Set<HistoryFileId> required = required(fileIds);
        fileIds.addAll(required);
        int validCount = 0;
        long bytes = 0;
        for (HistoryFileId fileId : fileIds) {
            try {
                bytes += folder.verify(fileId);
                validCount++;
            } catch (NewerFormatException e) {
                throw e;
            } catch (IOException e) {
                if (required.contains(fileId)) {
                    lost.add(fileId);
                    findings.add(new IntegrityFinding(Severity.LOSS, String.valueOf(e.getMessage())));
                } else {
                    replaceable.add(fileId);
                    findings.add(new IntegrityFinding(Severity.STALE, String.valueOf(e.getMessage())));
                }
            }
        }
        if (validCount > 0) {
            findings.add(new IntegrityFinding(
                    Severity.NOTE,
                    "%s in %s %s valid: %d bytes"
                            .formatted(
                                    Plural.of(validCount, "file"),
                                    folder.path(),
                                    validCount == 1 ? "is" : "are",
                                    bytes)));
        }
        return findings;
    }

    /** The missing or damaged files that the data needs. */
    List<HistoryFileId> lost() {
        return lost;
    }

    /** The damaged files that the data does not need, or that replay writes again if they are absent. */
    List<HistoryFileId> replaceable() {
        return replaceable;
    }

    private Set<HistoryFileId> required(Set<HistoryFileId> present) throws IOException {
        try {
            return new LinkedHashSet<>(RequiredHistoryFileList.read(files, directory));
        } catch (CorruptDataException e) {
            findings.add(new IntegrityFinding(
                    Severity.WARNING, e.describe() + "; missing history files cannot be found until the next start"));
            return Set.copyOf(present);
        }
    }
}
