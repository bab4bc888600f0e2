package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The last Raft term and index applied to a data directory. It can contain more. Immutable.
 *
 * @param term the term of the entry
 * @param index the entry's index
 * @param executedTerm the term in which the last operations were executed
 * @param number the number of the last entry in that term
 * @param sequences those after the entry; null if they are not known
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

    /** The index of data that is older than the cluster. */
    static final AppliedIndex BOOTSTRAP = new AppliedIndex(0, 0, 0, 0, null);

    private static final String HEADER = "synap-agreed 1\n";
    private static final String SEQUENCES = "sequences ";

    /** Whether a directory belongs to a member of a cluster. */
    public static boolean isMember(Path directory) {
        return Files.exists(directory.resolve(RAFT_DIRECTORY)) || Files.exists(directory.resolve(NAME));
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
        } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
            throw new CorruptDataException(path, 0, "the file is invalid: " + wrong.getMessage());
        }
    }

    /** Parses the format of {@link #print}. */
    static AppliedIndex parse(String text) {
        String[] lines = text.split("\n", -1);
        ShardSequenceVector sequences = lines.length > 4 && lines[4].startsWith(SEQUENCES)
                ? ShardSequenceVector.parse(lines[4].substring(SEQUENCES.length()))
                : null;
        return new AppliedIndex(value(lines[0]), value(lines[1]), value(lines[2]), value(lines[3]), sequences);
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

    private static long value(String line) {
        return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }

    /** Stores the index durably. The data up to it must be durable before. */
    public void write(FileStore files, Path directory) throws IOException {
        ChecksummedTextFile.write(files, directory, NAME, HEADER + print());
    }
}
