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
 * Opens clients for the groups of the cluster, the own one included. Thread-safe.
 *
 * @param topologyText the text of the current {@link ClusterTopology}
 */
public record ShardLeaderClientFactory(DataNode node, RaftGroupClient own, Supplier<String> topologyText) {

    /** For most requests. Some wait for a commit, or until a shard is loaded. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    public ShardLeaderClientFactory(DataNode node, RaftGroupClient own) {
        this(node, own, () -> node.groups().list());
    }

    /** A client for the leader of a group. The caller closes it. */
    public ShardLeaderClient of(int group, Duration timeout) {
        return new ShardLeaderClient(own, group, () -> members(group), this::topology, timeout)
                .guardedBy(new GroupCopyGuard(this));
    }

    ShardLeaderClient of(int group) {
        return of(group, TIMEOUT);
    }

    /**
     * A client for the members of a group. It blocks for another group, and works while that has no leader.
     *
     * @throws SynapException INVALID_ARGUMENT if there is no such group
     * @throws IOException if none of its members answers, or this node is a copy
     */
    public RaftGroupClient discover(int group) throws IOException {
        if (group == node.groups().self()) {
            return own;
        }
        List<ClusterMember> known = members(group);
        if (known.isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "the cluster has no group " + group);
        }
        if (node.groups().recognition().isCopyFor(group)) {
            throw new RpcRefusedException(node.groups().recognition().notice());
        }
        RaftGroupClient other = own.other(known);
        IOException silent = new IOException("no member of group " + group + " answers");
        for (ClusterMember each : known) {
            try {
                if (other.discover(each) == RaftGroupClient.BootstrapStage.EXISTS) {
                    return other;
                }
            } catch (IOException | IllegalArgumentException unreachable) { // the latter if it is no member any more
                silent.addSuppressed(unreachable);
            }
        }
        throw silent;
    }

    ClusterTopology topology() {
        return ClusterTopology.of(topologyText.get());
    }

    /** The members of a group; none if there is no such group. */
    List<ClusterMember> members(int group) {
        ClusterTopology list = topology();
        return group == list.self() ? own.others("") : list.members().getOrDefault(group, List.of());
    }
}
