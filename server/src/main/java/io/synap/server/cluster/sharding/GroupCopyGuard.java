package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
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
 * Keeps a copy of a shard group from acting as the original. Thread-safe; its methods block.
 *
 * <p>A copy has the cluster id, the group number and the peers' addresses of its original. So before a node sends anything else to another
 * group, it reads that group's status. That group <em>recognizes</em> this one if it lists it with the address of a present member. Until
 * then no other RPC is sent, and its leader stays unknown, so that no client is forwarded or redirected to it.
 *
 * <p>A record keeps the result with the id of the Raft group. So it outlasts a replacement of all members, but neither a restore nor a quorum
 * recovery, which bootstrap another Raft group.
 */
final class GroupCopyGuard {
    /** The node does not know the members of its own group yet. */
    static final class UndecidedException extends IOException {
        UndecidedException() {
            super("this member waits for the leader of its own group");
        }
    }

    static final String RECORD = "recognized-by";

    private static final Logger LOG = LoggerFactory.getLogger(GroupCopyGuard.class);

    private final ShardLeaderClientFactory clients;
    private final DataNode node;
    private final GroupRecognition recognition;

    GroupCopyGuard(ShardLeaderClientFactory clients) {
        this.clients = clients;
        this.node = clients.node();
        this.recognition = node.groups().recognition();
    }

    /**
     * Returns if an RPC may be sent to a group.
     *
     * @throws IOException a {@link RpcRefusedException} if this group is a copy
     */
    void admit(int group, String kind, ShardLeaderClient client) throws IOException {
        if (recognition.isRecognizedBy(group) || group == clients.topology().self()) {
            return;
        }
        if (isStored(group)) {
            recognition.recognizedBy(group);
            return;
        }
        // Only polls ask again. The answer changes if an operator adds the copy in place of its original.
        boolean isPoll = kind.equals(ShardGroupStatus.REQUEST);
        if (recognition.isCopy() && !isPoll) {
            throw new RpcRefusedException(recognition.notice());
        }
        if (node.role() != ReplicationRole.PRIMARY
                && Objects.requireNonNull(node.leadership()).leader() == null) {
            throw new UndecidedException();
        }
        check(group, client.fetchStatusUnguarded().topology());
        if (!isPoll && !recognition.isRecognizedBy(group)) {
            throw new IOException("group " + clients.topology().self() + " does not belong to the cluster");
        }
    }

    /**
     * Compares the members of this group with the topology of another one. That lacks this group after its removal, and for a moment after
     * its addition; then the own topology can still show that this is a copy.
     *
     * @throws RpcRefusedException if this group is a copy
     */
    void check(int group, ClusterTopology its) throws RpcRefusedException {
        if (recognition.isRecognizedBy(group)) {
            return;
        }
        ClusterTopology own = clients.topology();
        boolean isListed = its.members().containsKey(own.self());
        List<ClusterMember> original = (isListed ? its : own).members().get(own.self());
        if (original != null && !sharesAddress(original, clients.members(own.self()))) {
            String notice = own.describeCopy("the original is at " + ClusterTopology.print(original));
            if (recognition.rejectedBy(group, notice)) {
                LOG.warn("{}", notice);
            }
            throw new RpcRefusedException(notice);
        }
        if (isListed) {
            recognition.recognizedBy(group);
        }
    }

    /** Host names are resolved only if no address is spelled the same. */
    private static boolean sharesAddress(List<ClusterMember> listed, List<ClusterMember> present) {
        return sharesAny(listed, present, ClusterMember::address)
                || sharesAny(listed, present, member -> new InetSocketAddress(member.host(), member.port()));
    }

    private static <T> boolean sharesAny(
            List<ClusterMember> listed, List<ClusterMember> present, Function<ClusterMember, T> address) {
        return listed.stream()
                .map(address)
                .anyMatch(present.stream().map(address).toList()::contains);
    }

    /** Lets the leader store the groups that have recognized this one. */
    void store(ShardMigrationCommitter writer) throws IOException, InterruptedException {
        List<Integer> others = node.groups().others();
        if (node.role() == ReplicationRole.PRIMARY
                && others.stream().anyMatch(group -> recognition.isRecognizedBy(group) && !isStored(group))) {
            writer.storeRecord(
                    RECORD,
                    others.stream()
                            .filter(group -> recognition.isRecognizedBy(group) || isStored(group))
                            .map(String::valueOf)
                            .collect(Collectors.joining(" ", clients.own().id() + " ", "")));
        }
    }

    private boolean isStored(int group) {
        List<String> words = List.of(ShardGroupNameRegistry.read(node, RECORD).split(" ", -1));
        return words.getFirst().equals(clients.own().id()) && words.contains(String.valueOf(group));
    }
}
