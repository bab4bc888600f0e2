package io.synap.server.cluster.sharding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Creates clients for the shard groups of the cluster, including this node's own group. Thread-safe.
 *
 * @param raftClient the client for this node's own Raft group
 * @param topologyText supplies the encoded current {@link ClusterTopology}
 */
public record ShardLeaderClientFactory(DataNode node, RaftGroupClient raftClient, Supplier<String> topologyText) {

    /** The default timeout. Some requests wait for a commit, or until a shard is loaded. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    public ShardLeaderClientFactory(DataNode node, RaftGroupClient raftClient) {
        this(node, raftClient, () -> node.groups().topologyRecord());
    }

    /** A client for the leader of a group. The caller closes it. */
    public ShardLeaderClient leaderClient(int group, Duration timeout) {
        return new ShardLeaderClient(raftClient, group, () -> members(group), this::topology, timeout)
                .guardedBy(new GroupCopyGuard(this), node.groups());
    }

    ShardLeaderClient leaderClient(int group) {
        return leaderClient(group, TIMEOUT);
    }

    /**
     * Returns a client for the members of a group, even if it has no leader. It blocks unless the group is this node's
     * own.
     *
     * @throws SynapException INVALID_ARGUMENT if there is no such group
     * @throws IOException if none of the group's members responds, or this node belongs to a copy of a group
     */
    public RaftGroupClient discover(int group) throws IOException {
        if (group == node.groups().ownGroup()) {
            return raftClient;
        }
        List<ClusterMember> knownMembers = members(group);
        if (knownMembers.isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "the cluster has no group " + group);
        }
        if (node.groups().recognition().isCopyFor(group)) {
            throw new RpcRefusedException(node.groups().recognition().notice());
        }
        IOException failure = new IOException("no member of group " + group + " answers");
        RaftGroupClient groupClient = new HedgedDiscovery(raftClient, knownMembers, failure::addSuppressed).next();
        if (groupClient == null) {
            throw failure;
        }
        return groupClient;
    }

    ClusterTopology topology() {
        return ClusterTopology.of(topologyText.get());
    }

    /** The members of a group; none if there is no such group. */
    List<ClusterMember> members(int group) {
        ClusterTopology topology = topology();
        return group == topology.self()
                ? raftClient.otherMembers("")
                : topology.members().getOrDefault(group, List.of());
    }
}
