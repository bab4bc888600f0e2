package io.synap.replication.raft;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers or gives up the leadership in Ratis. Stateless; the methods block.
 *
 * <p>A Ratis timeout does not cancel a transfer: a successor that was asked can start its election at any later time. A
 * leader that has resumed writing by then would have to reload its data. After a timeout, the leader therefore steps
 * down at once, while all its operations are committed.
 */
final class RaftLeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(RaftLeadershipTransfer.class);
    private static final long TRANSFER_MILLIS_MAX = 1_000;
    private static final long STEP_DOWN_MILLIS_MAX = 5_000;

    private RaftLeadershipTransfer() {}

    /**
     * Tries to transfer the leadership to each successor in order. Returns whether the member is no longer the leader
     * of this term.
     */
    static boolean run(RaftServer.Division member, long term, List<String> successors) {
        boolean electionRequested = false;
        for (String name : successors) {
            for (RaftPeer peer : member.getRaftConf().getCurrentPeers()) {
                if (ClusterMember.name(peer.getId()).equals(name) && isLeaderInTerm(member.getInfo(), term)) {
                    electionRequested |= tryTransfer(member, peer.getId());
                }
            }
        }
        if (electionRequested && isLeaderInTerm(member.getInfo(), term)) {
            LOG.warn(
                    "no successor has taken over in time, so leader {} of term {} steps down",
                    ClusterMember.name(member.getId()),
                    term);
            stepDown(member);
        }
        return !isLeaderInTerm(member.getInfo(), term);
    }

    /** Returns whether the successor was asked to start an election. Ratis asks it once it has the whole log. */
    private static boolean tryTransfer(RaftServer.Division member, RaftPeerId successor) {
        try {
            sendTransferRequest(member, successor, TRANSFER_MILLIS_MAX);
            return true;
        } catch (IOException e) {
            if (!member.getInfo().isLeader()) {
                // The transfer has timed out, but this member has stepped down. This happens if a slow disk delays
                // storing its vote for the successor.
                return true;
            }
            LOG.warn("the leadership transfer to {} has failed: {}", ClusterMember.name(successor), e.getMessage());
            return String.valueOf(e.getMessage()).contains("TIMED_OUT") && hasWholeLog(member, successor);
        }
    }

    private static boolean hasWholeLog(RaftServer.Division member, RaftPeerId follower) {
        return matchIndexes(member).getOrDefault(ClusterMember.name(follower), -1L)
                >= member.getRaftLog().getNextIndex() - 1;
    }

    /** The last entry on the disk of each other voter, by name; empty unless the member leads. */
    static Map<String, Long> matchIndexes(RaftServer.Division member) {
        // The match indexes and the follower list are both in the order of the log appenders.
        long[] indexes = member.getInfo().getFollowerMatchIndices();
        if (indexes == null) {
            return Map.of();
        }
        List<ServerRpcProto> followers =
                member.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        Map<String, Long> byName = new HashMap<>();
        for (int i = 0; i < Math.min(indexes.length, followers.size()); i++) {
            RaftPeerId follower = RaftPeerId.valueOf(followers.get(i).getId().getId());
            if (member.getRaftConf().getPeer(follower) != null) {
                byName.put(ClusterMember.name(follower), indexes[i]);
            }
        }
        return byName;
    }

    static boolean isLeaderInTerm(DivisionInfo info, long term) {
        return info.isAlive() && info.isLeader() && info.getCurrentTerm() == term;
    }

    /** Steps down without naming a successor. The next election may choose the same member. */
    static void stepDown(RaftServer.Division member) {
        try {
            sendTransferRequest(member, null, STEP_DOWN_MILLIS_MAX);
        } catch (IOException e) {
            LOG.warn("this server cannot step down", e);
        }
    }

    private static void sendTransferRequest(
            RaftServer.Division member, @Nullable RaftPeerId successor, long timeoutMillis) throws IOException {
        RaftClientReply reply = member.getRaftServer()
                .transferLeadership(new TransferLeadershipRequest(
                        ClientId.randomId(),
                        member.getId(),
                        member.getMemberId().getGroupId(),
                        0,
                        successor,
                        timeoutMillis));
        if (!reply.isSuccess()) {
            throw reply.getException();
        }
    }
}
