package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.client.RaftClient;

/**
 * The persistent RPC connection of a spare (a non-voting standby server) to the presumed leader. Confined to one
 * thread.
 */
public final class SpareToLeaderConnection implements Closeable {
    private final RaftGroupClient group;
    private final ClusterMember leader;
    private final RaftClient client;

    /** @throws IllegalArgumentException if no member has this name */
    public SpareToLeaderConnection(RaftGroupClient group, String name) {
        this.group = group;
        this.leader = group.member(name);
        this.client = group.newRatisClient(name, RaftGroupClient.RPC_TIMEOUT);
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
        return call(raftClient -> RaftGroupClient.send(raftClient, leader, request));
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
