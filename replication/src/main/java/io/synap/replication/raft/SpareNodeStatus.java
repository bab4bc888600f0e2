package io.synap.replication.raft;

import java.util.Optional;

/**
 * The status of a spare: a non-voting replica that can replace a voter. A member reports in the same way while it is
 * in a full sync. Immutable.
 *
 * @param reachable whether it has reported to the leader during the last seconds
 * @param lag how many committed entries it lacks at most; -1 if that is not known
 * @param fullSync empty if it stands by, or does not report its progress
 */
public record SpareNodeStatus(
        ClusterMember member,
        boolean reachable,
        long lag,
        MemberCapabilities capabilities,
        Optional<FullSyncProgress> fullSync) {
    /** The status of a spare that reports no full sync. */
    public SpareNodeStatus(ClusterMember member, boolean reachable, long lag, MemberCapabilities capabilities) {
        this(member, reachable, lag, capabilities, Optional.empty());
    }

    /** Returns this spare's entry in the cluster status. */
    public ClusterStatus.MemberProgress toMemberProgress() {
        return new ClusterStatus.MemberProgress(member, ClusterStatus.Role.SPARE, reachable, lag, 0);
    }
}
