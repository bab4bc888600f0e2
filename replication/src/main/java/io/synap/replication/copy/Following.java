package io.synap.replication.copy;

import io.synap.replication.damage.DamagedException;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.TextFile;
import io.synap.replication.history.SequenceVector;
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
 * @param replaces whether the directory gives up data that has nothing in common with that server's
 * @param completeAt before these sequences, the content is not the state of any moment, and must not be shown
 */
public record Following(String primary, String configured, boolean replaces, SequenceVector completeAt) {
    public static final String NAME = "REPLICA";

    private static final String TITLE = "synap-replica 1";
    private static final String NONE = "-";

    /** The decision in force at a start. */
    public static Following at(FileStore files, Path directory, String configured) throws IOException {
        Following stored = stored(files, directory);
        if (stored == null) {
            return new Following(configured, configured, false, SequenceVector.ZERO);
        }
        return stored.configured.equals(configured)
                ? stored
                : new Following(configured, configured, false, stored.completeAt);
    }

    /** Whether the directory followed another server until its last stop. */
    public static boolean hasFollowed(FileStore files, Path directory) throws IOException {
        Following stored = stored(files, directory);
        return stored != null && !stored.isPrimary();
    }

    private static @Nullable Following stored(FileStore files, Path directory) throws IOException {
        // While a copy is moved to its place, the file can be in either folder.
        Path incoming = directory.resolve(IncomingCopy.FOLDER).resolve(NAME);
        Path path = IncomingCopy.isComplete(files, directory) && files.exists(incoming)
                ? incoming
                : directory.resolve(NAME);
        return files.exists(path) ? parse(path, TextFile.read(files, path)) : null;
    }

    private static Following parse(Path path, String text) throws DamagedException {
        String[] lines = text.split("\n", -1);
        try {
            if (!lines[0].equals(TITLE)) {
                throw new IllegalArgumentException("unknown format: " + lines[0]);
            }
            return new Following(
                    value(lines[1]),
                    value(lines[2]),
                    Boolean.parseBoolean(value(lines[3])),
                    SequenceVector.parse(value(lines[4])));
        } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
            throw new DamagedException(path, 0, "the file is invalid: " + wrong.getMessage());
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
    public Following changed(String address, boolean replacesOwn) {
        return new Following(address, configured, replacesOwn, completeAt);
    }

    /** The same decision for a copy of the primary's data. */
    public Following copied(SequenceVector complete) {
        return new Following(primary, configured, false, complete);
    }

    /** Stores the decision durably. */
    public void keep(FileStore files, Path directory) throws IOException {
        TextFile.write(
                files,
                directory,
                NAME,
                "%s\nprimary %s\nconfigured %s\nreplaces %s\ncomplete-at %s\n"
                        .formatted(TITLE, orNone(primary), orNone(configured), replaces, completeAt));
    }

    private static String orNone(String value) {
        return value.isEmpty() ? NONE : value;
    }
}
