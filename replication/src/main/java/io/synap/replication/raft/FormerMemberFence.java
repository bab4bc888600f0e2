package io.synap.replication.raft;

import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Stops the former members of a cluster that was recovered without them. Two of three would be a quorum, and accept writes of their
 * own. No state.
 *
 * <p>A cluster id has 64 bits that a recovery keeps, a generation of 16 bits that it increments, and 48 random bits. So the id of any
 * member of the recovered cluster proves that the former cluster has ended.
 */
final class FormerMemberFence {
    /** Exists in the folder of a member that has met the recovered cluster. */
    static final String FENCED = "FENCED";

    /** Exists while a recovery changes the folder, and names the next cluster id. */
    static final String RECOVERING = "RECOVERING";

    private static final int RANDOM_BITS = 48;

    private FormerMemberFence() {}

    /** The id of a cluster that is recovered from this one. */
    static RaftGroupId next(RaftGroupId id, RandomGenerator random) {
        long low = (generation(id) + 1) << RANDOM_BITS | random.nextLong(1L << RANDOM_BITS);
        return RaftGroupId.valueOf(new UUID(id.getUuid().getMostSignificantBits(), low));
    }

    static boolean supersedes(RaftGroupId id, RaftGroupId former) {
        return haveSameOrigin(id, former) && generation(id) > generation(former);
    }

    private static boolean haveSameOrigin(RaftGroupId one, RaftGroupId other) {
        return one.getUuid().getMostSignificantBits() == other.getUuid().getMostSignificantBits();
    }

    /**
     * For the first start after a recovery.
     *
     * @throws IOException if another survivor was recovered too, and runs
     */
    static void ensureOnlyRecovery(RaftGroupId own, Map<String, RaftGroupId> others) throws IOException {
        for (Map.Entry<String, RaftGroupId> each : others.entrySet()) {
            RaftGroupId id = each.getValue();
            if (!id.equals(own) && haveSameOrigin(id, own) && generation(id) == generation(own)) {
                throw recoveredAt(each.getKey());
            }
        }
    }

    static IOException recoveredAt(String member) {
        return new IOException("the cluster was recovered already, and " + member
                + " is its member; start this server with an empty folder (--data)");
    }

    private static long generation(RaftGroupId id) {
        return id.getUuid().getLeastSignificantBits() >>> RANDOM_BITS;
    }

    /** @throws IOException if no member may run on this folder */
    static void ensureOpen(FileStore files, Path directory) throws IOException {
        if (files.exists(directory.resolve(RECOVERING))) {
            throw new IOException(
                    "the recovery of " + directory + " was interrupted; run './synap cluster recover' again");
        }
        ensureNotFenced(files, directory);
    }

    static void ensureNotFenced(FileStore files, Path directory) throws IOException {
        if (files.exists(directory.resolve(FENCED))) {
            throw new IOException(
                    "this member is fenced: its cluster was recovered without it. To let it join, start it"
                            + " with an empty folder (--data). './synap backup' still reads " + directory
                            + ", which may have writes that the recovered cluster lacks");
        }
    }

    /**
     * Fences a folder durably if one of these ids is that of its recovered cluster.
     *
     * @throws IOException if the folder is fenced
     */
    static void check(RaftGroupId own, Collection<RaftGroupId> others, FileStore files, Path directory)
            throws IOException {
        if (others.stream().anyMatch(each -> supersedes(each, own))) {
            ChecksummedTextFile.write(files, directory, FENCED, "synap-fenced 1\n");
            ensureNotFenced(files, directory);
        }
    }
}
