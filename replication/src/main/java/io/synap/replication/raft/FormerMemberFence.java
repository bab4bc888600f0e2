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
 * Fences the former members of a cluster that was recovered without them. Otherwise two of three former members could
 * form a quorum and accept writes (split brain). Stateless.
 *
 * <p>A cluster id has 64 bits that a recovery keeps, a generation of 16 bits that it increments, and 48 random bits.
 * The cluster id reported by any member of the recovered cluster therefore proves that the former cluster is
 * superseded.
 */
final class FormerMemberFence {
    /** Marker file in the folder of a former member that has detected the recovered cluster. */
    static final String FENCED = "FENCED";

    /** Marker file that exists while a recovery changes the folder. It contains the new cluster id. */
    static final String RECOVERING = "RECOVERING";

    private static final int RANDOM_BITS = 48;

    private FormerMemberFence() {}

    /** The id of a cluster that is recovered from this one. */
    static RaftGroupId nextClusterId(RaftGroupId id, RandomGenerator random) {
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
     * Checks, at the first start after a recovery, that only this survivor was recovered.
     *
     * @throws IOException if another recovered survivor is running
     */
    static void ensureOnlyRecovery(RaftGroupId ownId, Map<String, RaftGroupId> otherIds) throws IOException {
        for (Map.Entry<String, RaftGroupId> entry : otherIds.entrySet()) {
            RaftGroupId id = entry.getValue();
            if (!id.equals(ownId) && haveSameOrigin(id, ownId) && generation(id) == generation(ownId)) {
                throw alreadyRecoveredException(entry.getKey());
            }
        }
    }

    static IOException alreadyRecoveredException(String member) {
        return new IOException("the cluster was recovered already, and " + member
                + " is its member; start this server with an empty folder (--data)");
    }

    private static long generation(RaftGroupId id) {
        return id.getUuid().getLeastSignificantBits() >>> RANDOM_BITS;
    }

    /** @throws IOException if no member may run on this folder */
    static void ensureStartable(FileStore files, Path directory) throws IOException {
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
     * Fences a folder durably if one of the other cluster ids supersedes its own.
     *
     * @throws IOException if the folder is fenced
     */
    static void fenceIfSuperseded(RaftGroupId ownId, Collection<RaftGroupId> otherIds, FileStore files, Path directory)
            throws IOException {
        if (otherIds.stream().anyMatch(otherId -> supersedes(otherId, ownId))) {
            ChecksummedTextFile.write(files, directory, FENCED, "synap-fenced 1\n");
            ensureNotFenced(files, directory);
        }
    }
}
