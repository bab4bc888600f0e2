package io.synap.replication.files;

import io.synap.replication.corruption.CorruptDataException;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the feature level that is needed to read a data directory. It is a separate file, because an older version may
 * be unable to parse the data itself. Stateless.
 */
public final class FeatureLevelFile {
    /** The name of the file. */
    public static final String NAME = "FEATURE_LEVEL";

    /** The system record that stores the level within the data. */
    public static final String RECORD_NAME = "feature-level";

    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelFile.class);
    private static final String HEADER = "synap-feature-level 1\n";

    private FeatureLevelFile() {}

    /**
     * Checks the stored feature level.
     *
     * @throws IOException if it exceeds {@code levelMax}, the highest level that this version supports
     */
    public static void ensureAtMost(int levelMax, FileStore files, Path directory) throws IOException {
        ensureAtMost(levelMax, readIfPresent(files, directory));
    }

    /** Returns the stored level; 0 if the file is missing or damaged. */
    public static int readIfPresent(FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        return files.exists(path) ? read(files, path) : 0;
    }

    private static int read(FileStore files, Path path) throws IOException {
        try {
            return Integer.parseInt(ChecksummedTextFile.read(files, path)
                    .substring(HEADER.length())
                    .strip());
        } catch (CorruptDataException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.warn("{} is damaged, and is written again: {}", path, e.getMessage());
            return 0;
        }
    }

    /** @throws IOException if a level is higher than the highest that this version understands */
    public static void ensureAtMost(int levelMax, int level) throws IOException {
        if (level > levelMax) {
            throw new IOException("the data has feature level " + level + ", and this version understands up to "
                    + levelMax + "; install the version of the other members, or a later one");
        }
    }

    /** Stores the level durably, before anything uses it. */
    public static void write(int level, FileStore files, Path directory) throws IOException {
        ChecksummedTextFile.write(files, directory, NAME, HEADER + level + "\n");
    }
}
