package io.synap.server.cluster.sharding;

import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.TopologyRpcs.PlaceNodeRequest;
import io.synap.server.cluster.sharding.TopologyRpcs.RegisterGroupRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Calls the {@link ShardGroupNameRegistry}, which runs on the leader of shard group 1 and maps group names to their
 * members. It uses the Raft ports, and also works for a node that belongs to no group yet. Its methods block.
 */
public final class ShardGroupNameClient {
    /**
     * The group that a node is assigned to.
     *
     * @param bootstraps whether these members must bootstrap the group, which may not exist yet
     */
    public record Placement(List<ClusterMember> members, boolean bootstraps) {}

    /**
     * The system record that marks this group as registered. A group never registers twice, because that would undo its
     * removal.
     */
    static final String REGISTERED_RECORD = "registered-group-name";

    private final RaftGroupClient raftClient;
    private final List<ClusterMember> firstGroup;

    private ShardGroupNameClient(RaftGroupClient raftClient, List<ClusterMember> firstGroup) {
        this.raftClient = raftClient;
        this.firstGroup = firstGroup;
    }

    /**
     * Finds group 1, and returns a client for it.
     *
     * @param raftClient supplies this node's certificates
     * @param candidates nodes that claim to belong to group 1
     * @throws IOException unless exactly one group among the candidates has a leader that confirms the claim
     */
    public static ShardGroupNameClient find(RaftGroupClient raftClient, List<ClusterMember> candidates)
            throws IOException {
        List<List<ClusterMember>> foundGroups = new ArrayList<>();
        List<ClusterMember> seenVoters = new ArrayList<>();
        IOException failure = new IOException("no leader of group 1 answers at " + ClusterTopology.encode(candidates)
                + "; check these Raft addresses and the certificates. Discovery bootstraps no cluster: its first"
                + " members need cluster.nodes");
        for (ClusterMember candidate : candidates) {
            try {
                if (!seenVoters.contains(candidate)) {
                    List<ClusterMember> voters = requireMembers(
                                    call(raftClient, List.of(candidate), TopologyRpcs.FIRST_GROUP, NoBody.INSTANCE))
                            .members();
                    if (Collections.disjoint(seenVoters, voters)) {
                        foundGroups.add(voters);
                    }
                    seenVoters.addAll(voters);
                }
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        if (foundGroups.size() > 1) {
            throw new IOException("several clusters have this grid.cluster and the group main: " + foundGroups
                    + "; give each its own name");
        }
        if (foundGroups.isEmpty()) {
            throw failure;
        }
        return new ShardGroupNameClient(raftClient, foundGroups.getFirst());
    }

    /** The voters of group 1. */
    public List<ClusterMember> firstGroup() {
        return firstGroup;
    }

    /**
     * Requests the members of the named group for this node.
     *
     * @throws IOException if the node cannot be assigned to the group yet; the message says why
     */
    public Placement requestPlacement(String group, ClusterMember self) throws IOException {
        return requireMembers(call(raftClient, firstGroup, TopologyRpcs.PLACE_NODE, new PlaceNodeRequest(group, self)));
    }

    /** Whether the group of this node has completed {@link #register}. */
    public static boolean isRegistered(DataNode node) {
        return !ShardGroupNameRegistry.readRecord(node, REGISTERED_RECORD).isEmpty();
    }

    /** Adds the group that this node leads to the cluster, under a name. */
    public void register(String group, DataNode node) throws IOException, InterruptedException {
        if (node.groups().ownGroup() != ShardGroupTopology.FIRST) {
            // Send a status request only to run the GroupCopyGuard check. It fails for a group that runs on copied
            // data, whose registration would replace the addresses of the original group.
            try (ShardLeaderClient firstGroupClient =
                    new ShardLeaderClientFactory(node, raftClient).leaderClient(ShardGroupTopology.FIRST)) {
                var _ = ShardGroupStatus.fetch(firstGroupClient);
            }
        }
        // The empty name excludes no member.
        RegisterGroupRequest request = new RegisterGroupRequest(
                group, raftClient.otherMembers(""), ShardGroupNameRegistry.storedGroupNumber(node));
        var _ = call(raftClient, firstGroup, TopologyRpcs.REGISTER_GROUP, request);
        ShardGroupNameRegistry.writeRecord(node, REGISTERED_RECORD, group);
    }

    private static Placement requireMembers(Placement placement) throws IOException {
        if (placement.members().isEmpty()) {
            throw new IOException("group 1 does not know the members of the group yet");
        }
        return placement;
    }

    /** Sends an RPC without a cluster ID; only group 1 accepts such a request. */
    private static <Q, R> R call(
            RaftGroupClient raftClient, List<ClusterMember> members, ShardGroupRpc<Q, R> rpc, Q request)
            throws IOException {
        try (ShardLeaderClient client = new ShardLeaderClient(
                raftClient,
                ShardGroupTopology.FIRST,
                () -> members,
                () -> ClusterTopology.of(""),
                ShardLeaderClientFactory.TIMEOUT)) {
            return client.call(rpc, request);
        } catch (SynapException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
