package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether a non-voting server becomes a voter or stays a spare. Thread-safe.
 *
 * @param spare whether the server is configured as a spare, which replaces lost voters but does not enlarge the group
 * @param replaceSeconds how long a voter must be unreachable before the server replaces it; 0 for never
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

    /** More voters would make every write slower, and not much safer. */
    static final int VOTERS_MAX = 5;

    /**
     * The lower bound of {@code replaceSeconds}. A newly elected leader initially reports all followers as silent for
     * two seconds, so a lower value could replace a healthy voter.
     */
    private static final int REPLACE_SECONDS_MIN = 5;

    /**
     * Returns the vacancy that this server can fill, if any. A replacement is recorded in the data directory.
     *
     * @param status a cluster status that does not list this server
     * @throws IOException if the leader does not respond
     */
    public Optional<Vacancy> vacancy(RaftGroupClient group, String self, ClusterStatus status) throws IOException {
        return status.leader().isEmpty()
                ? Optional.empty()
                : vacancy(
                        status, () -> MatchIndexes.fetch(group, status.leader()).wasRemovedBySpare(self));
    }

    Optional<Vacancy> vacancy(ClusterStatus status, ReplacementCheck replacement) throws IOException {
        List<ClusterMember> voters = status.voters();
        // The reachable voters must be a quorum before and after the change, so that availability does not depend on
        // the new voter.
        long reachable = status.members().stream()
                .filter(ClusterStatus.MemberProgress::reachable)
                .count();
        int voterCountToRestore = MemberStateMachine.voterCountToRestore(files, directory);
        if (voterCountToRestore > 0 && reachable >= voterCountToRestore) {
            // The lost voter has returned, or another spare has replaced it.
            MemberStateMachine.cancelReplacement(files, directory);
        }
        // Enlarge the group to finish a replacement, for a voter that rejoins after losing its data, or for a server
        // that is not configured as a spare. If a spare has replaced the latter, it is added only to make the number of
        // voters odd.
        if (voters.size() < Math.max(VOTERS_MAX, voterCountToRestore)
                && (voters.size() == 1 || 2 * reachable > voters.size() + 1)
                && (voters.size() < voterCountToRestore
                        || MemberStateMachine.isReturning(files, directory)
                        || (!spare && (voters.size() % 2 == 0 || !replacement.wasReplaced())))) {
            return Optional.of(new Vacancy(voters, ""));
        }
        // Otherwise replace the voter that has been unreachable the longest, provided that a quorum is reachable.
        if (replaceSeconds == 0 || 2 * reachable <= voters.size()) {
            return Optional.empty();
        }
        long millis = TimeUnit.SECONDS.toMillis(Math.max(replaceSeconds, REPLACE_SECONDS_MIN));
        Optional<Vacancy> vacancy = status.members().stream()
                .filter(progress -> !progress.reachable() && progress.silentMillis() >= millis)
                .max(Comparator.comparingLong(ClusterStatus.MemberProgress::silentMillis))
                .map(progress -> progress.member().name())
                .map(lost -> new Vacancy(status.votersExcept(lost), lost));
        if (vacancy.isPresent() && voters.size() > voterCountToRestore) {
            // Every spare records the count, so that it can finish the replacement if another spare removes the voter
            // and then fails. The count never decreases, because replacements can overlap.
            MemberStateMachine.markReplacing(files, directory, voters.size());
        }
        return vacancy;
    }
}
