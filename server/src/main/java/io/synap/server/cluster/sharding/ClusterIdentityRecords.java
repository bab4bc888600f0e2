package io.synap.server.cluster.sharding;

import io.synap.protocol.oplog.Bytes;
import io.synap.replication.doctor.ShardMetadataReader;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** The system records that tie data to one cluster: its id, and the numbers, names and addresses of its groups. Stateless. */
public final class ClusterIdentityRecords {
    private static final Set<String> NAMES = Set.of(
            ClusterTopology.RECORD,
            GroupCopyGuard.RECORD,
            RestoredGroupFence.RECORD,
            ShardGroupNameClient.REGISTERED_RECORD);

    private ClusterIdentityRecords() {}

    public static boolean contains(String name) {
        return NAMES.contains(name) || name.startsWith(ShardGroupNameRegistry.RECORD_PREFIX);
    }

    /**
     * Returns the records with which a group of a restored cluster starts. The cluster id is derived from the backup and
     * the members, so groups that are restored separately agree on it.
     *
     * @param groups the members of the groups 1, 2 and so on
     */
    public static Map<String, Bytes> ofRestoredGroup(String backupId, List<List<ClusterMember>> groups, int self) {
        NavigableMap<Integer, List<ClusterMember>> members = new TreeMap<>();
        for (List<ClusterMember> group : groups) {
            members.put(
                    members.size() + 1,
                    group.stream()
                            .sorted(Comparator.comparing(ClusterMember::name))
                            .toList());
        }
        UUID clusterId = UUID.nameUUIDFromBytes((backupId + members).getBytes(StandardCharsets.UTF_8));
        return of(new ClusterTopology(clusterId.toString(), self, groups.size(), members));
    }

    /** Returns the records with which a group starts in the cluster of this topology. */
    public static Map<String, Bytes> of(ClusterTopology topology) {
        return Map.of(ClusterTopology.RECORD, Bytes.utf8(topology.encode()));
    }

    /** Returns the topology in the files of a directory. */
    public static ClusterTopology topologyOf(ShardMetadataReader metadata) throws IOException {
        return ClusterTopology.of(metadata.text(ClusterTopology.RECORD));
    }

    /** Returns the topology in a node's data, also if the node is a replica. */
    public static ClusterTopology topologyOf(DataNode node) {
        return ClusterTopology.of(ShardGroupNameRegistry.readRecord(node, ClusterTopology.RECORD));
    }
}
