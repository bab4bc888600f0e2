package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The feature level that is needed to read a data directory. It is a file, because the data itself may have what a version does not
 * understand. No state.
 */
public final class FeatureLevelFile {
    /** The name of the file. */
    public static final String NAME = "FEATURE_LEVEL";

    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelFile.class);
    private static final String HEADER = "synap-feature-level 1\n";

    private FeatureLevelFile() {}

    /** @throws IOException if this version does not understand the data, because it only knows levels up to this one */
    public static void ensureAtMost(int levelMax, FileStore files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (files.exists(path)) {
            ensureAtMost(levelMax, read(files, path));
        }
    }

    private static int read(FileStore files, Path path) throws IOException {
        try {
            return Integer.parseInt(ChecksummedTextFile.read(files, path)
                    .substring(HEADER.length())
                    .strip());
        } catch (CorruptDataException | IllegalArgumentException | IndexOutOfBoundsException damaged) {
            LOG.warn("{} is damaged, and is written again: {}", path, damaged.getMessage());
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
