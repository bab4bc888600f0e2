package io.synap.server.cluster.discovery;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.sharding.ShardGroupNameClient;
import io.synap.server.cluster.sharding.ShardGroupNameRegistry;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.config.GridConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link DiscoveredMembers} file of a running node up to date. On the leader of a named shard group, it also
 * registers the group with the cluster. Confined to its own thread.
 */
public final class DiscoveryMaintenance {
    private static final Logger LOG = LoggerFactory.getLogger(DiscoveryMaintenance.class);
    private static final long INTERVAL_MILLIS = 1_000;

    private final String groupName;
    private final Path directory;
    private final ClusterMember self;
    private final RaftGroupClient raftClient;
    private final DataNode node;
    private final ClusterGrid grid;
    private @Nullable DiscoveredMembers storedMembers;
    private String lastWarning = "";

    private DiscoveryMaintenance(
            SynapConfig config, ClusterMember self, RaftGroupClient raftClient, DataNode node, ClusterGrid grid) {
        this.groupName = config.grid().group();
        this.directory = config.persistence().dir();
        this.self = self;
        this.raftClient = raftClient;
        this.node = node;
        this.grid = grid;
    }

    /** Starts the maintenance loop on a thread of the RPC client. The loop stops with that client's threads. */
    public static void start(
            SynapConfig config,
            ClusterMember self,
            RaftGroupClient raftClient,
            ShardGroupRpcClient rpc,
            ClusterGrid grid)
            throws IOException {
        if (config.grid().group().equals(GridConfig.FIRST_GROUP)) {
            ShardGroupNameRegistry.registerHandlers(rpc, raftClient);
        }
        DiscoveryMaintenance maintenance = new DiscoveryMaintenance(config, self, raftClient, rpc.node(), grid);
        maintenance.storedMembers = DiscoveredMembers.read(maintenance.directory);
        var _ = rpc.tryRunInBackground(maintenance::run);
    }

    private void run() throws InterruptedException {
        Semaphore changed = new Semaphore(0);
        try (ClusterGrid.Registration _ = grid.onChange(changed::release)) {
            while (!node.scheduler().isStopping()) {
                maintain();
                var _ = changed.tryAcquire(INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void maintain() throws InterruptedException {
        try {
            storeMembers();
            registerGroup();
            lastWarning = "";
        } catch (IOException | RuntimeException e) {
            node.scheduler().reportIfUnexpected("synap-discovery", e);
            LOG.debug("discovery is incomplete", e);
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(lastWarning) && !node.scheduler().isStopping()) {
                LOG.warn("discovery of the group {} is incomplete: {}", groupName, reason);
            }
            lastWarning = reason;
        }
    }

    private void storeMembers() throws IOException {
        // A shard group has the default number FIRST until it is added to the cluster.
        boolean bootstraps = storedMembers != null
                && storedMembers.bootstraps()
                && ShardGroupNameRegistry.storedGroupNumber(node) == ShardGroupTopology.FIRST;
        // No member has the empty name, so otherMembers("") returns all members.
        DiscoveredMembers current =
                new DiscoveredMembers(groupName, bootstraps, raftClient.otherMembers("")).including(self);
        if (!current.equals(storedMembers)) {
            current.write(directory);
            storedMembers = current;
        }
    }

    private void registerGroup() throws IOException, InterruptedException {
        if (!groupName.equals(GridConfig.FIRST_GROUP)
                && node.role() == ReplicationRole.PRIMARY
                && !ShardGroupNameClient.isRegistered(node)) {
            GroupDiscovery.registry(grid, raftClient).register(groupName, node);
            LOG.info(
                    "the group {} is group {} of the cluster",
                    groupName,
                    ShardGroupNameRegistry.storedGroupNumber(node));
        }
    }
}
