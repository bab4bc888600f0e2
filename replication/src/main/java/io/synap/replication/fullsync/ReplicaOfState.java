package io.synap.replication.fullsync;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Whether a directory is a replica of another server, as an administrator has decided last: by the configuration or by
 * a command. Immutable.
 *
 * @param primary the address of the server that it follows, {@code host:port}; empty if it is a primary
 * @param configured what the configuration said at that time. If it says something else at a start, it has changed
 *     since, and is the later decision
 * @param replaces whether the directory discards data that has nothing in common with that server's
 * @param completeAt before these sequences, the content is not the state of any moment, and must not be shown
 */
public record ReplicaOfState(String primary, String configured, boolean replaces, ShardSequenceVector completeAt) {
    public static final String NAME = "REPLICA";

    /** A marker file that shows the loss of {@link #NAME} on a standalone replica. */
    private static final String MARKER = "FOLLOWING";

    private static final String HEADER = "synap-replica 1";
    private static final String NONE = "-";

    /** The decision in force at a start. */
    public static ReplicaOfState at(FileStore files, Path directory, String configured) throws IOException {
        ReplicaOfState stored = stored(files, directory);
        if (stored == null) {
            return new ReplicaOfState(configured, configured, false, ShardSequenceVector.ZERO);
        }
        return stored.configured.equals(configured)
                ? stored
                : new ReplicaOfState(configured, configured, false, stored.completeAt);
    }

    /** Whether the directory followed another server until its last stop. */
    public static boolean hasFollowed(FileStore files, Path directory) throws IOException {
        ReplicaOfState stored = stored(files, directory);
        return stored != null && !stored.isPrimary();
    }

    /** Fails if a standalone replica has lost its state, and would start as a second primary. */
    public static void ensureNotLost(FileStore files, Path directory) throws IOException {
        if (files.exists(directory.resolve(MARKER)) && stored(files, directory) == null) {
            throw new IOException(
                    directory.resolve(NAME) + " is missing, and this server was a replica at its last start. Nothing"
                            + " was changed. Set replication.follow to the address of its primary. To"
                            + " make it a primary, run './synap replica promote' after that start.");
        }
    }

    /** Records the role for {@link #ensureNotLost}. A replica must have stored this state before. */
    public void updateMarker(FileStore files, Path directory) throws IOException {
        boolean isMarked = files.exists(directory.resolve(MARKER));
        if (isPrimary() && isMarked) {
            files.delete(directory.resolve(MARKER));
        } else if (!isPrimary() && !isMarked) {
            ChecksummedTextFile.write(files, directory, MARKER, "");
        }
    }

    private static @Nullable ReplicaOfState stored(FileStore files, Path directory) throws IOException {
        // While a copy is moved to its place, the file can be in either folder.
        Path incoming = directory.resolve(FullSyncReceiver.FOLDER).resolve(NAME);
        Path path = FullSyncReceiver.isComplete(files, directory) && files.exists(incoming)
                ? incoming
                : directory.resolve(NAME);
        return files.exists(path) ? parse(path, ChecksummedTextFile.read(files, path)) : null;
    }

    private static ReplicaOfState parse(Path path, String text) throws CorruptDataException {
        String[] lines = text.split("\n", -1);
        try {
            if (!lines[0].equals(HEADER)) {
                throw new IllegalArgumentException("unknown format: " + lines[0]);
            }
            return new ReplicaOfState(
                    value(lines[1]),
                    value(lines[2]),
                    Boolean.parseBoolean(value(lines[3])),
                    ShardSequenceVector.parse(value(lines[4])));
        } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
            throw new CorruptDataException(path, 0, "the file is invalid: " + wrong.getMessage());
        }
    }

    private static String value(String line) {
        String value = line.substring(line.indexOf(' ') + 1);
        return value.equals(NONE) ? "" : value;
    }

    public boolean isPrimary() {
        return primary.isEmpty();
    }

    /** The same directory after a command; an empty address makes it a primary. */
    public ReplicaOfState changed(String address, boolean replacesOwn) {
        return new ReplicaOfState(address, configured, replacesOwn, completeAt);
    }

    /** The same decision for a copy of the primary's data. */
    public ReplicaOfState copied(ShardSequenceVector complete) {
        return new ReplicaOfState(primary, configured, false, complete);
    }

    /** Stores the decision durably. */
    public void write(FileStore files, Path directory) throws IOException {
        ChecksummedTextFile.write(
                files,
                directory,
                NAME,
                "%s\nprimary %s\nconfigured %s\nreplaces %s\ncomplete-at %s\n"
                        .formatted(HEADER, orNone(primary), orNone(configured), replaces, completeAt));
    }

    private static String orNone(String value) {
        return value.isEmpty() ? NONE : value;
    }
}
