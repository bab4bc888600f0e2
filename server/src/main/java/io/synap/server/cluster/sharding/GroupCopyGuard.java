package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.GroupRecognition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a copy of a shard group, such as a backup restored at other addresses, from acting as the original.
 * Thread-safe; its methods block.
 *
 * <p>A copy has the same cluster ID, group number and peer addresses as its original. A node therefore fetches a peer
 * group's status before it sends that peer any other RPC. The peer <em>recognizes</em> this group if its topology lists
 * the address of one of this group's current members. Until then the peer's leader stays unknown, so no client is
 * forwarded or redirected to it.
 *
 * <p>The result is stored in a system record with the Raft group ID. It survives the replacement of all members, but
 * not a restore or a quorum recovery, which bootstrap a different Raft group.
 */
final class GroupCopyGuard {
    /** The node does not know the members of its own group yet. */
    static final class UndecidedException extends IOException {
        UndecidedException() {
            super("this member waits for the leader of its own group");
        }
    }

    /**
     * The system record that holds the Raft group ID and the numbers of the recognizing groups, separated by spaces.
     */
    static final String RECORD = "recognized-by";

    private static final Logger LOG = LoggerFactory.getLogger(GroupCopyGuard.class);

    private final ShardLeaderClientFactory clientFactory;
    private final DataNode node;
    private final GroupRecognition recognition;

    GroupCopyGuard(ShardLeaderClientFactory clientFactory) {
        this.clientFactory = clientFactory;
        this.node = clientFactory.node();
        this.recognition = node.groups().recognition();
    }

    /**
     * Checks that an RPC may be sent to a group.
     *
     * @throws IOException if it may not; an {@link RpcRefusedException} if this group is a copy
     */
    void admit(int group, ShardGroupRpc<?, ?> rpc, ShardLeaderClient client) throws IOException {
        if (recognition.isRecognizedBy(group)
                || group == clientFactory.topology().self()) {
            return;
        }
        if (isRecognitionStored(group)) {
            recognition.markRecognizedBy(group);
            return;
        }
        // A group that is known to be a copy still sends status polls, and so repeats the check. The result changes if
        // an operator adds the copy in place of the original.
        boolean isPoll = rpc.equals(TopologyRpcs.STATUS);
        if (recognition.isCopy() && !isPoll) {
            throw new RpcRefusedException(recognition.notice());
        }
        // Without a leader, this node's member list may be outdated and cannot be compared.
        if (node.role() != ReplicationRole.PRIMARY
                && Objects.requireNonNull(node.leaderTracker()).leader() == null) {
            throw new UndecidedException();
        }
        check(group, client.fetchStatusUnguarded().topology());
        if (!isPoll && !recognition.isRecognizedBy(group)) {
            throw new IOException("group " + clientFactory.topology().self() + " does not belong to the cluster");
        }
    }

    /**
     * Compares this group's members with those in a peer's topology. If the peer does not list this group, as after its
     * removal or just after its addition, the local topology is used, which can still reveal a copy.
     *
     * @throws RpcRefusedException if this group is a copy
     */
    void check(int group, ClusterTopology peerTopology) throws RpcRefusedException {
        if (recognition.isRecognizedBy(group)) {
            return;
        }
        ClusterTopology ownTopology = clientFactory.topology();
        boolean isListed = peerTopology.members().containsKey(ownTopology.self());
        List<ClusterMember> listedMembers =
                (isListed ? peerTopology : ownTopology).members().get(ownTopology.self());
        if (listedMembers != null && !sharesAddress(listedMembers, clientFactory.members(ownTopology.self()))) {
            String notice = ownTopology.describeCopy("the original is at " + ClusterTopology.encode(listedMembers));
            if (recognition.markRejectedBy(group, notice)) {
                LOG.warn("{}", notice);
            }
            throw new RpcRefusedException(notice);
        }
        if (isListed) {
            recognition.markRecognizedBy(group);
        }
    }

    /** Whether the lists have an address in common. Host names are resolved only if no address matches literally. */
    private static boolean sharesAddress(List<ClusterMember> listed, List<ClusterMember> current) {
        return sharesAny(listed, current, ClusterMember::address)
                || sharesAny(listed, current, member -> new InetSocketAddress(member.host(), member.port()));
    }

    private static <T> boolean sharesAny(
            List<ClusterMember> listed, List<ClusterMember> current, Function<ClusterMember, T> address) {
        return listed.stream()
                .map(address)
                .anyMatch(current.stream().map(address).toList()::contains);
    }

    /** Stores which groups have recognized this group. Does nothing unless this node is the leader. */
    void store(ShardMigrationCommitter committer) throws IOException, InterruptedException {
        List<Integer> others = node.groups().otherGroups();
        if (node.role() == ReplicationRole.PRIMARY
                && others.stream()
                        .anyMatch(group -> recognition.isRecognizedBy(group) && !isRecognitionStored(group))) {
            committer.storeRecord(
                    RECORD,
                    others.stream()
                            .filter(group -> recognition.isRecognizedBy(group) || isRecognitionStored(group))
                            .map(String::valueOf)
                            .collect(Collectors.joining(
                                    " ", clientFactory.raftClient().clusterIdText() + " ", "")));
        }
    }

    private boolean isRecognitionStored(int group) {
        List<String> fields =
                List.of(ShardGroupNameRegistry.readRecord(node, RECORD).split(" ", -1));
        return fields.getFirst().equals(clientFactory.raftClient().clusterIdText())
                && fields.contains(String.valueOf(group));
    }
}
