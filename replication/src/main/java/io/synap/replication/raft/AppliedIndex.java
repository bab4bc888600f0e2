package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The last Raft entry that is known to be applied to a data directory. The directory may also contain later entries.
 * Immutable.
 *
 * @param term the entry's term
 * @param index the entry's index
 * @param executedTerm the term in which the leader executed the last operations
 * @param number the leader's serial number of the last entry in {@code executedTerm}
 * @param sequences the shard sequences after the entry; null if they are not known
 */
public record AppliedIndex(
        long term,
        long index,
        long executedTerm,
        long number,
        @Nullable ShardSequenceVector sequences) {
    static final String NAME = "AGREED";
    /** The subdirectory for the Raft log and the vote. */
    static final String RAFT_DIRECTORY = "consensus";

    /** The applied index of data that existed before the cluster was bootstrapped. */
    static final AppliedIndex BOOTSTRAP = new AppliedIndex(
            /* term= */ 0, /* index= */ 0, /* executedTerm= */ 0, /* number= */ 0, /* sequences= */ null);

    private static final String HEADER = "synap-agreed 1\n";
    private static final String SEQUENCES = "sequences ";

    /** Whether a directory belongs to a member of a cluster. */
    public static boolean isMember(FileStore files, Path directory) throws IOException {
        return files.exists(directory.resolve(RAFT_DIRECTORY)) || files.exists(directory.resolve(NAME));
    }

    /** The applied index of a directory; null if it belongs to no cluster. */
    static @Nullable AppliedIndex read(FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!files.exists(path)) {
            return null;
        }
        String text = ChecksummedTextFile.read(files, path);
        try {
            if (!text.startsWith(HEADER)) {
                throw new IllegalArgumentException(
                        "unknown format: " + text.lines().findFirst().orElse(""));
            }
            return parse(text.substring(HEADER.length()));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new CorruptDataException(path, 0, "the file is invalid: " + e.getMessage());
        }
    }

    /** Parses the format of {@link #print}. */
    static AppliedIndex parse(String text) {
        String[] lines = text.split("\n", -1);
        ShardSequenceVector sequences = lines.length > 4 && lines[4].startsWith(SEQUENCES)
                ? ShardSequenceVector.parse(lines[4].substring(SEQUENCES.length()))
                : null;
        return new AppliedIndex(
                parseValue(lines[0]), parseValue(lines[1]), parseValue(lines[2]), parseValue(lines[3]), sequences);
    }

    String print() {
        return "term %d\nindex %d\nexecuted %d\nnumber %d\n".formatted(term, index, executedTerm, number)
                + (sequences == null ? "" : SEQUENCES + sequences + "\n");
    }

    /** Fails if the operation log lacks applied operations, which Raft would not replay. */
    void ensureLogged(ShardSequenceVector logged, Path directory) throws CorruptDataException {
        if (sequences != null && !sequences.isWithin(logged)) {
            throw new CorruptDataException(directory.resolve(NAME), 0, "the operation log ends before this entry");
        }
    }

    private static long parseValue(String line) {
        return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }

    /** Stores the index durably. The data up to it must be durable before. */
    public void write(FileStore files, Path directory) throws IOException {
        ChecksummedTextFile.write(files, directory, NAME, HEADER + print());
    }
}
