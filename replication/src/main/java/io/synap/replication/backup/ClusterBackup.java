package io.synap.replication.backup;

import io.synap.replication.DataDirectory;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The backup of a whole cluster: a folder with one ordinary backup for each shard group, and the file {@code CLUSTER},
 * which assigns each shard to exactly one of them. Immutable.
 *
 * @param id a random id of this backup
 * @param parts in the order of the group numbers
 */
public record ClusterBackup(Path folder, String id, List<Part> parts) {
    /**
     * The backup of one shard group.
     *
     * @param shards the shards that the group served; bit i is shard i
     * @param sequences the end of its log, which tells it from the parts of other backups
     */
    public record Part(int group, long shards, ShardSequenceVector sequences) {}

    static final String NAME = "CLUSTER";
    static final String PART_PREFIX = "group-";
    private static final String HEADER = "synap-cluster-backup 1";

    /** Whether the folder has a cluster backup, rather than the backup of one server. */
    public static boolean exists(FileStore files, Path folder) throws IOException {
        return files.exists(folder.resolve(NAME));
    }

    public static ClusterBackup read(FileStore files, Path folder) throws IOException {
        DataDirectory.refuseUnfinished(folder, files);
        List<String> lines =
                ChecksummedTextFile.read(files, folder.resolve(NAME)).lines().toList();
        if (!lines.getFirst().equals(HEADER)) {
            throw new IOException(folder + " is the backup of a later version; use that version");
        }
        List<Part> parts = lines.stream()
                .skip(2)
                .map(line -> line.split(" ", 3))
                .map(fields -> new Part(
                        Integer.parseInt(fields[0]),
                        Long.parseUnsignedLong(fields[1], 16),
                        ShardSequenceVector.parse(fields[2])))
                .toList();
        return new ClusterBackup(folder, lines.get(1), parts);
    }

    void write(FileStore files) throws IOException {
        StringBuilder text = new StringBuilder(HEADER + "\n" + id + "\n");
        for (Part part : parts) {
            text.append(part.group() + " " + Long.toHexString(part.shards()) + " " + part.sequences() + "\n");
        }
        ChecksummedTextFile.write(files, folder, NAME, text.toString());
    }

    /** Describes a part whose folder does not exist. */
    public String describeMissing(Part part) {
        return folderOf(part) + " is missing, so the backup lacks shard group " + part.group();
    }

    /** Describes a part whose log does not end at its {@link Part#sequences}. */
    public String describeChanged(Part part) {
        return folderOf(part) + " has changed, or is a part of another backup";
    }

    public Path folderOf(Part part) {
        return folder.resolve(PART_PREFIX + part.group());
    }
}
