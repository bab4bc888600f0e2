package io.synap.replication.raft;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.GroupInfoReply;

/**
 * The leader, term and member progress of a Raft cluster at one moment. Immutable.
 *
 * @param leader the name of the leader; empty if none is known
 * @param term the highest known Raft term
 */
public record ClusterStatus(String leader, long term, List<MemberProgress> members) {
    /** A member's role in its cluster. */
    public enum Role {
        LEADER,
        /** A member that votes and counts towards the quorum. */
        VOTER,
        /** A member that only receives data. */
        LEARNER,
        /** A replica of a member that can replace a voter. */
        SPARE
    }

    /**
     * The replication progress of one member.
     *
     * @param reachable whether it responded to this status query, or to the leader within the last seconds
     * @param lag the number of committed entries that it has not applied; -1 if unknown
     * @param silentMillis the time since it last responded to the leader; 0 if unknown
     */
    public record MemberProgress(ClusterMember member, Role role, boolean reachable, long lag, long silentMillis) {}

    /** The leader that a follower names is ignored if the follower has not heard from it for this long. */
    private static final long LEADER_SILENT_MILLIS_MAX = 3_000;
    /**
     * The silence after which a member counts as unreachable. It equals the longest election timeout, because a freshly
     * elected leader reports that much silence for members that have not responded yet.
     */
    private static final long MEMBER_SILENT_MILLIS_MAX = 2_000;

    /** The member with this name. */
    public Optional<MemberProgress> member(String name) {
        return members.stream()
                .filter(progress -> progress.member().name().equals(name))
                .findFirst();
    }

    /** The members that vote. */
    public List<ClusterMember> voters() {
        return members.stream()
                .filter(progress -> progress.role() == Role.LEADER || progress.role() == Role.VOTER)
                .map(MemberProgress::member)
                .toList();
    }

    /** Returns the voters, except for the one with this name. */
    public List<ClusterMember> votersExcept(String excludedName) {
        return voters().stream()
                .filter(progress -> !progress.name().equals(excludedName))
                .toList();
    }

    /** The same status with these spares after the members. */
    public ClusterStatus withSpares(List<SpareNodeStatus> spares) {
        return new ClusterStatus(
                leader,
                term,
                Stream.concat(members.stream(), spares.stream().map(SpareNodeStatus::toMemberProgress))
                        .toList());
    }

    /** The candidates for a leadership transfer, the most up-to-date first. */
    public List<String> successors() {
        return members.stream()
                .filter(progress -> progress.role() == Role.VOTER && progress.reachable())
                .sorted(Comparator.comparingLong(MemberProgress::lag))
                .map(progress -> progress.member().name())
                .toList();
    }

    /** Combines the replies of one or more members into a status. */
    static ClusterStatus of(Collection<GroupInfoReply> replies) {
        // Trust the reply with the highest term, because a partitioned former leader can still claim to lead.
        GroupInfoReply newestReply = replies.stream()
                .max(Comparator.comparingLong(ClusterStatus::termOf).thenComparing(ClusterStatus::isLeader))
                .orElseThrow();
        long commitIndex = replies.stream()
                .flatMap(reply -> reply.getCommitInfos().stream())
                .mapToLong(CommitInfoProto::getCommitIndex)
                .max()
                .orElse(-1);
        RaftConfigurationProto configuration =
                newestReply.getConf().orElseGet(RaftConfigurationProto::getDefaultInstance);
        String leader = leader(newestReply.getRoleInfoProto());
        List<MemberProgress> states = new ArrayList<>();
        for (RaftPeerProto peer : configuration.getPeersList()) {
            Role role = ClusterMember.name(peer).equals(leader) ? Role.LEADER : Role.VOTER;
            states.add(progressOf(peer, role, newestReply, replies, commitIndex));
        }
        for (RaftPeerProto peer : configuration.getListenersList()) {
            states.add(progressOf(peer, Role.LEARNER, newestReply, replies, commitIndex));
        }
        states.sort(Comparator.comparing(progress -> progress.member().name()));
        return new ClusterStatus(leader, termOf(newestReply), List.copyOf(states));
    }

    private static MemberProgress progressOf(
            RaftPeerProto peer,
            Role role,
            GroupInfoReply newestReply,
            Collection<GroupInfoReply> replies,
            long commitIndex) {
        String name = ClusterMember.name(peer);
        OptionalLong silentMillis = newestReply.getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                .filter(follower -> ClusterMember.name(follower.getId()).equals(name))
                .mapToLong(ServerRpcProto::getLastRpcElapsedTimeMs)
                .min();
        boolean respondedRecently = silentMillis.orElse(Long.MAX_VALUE) < MEMBER_SILENT_MILLIS_MAX;
        OptionalLong appliedIndex = replies.stream()
                .filter(reply -> isFrom(reply, name))
                .mapToLong(reply -> reply.getLogInfoProto().getApplied().getIndex())
                .findFirst();
        OptionalLong memberCommitIndex = newestReply.getCommitInfos().stream()
                .filter(commitInfo -> ClusterMember.name(commitInfo.getServer()).equals(name))
                .mapToLong(CommitInfoProto::getCommitIndex)
                .findFirst();
        // Prefer the applied index from the member's own reply. If it did not reply, use its last known commit index.
        long progressIndex = appliedIndex.orElse(memberCommitIndex.orElse(-1));
        return new MemberProgress(
                new ClusterMember(name, peer.getAddress()),
                role,
                respondedRecently || appliedIndex.isPresent(),
                progressIndex < 0 ? -1 : Math.max(0, commitIndex - progressIndex),
                silentMillis.orElse(0));
    }

    private static String leader(RoleInfoProto role) {
        if (role.getRole() == RaftPeerRole.LEADER) {
            return ClusterMember.name(role.getSelf());
        }
        ServerRpcProto leaderRpc = role.getFollowerInfo().getLeaderInfo();
        return leaderRpc.hasId() && leaderRpc.getLastRpcElapsedTimeMs() < LEADER_SILENT_MILLIS_MAX
                ? ClusterMember.name(leaderRpc.getId())
                : "";
    }

    private static boolean isFrom(GroupInfoReply reply, String name) {
        return ClusterMember.name(reply.getRoleInfoProto().getSelf()).equals(name);
    }

    private static boolean isLeader(GroupInfoReply reply) {
        return reply.getRoleInfoProto().getRole() == RaftPeerRole.LEADER;
    }

    /**
     * Returns the highest term in a reply. Only a leader reports its current term, and a follower's log is empty after
     * it has installed a snapshot.
     */
    private static long termOf(GroupInfoReply reply) {
        return Stream.of(
                        reply.getRoleInfoProto().getLeaderInfo().getTerm(),
                        reply.getLogInfoProto().getLastEntry().getTerm(),
                        reply.getLogInfoProto().getLastSnapshot().getTerm())
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }
}
