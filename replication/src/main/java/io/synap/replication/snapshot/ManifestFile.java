package io.synap.replication.snapshot;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes the file with the manifest, see {@link ChecksummedTextFile}. Thread-safe if only one thread writes. */
public final class ManifestFile {
    public static final String NAME = "MANIFEST";

    private static final String FORMAT_PREFIX = "synap-manifest ";
    private static final int FORMAT_VERSION = 1;

    private ManifestFile() {}

    public static boolean exists(FileStore files, Path directory) throws IOException {
        return files.exists(directory.resolve(NAME));
    }

    /** Whether the directory is an unused backup; see {@link StorageManifest#isCopy}. False if its manifest is damaged. */
    public static boolean isCopy(FileStore files, Path directory) throws IOException {
        try {
            return exists(files, directory) && read(files, directory).isCopy();
        } catch (CorruptDataException e) {
            // The recovery reports the damage, with its remedy.
            return false;
        }
    }

    /** Replaces the manifest durably. */
    public static void write(FileStore files, Path directory, StorageManifest manifest) throws IOException {
        ChecksummedTextFile.write(files, directory, NAME, print(manifest));
    }

    public static StorageManifest read(FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        try {
            String text = ChecksummedTextFile.read(files, path);
            int format = Integer.parseInt(text.substring(FORMAT_PREFIX.length(), text.indexOf('\n')));
            if (format > FORMAT_VERSION) {
                throw new NewerFormatException(path, format, FORMAT_VERSION);
            }
            return parse(text);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new CorruptDataException(path, 0, "the manifest is invalid: " + e.getMessage());
        }
    }

    /** The text of the file, without its checksum. */
    public static String print(StorageManifest manifest) {
        StringBuilder text =
                new StringBuilder(FORMAT_PREFIX).append(FORMAT_VERSION).append('\n');
        for (ReplicationHistory history : manifest.histories()) {
            text.append("history %s %d ".formatted(history.id(), history.startedMillis()));
            switch (history.origin()) {
                case ReplicationHistory.Origin.Initial ignored -> text.append("founded");
                case ReplicationHistory.Origin.Branched branched ->
                    text.append("branched %s %s %s".formatted(branched.cause(), branched.parent(), branched.branch()));
            }
            text.append('\n');
        }
        for (SnapshotInfo snapshot : manifest.snapshots()) {
            text.append("snapshot %d %s %d %d %s\n"
                    .formatted(
                            snapshot.number(),
                            snapshot.history(),
                            snapshot.takenMillis(),
                            snapshot.bytes(),
                            snapshot.sequences()));
        }
        return text.append("segment-at-least ")
                .append(manifest.segmentAtLeast())
                .append('\n')
                .toString();
    }

    /**
     * Parses the format of {@link #print}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static StorageManifest parse(String text) {
        List<String> lines = text.lines().toList();
        if (!lines.getFirst().equals(FORMAT_PREFIX + FORMAT_VERSION)) {
            throw new IllegalArgumentException("unknown format: " + lines.getFirst());
        }
        List<ReplicationHistory> histories = new ArrayList<>();
        List<SnapshotInfo> snapshots = new ArrayList<>();
        long segmentAtLeast = 0;
        for (String line : lines.subList(1, lines.size())) {
            String[] words = line.split(" ", -1);
            switch (words[0]) {
                case "history" -> histories.add(parseHistory(words));
                case "snapshot" -> snapshots.add(parseSnapshot(words));
                case "segment-at-least" -> segmentAtLeast = Long.parseLong(words[1]);
                default -> throw new IllegalArgumentException("unknown line: " + words[0]);
            }
        }
        return new StorageManifest(histories, snapshots, segmentAtLeast);
    }

    /**
     * Parses {@code history ID STARTED_MILLIS founded} or {@code history ID STARTED_MILLIS branched CAUSE PARENT
     * SEQUENCES}.
     */
    private static ReplicationHistory parseHistory(String[] words) {
        ReplicationHistory.Origin origin = words[3].equals("founded")
                ? new ReplicationHistory.Origin.Initial()
                : new ReplicationHistory.Origin.Branched(
                        ReplicationHistoryId.parse(words[5]),
                        ShardSequenceVector.parse(words[6]),
                        ReplicationHistory.Cause.valueOf(words[4]));
        return new ReplicationHistory(ReplicationHistoryId.parse(words[1]), origin, Long.parseLong(words[2]));
    }

    /** Parses {@code snapshot NUMBER HISTORY TAKEN_MILLIS BYTES SEQUENCES}. */
    private static SnapshotInfo parseSnapshot(String[] words) {
        return new SnapshotInfo(
                Long.parseLong(words[1]),
                ReplicationHistoryId.parse(words[2]),
                Long.parseLong(words[3]),
                Long.parseLong(words[4]),
                ShardSequenceVector.parse(words[5]));
    }
}
