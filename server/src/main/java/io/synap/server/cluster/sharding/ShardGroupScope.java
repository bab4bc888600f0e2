package io.synap.server.cluster.sharding;

import io.synap.replication.backup.BackupReport;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.doctor.ShardMetadataReader;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes which shard group of a cluster a backup or data directory belongs to. Stateless; its methods block. */
public final class ShardGroupScope {
    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupScope.class);

    private ShardGroupScope() {}

    /** Names the group of a backup or of a stopped server's directory; empty if its cluster has no other group. */
    public static String of(Path directory, RepairPlan content) throws IOException {
        return of(ShardMetadataReader.of(new DiskFileStore(), directory, content));
    }

    /** Names the group of the data that has this metadata; empty if its cluster has no other group. */
    public static String of(ShardMetadataReader metadata) throws IOException {
        ClusterTopology topology = ClusterIdentityRecords.topologyOf(metadata);
        return topology.others().isEmpty()
                ? ""
                : "only shard group " + topology.self() + ", without " + topology.describeOthers();
    }

    /** Returns the report, annotated with the shard group of its backup or restored directory. */
    public static BackupReport addTo(BackupReport report) throws IOException {
        return report.withScope(of(report.target(), report.content()));
    }

    /** Refuses a directory that {@code restore --nodes} has filled for one group, if the settings are those of another. */
    public static void refuseDataOfAnotherGroup(DataNode node, ClusterConfig config) throws IOException {
        // A group that has served has this record, and a copy of its data may start at any address.
        if (!config.keepData() || node.records().get(RestoredGroupFence.RECORD) != null) {
            return;
        }
        ClusterTopology topology = ClusterTopology.of(ShardGroupNameRegistry.readRecord(node, ClusterTopology.RECORD));
        List<ClusterMember> configured =
                config.nodes().stream().map(ClusterMember::parse).toList();
        for (int group : topology.others()) {
            if (!Collections.disjoint(topology.members().getOrDefault(group, List.of()), configured)) {
                throw new IOException("the data directory was restored for shard group " + topology.self() + " "
                        + topology.members().get(topology.self()) + ", but cluster.nodes lists group " + group
                        + "; name the directory of group " + group + " with --data");
            }
        }
    }

    /** Marks a standalone server as a copy if its data is that of one shard group among several. */
    public static void markStandaloneCopy(DataNode node) {
        if (node.groups().servesAll()) {
            return;
        }
        ClusterTopology topology = ClusterTopology.of(ShardGroupNameRegistry.readRecord(node, ClusterTopology.RECORD));
        String notice = topology.describeCopy("it runs without cluster.enabled");
        for (int group : topology.others()) {
            if (node.groups().recognition().markRejectedBy(group, notice)) {
                LOG.warn("{}", notice);
            }
        }
    }
}
