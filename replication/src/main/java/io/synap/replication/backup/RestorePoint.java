package io.synap.replication.backup;

import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.doctor.ShardMetadataReader;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A state of one folder that can be restored: a snapshot, a prefix of the log after it, and possibly further records.
 * Confined to one thread at a time.
 */
public final class RestorePoint {
    /**
     * The limits of a restore point.
     *
     * @param gaps descriptions of data that it lacks, for which a restore fails
     * @param isAppliedOnly whether it may lack the last writes that its cluster has acknowledged
     */
    record Limits(List<String> gaps, List<String> warnings, boolean isAppliedOnly) {}

    /** A view in which archived files have their original paths. */
    final FileStore files;

    final StorageManifest manifest;

    /** The snapshot, and the end of the log prefix. */
    final RepairPlan content;

    final List<Long> segments;
    final TailRecords tail;
    final Limits limits;
    private final Path folder;
    private final ShardMetadataReader metadata;

    RestorePoint(
            FileStore files,
            Path folder,
            StorageManifest manifest,
            RepairPlan content,
            List<Long> segments,
            TailRecords tail,
            ShardMetadataReader metadata,
            Limits limits) {
        this.files = files;
        this.folder = folder;
        this.manifest = manifest;
        this.content = content;
        this.segments = segments;
        this.tail = tail;
        this.metadata = metadata;
        this.limits = limits;
    }

    /** Verifies a part of a cluster backup, and returns its end. */
    public static RestorePoint of(FileStore files, ClusterBackup backup, ClusterBackup.Part part) throws IOException {
        Path folder = backup.folderOf(part);
        if (!files.exists(folder)) {
            throw new IOException(backup.describeMissing(part));
        }
        BackupCopyJob check = new BackupCopyJob(files, folder, folder);
        RepairPlan content = check.verifySourceAndInheritGaps();
        if (!content.keptSequences().equals(part.sequences())) {
            check.markIncomplete(backup.describeChanged(part));
        }
        return new RestorePoint(
                files,
                folder,
                ManifestFile.read(files, folder),
                content,
                WalSegmentNames.list(files, folder),
                new TailRecords(content.keptSequences()),
                ShardMetadataReader.of(files, folder, content),
                check.limits());
    }

    public Path folder() {
        return folder;
    }

    public ShardMetadataReader metadata() {
        return metadata;
    }

    /** The sequences after the log prefix and the tail. */
    ShardSequenceVector sequences() {
        return tail.sequences();
    }

    /** Passes the gaps and warnings on to the copy. */
    void addLimitsTo(BackupCopyJob job) throws IOException {
        limits.gaps().forEach(job::markIncomplete);
        limits.warnings().forEach(job::addWarning);
        if (limits.isAppliedOnly()) {
            job.markAppliedOnly();
        }
        BackupCreator.checkFullSync(files, folder, sequences(), job);
    }
}
