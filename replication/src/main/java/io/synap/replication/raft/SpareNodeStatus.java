package io.synap.replication.raft;

/**
 * The status of a spare: a non-voting replica that can replace a voter. Immutable.
 *
 * @param reachable whether it has reported to the leader during the last seconds
 * @param lag how many committed entries it lacks at most; -1 if that is not known
 */
public record SpareNodeStatus(ClusterMember member, boolean reachable, long lag, MemberCapabilities capabilities) {
    /** Returns this spare's entry in the cluster status. */
    public ClusterStatus.MemberProgress toMemberProgress() {
        return new ClusterStatus.MemberProgress(member, ClusterStatus.Role.SPARE, reachable, lag, 0);
    }
}
