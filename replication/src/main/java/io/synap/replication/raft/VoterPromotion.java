package io.synap.replication.raft;

import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether a non-voting server becomes a voter or stays a spare. Marker files record its progress. Thread-safe.
 *
 * @param spare whether it leaves a vacancy to others
 * @param replaceSeconds after how long it replaces an unreachable voter; 0 for never
 */
public record VoterPromotion(FileStore files, Path directory, boolean spare, int replaceSeconds) {
    /**
     * An opening for a further voter.
     *
     * @param remaining the voters that stay
     * @param replaced the name of the voter that is replaced; empty if none is
     */
    public record Vacancy(List<ClusterMember> remaining, String replaced) {}

    /** Tells whether a spare has replaced this server. */
    @FunctionalInterface
    interface ReplacementCheck {
        boolean wasReplaced() throws IOException;
    }

    /** More would make every write slower, and not much safer. */
    static final int VOTERS_MAX = 5;

    /** A new leader begins as if all members had been silent for two seconds. */
    private static final int REPLACE_SECONDS_MIN = 5;

    /** Exists from before the directory accepts entries until it has the one that makes it a voter. */
    private static final String JOINING = "JOINING";
    /** Exists while a voter that has lost its data rejoins. */
    private static final String RETURNING = "RETURNING";

    /**
     * The vacancy that this server can fill now.
     *
     * @param status does not list this server
     * @throws IOException if the leader does not answer
     */
    public Optional<Vacancy> vacancy(RaftGroupClient group, String self, ClusterStatus status) throws IOException {
        return status.leader().isEmpty()
                ? Optional.empty()
                : vacancy(
                        status, () -> MatchIndexes.fetch(group, status.leader()).isReplaced(self));
    }

    Optional<Vacancy> vacancy(ClusterStatus status, ReplacementCheck replacement) throws IOException {
        List<ClusterMember> voters = status.voters();
        // The others must be a majority before and after the change, so that nothing depends on the new voter.
        long reachable = status.members().stream()
                .filter(ClusterStatus.MemberProgress::reachable)
                .count();
        if (voters.size() < VOTERS_MAX
                && (voters.size() == 1 || 2 * reachable > voters.size() + 1)
                && (hasMarker(RETURNING) || (!spare && (voters.size() % 2 == 0 || !replacement.wasReplaced())))) {
            return Optional.of(new Vacancy(voters, ""));
        }
        if (replaceSeconds == 0 || 2 * reachable <= voters.size()) {
            return Optional.empty();
        }
        long millis = TimeUnit.SECONDS.toMillis(Math.max(replaceSeconds, REPLACE_SECONDS_MIN));
        return status.members().stream()
                .filter(each -> !each.reachable() && each.silentMillis() >= millis)
                .max(Comparator.comparingLong(ClusterStatus.MemberProgress::silentMillis))
                .map(each -> each.member().name())
                .map(lost -> new Vacancy(status.without(lost), lost));
    }

    boolean isJoining() throws IOException {
        return hasMarker(JOINING);
    }

    void markJoining() throws IOException {
        ChecksummedTextFile.write(files, directory, JOINING, "synap-joining 1\n");
    }

    /** This server leaves the voters, and is promoted again even if it is a spare. */
    void markReturning() throws IOException {
        ChecksummedTextFile.write(files, directory, RETURNING, "synap-returning 1\n");
    }

    /** This server votes. */
    void markPromoted() throws IOException {
        for (String name : List.of(RETURNING, JOINING)) {
            if (hasMarker(name)) {
                files.delete(directory.resolve(name));
            }
        }
        files.syncDirectory(directory);
    }

    private boolean hasMarker(String name) throws IOException {
        return files.exists(directory.resolve(name));
    }
}
