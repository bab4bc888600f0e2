package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.core.node.DataNode;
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
        return new ShardLeaderClient(own, group, () -> members(group), this::topology, timeout);
    }

    ShardLeaderClient of(int group) {
        return of(group, TIMEOUT);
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
