package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.client.RaftClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The persistent RPC connection of a spare (a non-voting standby server) to the presumed leader. Confined to one
 * thread.
 */
public final class SpareToLeaderConnection implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SpareToLeaderConnection.class);

    private final RaftGroupClient group;
    private final ClusterMember leader;
    private final RaftClient client;

    /** @throws IllegalArgumentException if no member has this name */
    private SpareToLeaderConnection(RaftGroupClient group, String name) {
        this.group = group;
        this.leader = group.member(name);
        this.client = group.newRatisClient(name, RaftGroupClient.RPC_TIMEOUT);
    }

    /**
     * Finds the leader and connects to it. The client adopts the cluster's voters as its members.
     *
     * @param knowsCluster whether the client has the cluster's id; otherwise it learns it from any member that responds
     * @throws IOException if no other server leads
     */
    public static SpareToLeaderConnection open(RaftGroupClient group, String self, boolean knowsCluster)
            throws IOException {
        for (ClusterMember other : knowsCluster ? List.<ClusterMember>of() : group.otherMembers(self)) {
            try {
                if (group.discoverAndAdoptCluster(other) == RaftGroupClient.BootstrapStage.EXISTS) {
                    break;
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", other.name(), e);
            }
        }
        ClusterStatus status = group.fetchClusterStatus();
        if (status.member(status.leader()).isEmpty() || status.leader().equals(self)) {
            throw new IOException("the cluster has no leader");
        }
        group.setMembers(status);
        return new SpareToLeaderConnection(group, status.leader());
    }

    public ClusterMember leader() {
        return leader;
    }

    /** Fetches the cluster status as the presumed leader sees it. */
    public ClusterStatus status() throws IOException {
        return call(raftClient -> ClusterStatus.of(List.of(raftClient
                .getGroupManagementApi(leader.id())
                .info(group.raftGroup().getGroupId()))));
    }

    /** Fetches the leader's own status. */
    public MemberStatus memberStatus() throws IOException {
        return MembershipRpcCodec.fromProto(
                send(MembershipRpcCodec.STATUS_REQUEST).getStatus());
    }

    /** Sends the heartbeat of a spare; returns all spares that the leader knows. */
    public List<SpareNodeStatus> heartbeat(SpareNodeStatus self) throws IOException {
        return MembershipRpcCodec.fromProto(
                send(MembershipRpcCodec.sparesRequest(List.of(self))).getSpares());
    }

    private MemberResponse send(MemberRequest request) throws IOException {
        return call(raftClient -> group.send(raftClient, leader, request));
    }

    private <T> T call(RaftGroupClient.ClientRpc<T> rpc) throws IOException {
        try {
            return rpc.call(client);
        } catch (RuntimeException e) { // The gRPC transport reports some failures as unchecked exceptions.
            throw new IOException(leader.name() + " does not answer", e);
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
