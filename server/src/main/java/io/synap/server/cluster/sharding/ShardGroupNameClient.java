package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Calls the {@link ShardGroupNameRegistry} over the Raft links, also for a node that belongs to no group. Its methods block. */
public final class ShardGroupNameClient {
    /**
     * The group that a node belongs in.
     *
     * @param bootstraps whether the members are the founders of a group that may not exist yet
     */
    public record Placement(List<ClusterMember> members, boolean bootstraps) {}

    /** A registered group never registers again, because that would undo its removal. */
    private static final String REGISTERED = "registered-group-name";

    private final RaftGroupClient own;
    private final List<ClusterMember> firstGroup;

    private ShardGroupNameClient(RaftGroupClient own, List<ClusterMember> firstGroup) {
        this.own = own;
        this.firstGroup = firstGroup;
    }

    /**
     * Finds group 1.
     *
     * @param own has the certificates of this node
     * @param candidates nodes that say that they belong to it
     * @throws IOException unless exactly one group among them has a leader that confirms this
     */
    public static ShardGroupNameClient find(RaftGroupClient own, List<ClusterMember> candidates) throws IOException {
        List<List<ClusterMember>> confirmed = new ArrayList<>();
        List<ClusterMember> covered = new ArrayList<>();
        IOException failure = new IOException("no leader of group 1 answers at " + ClusterTopology.print(candidates)
                + "; check these Raft addresses and the certificates. Discovery bootstraps no cluster: its first"
                + " members need cluster.nodes");
        for (ClusterMember candidate : candidates) {
            try {
                if (!covered.contains(candidate)) {
                    List<ClusterMember> voters = placement(
                                    call(own, List.of(candidate), ShardGroupNameRegistry.FIRST_GROUP, Body.NONE))
                            .members();
                    if (Collections.disjoint(covered, voters)) {
                        confirmed.add(voters);
                    }
                    covered.addAll(voters);
                }
            } catch (IOException unsuitable) {
                failure.addSuppressed(unsuitable);
            }
        }
        if (confirmed.size() > 1) {
            throw new IOException("several clusters have this grid.cluster and the group main: " + confirmed
                    + "; give each its own name");
        }
        if (confirmed.isEmpty()) {
            throw failure;
        }
        return new ShardGroupNameClient(own, confirmed.getFirst());
    }

    /** The voters of group 1. */
    public List<ClusterMember> firstGroup() {
        return firstGroup;
    }

    /** @throws IOException if the group has no place for the node yet; the message says why */
    public Placement place(String group, ClusterMember self) throws IOException {
        return placement(call(own, firstGroup, ShardGroupNameRegistry.PLACE, out -> {
            out.writeUTF(group);
            out.writeUTF(self.toString());
        }));
    }

    /** Whether the group of this node has completed {@link #register}. */
    public static boolean isRegistered(DataNode node) {
        return !ShardGroupNameRegistry.read(node, REGISTERED).isEmpty();
    }

    /** Adds the group that this node leads to the cluster, under a name. */
    public void register(String group, DataNode node) throws IOException, InterruptedException {
        if (node.groups().self() != ShardGroupTopology.FIRST) {
            // This fails for a copy, whose registration would replace the addresses of its original.
            try (ShardLeaderClient first = new ShardLeaderClientFactory(node, own).of(ShardGroupTopology.FIRST)) {
                var _ = ShardGroupStatus.fetch(first);
            }
        }
        var _ = call(own, firstGroup, ShardGroupNameRegistry.REGISTER, out -> {
            out.writeUTF(group);
            out.writeUTF(ClusterTopology.print(own.others("")));
            out.writeInt(ShardGroupNameRegistry.storedNumber(node));
        });
        ShardGroupNameRegistry.write(node, REGISTERED, group);
    }

    private static Placement placement(DataInputStream in) throws IOException {
        String members = in.readUTF();
        if (members.isEmpty()) {
            throw new IOException("group 1 does not know the members of the group yet");
        }
        return new Placement(ClusterTopology.members(members), in.readBoolean());
    }

    /** Without a cluster id, which only group 1 accepts. */
    private static DataInputStream call(RaftGroupClient own, List<ClusterMember> members, String kind, Body body)
            throws IOException {
        try (ShardLeaderClient client = new ShardLeaderClient(
                own,
                ShardGroupTopology.FIRST,
                () -> members,
                () -> ClusterTopology.of(""),
                ShardLeaderClientFactory.TIMEOUT)) {
            DataInputStream response = client.call(kind, body);
            // See ShardGroupRpcClient.on.
            if (!response.readUTF().isEmpty()) {
                throw new IOException(ShardGroupRpcCodec.text(response));
            }
            return response;
        }
    }
}
