package io.synap.replication.fullsync;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the seed of the hash tables. SCAN cursors depend on hash values, so all replicas use the same seed; a scan can
 * then continue on another replica or after a restart. The seed is secret, because a client that knows it could choose
 * colliding keys. Stateless.
 */
public final class HashSeed {
    static final String NAME = "HASH_SEED";

    private static final Logger LOG = LoggerFactory.getLogger(HashSeed.class);
    private static final String HEADER = "synap-hash-seed 1";

    private HashSeed() {}

    /** The stored seed of a directory, or a random one if there is none yet. */
    public static long of(FileStore files, Path directory, RandomGenerator random) throws IOException {
        for (Path folder : new Path[] {directory.resolve(FullSyncReceiver.FOLDER), directory}) {
            Path path = folder.resolve(NAME);
            if (files.exists(path) && (folder.equals(directory) || FullSyncReceiver.isComplete(files, directory))) {
                try {
                    String[] lines = ChecksummedTextFile.read(files, path).split("\n", -1);
                    return Long.parseUnsignedLong(lines[1], 16);
                } catch (CorruptDataException | IllegalArgumentException | IndexOutOfBoundsException e) {
                    LOG.warn("{} is damaged, so scans start again: {}", path, e.getMessage());
                }
            }
        }
        return random.nextLong();
    }

    /** Stores the seed, unless the directory has it. */
    public static void write(FileStore files, Path directory, long seed) throws IOException {
        String lines = HEADER + "\n" + Long.toHexString(seed) + "\n";
        Path path = directory.resolve(NAME);
        if (!files.exists(path) || !isSame(files, path, lines)) {
            ChecksummedTextFile.write(files, directory, NAME, lines);
        }
    }

    private static boolean isSame(FileStore files, Path path, String lines) throws IOException {
        try {
            return ChecksummedTextFile.read(files, path).equals(lines);
        } catch (CorruptDataException e) {
            LOG.debug("{} is written again", path, e);
            return false;
        }
    }
}
