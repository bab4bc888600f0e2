package io.synap.server.lifecycle;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.discovery.DiscoveredMembers;
import io.synap.server.cluster.discovery.FounderDirectory;
import io.synap.server.cluster.discovery.GroupDiscovery;
import io.synap.server.cluster.discovery.PendingGroupRule;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.grid.GridMetrics;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.grid.GridTransport;
import io.synap.server.cluster.grid.SignedGrid;
import io.synap.server.cluster.grid.hazelcast.HazelcastTransport;
import io.synap.server.cluster.sharding.ShardGroupNameRegistry;
import io.synap.server.config.ConfigException;
import io.synap.server.config.GridConfig;
import io.synap.server.config.ReplicationConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The grid of a server and the discovery of its group, if they are configured. Thread-safe. */
final class GridWiring implements AutoCloseable {
    /** Creates the transport of a node's grid. */
    @FunctionalInterface
    interface TransportFactory {
        GridTransport create(GridConfig settings, GridNode self);
    }

    private static final int RAFT_PORT = 15700;

    private final SynapConfig config;
    private final @Nullable SignedGrid grid;
    private volatile @Nullable PendingGroupRule pendingGroup;

    private GridWiring(SynapConfig config, @Nullable SignedGrid grid) {
        this.config = config;
        this.grid = grid;
    }

    /** @throws ConfigException if the grid needs a secret and has none */
    static void check(SynapConfig config) {
        if (config.hasGrid() && !config.grid().isLoopback() && !ReplicationWiring.hasSecret(config.replication())) {
            throw new ConfigException(List.of("grid.host: other machines could forge the grid's messages; set the"
                    + " same secret on all nodes, with replication.secret_file or the variable "
                    + ReplicationConfig.SECRET_VARIABLE));
        }
    }

    /** Starts the grid in the background. */
    static GridWiring start(SynapConfig config, TransportFactory transports) throws IOException {
        GridConfig settings = config.grid();
        if (!config.hasGrid()) {
            return new GridWiring(config, null);
        }
        check(config);
        ClusterMember member = self(config);
        GridNode self = new GridNode(member.name(), settings.group(), member.address());
        SignedGrid grid = new SignedGrid(
                settings.cluster(),
                ReplicationWiring.secret(config.replication()),
                self,
                transports.create(settings, self));
        grid.start();
        return new GridWiring(config, grid);
    }

    static GridTransport hazelcast(GridConfig settings) {
        try {
            return HazelcastTransport.of(settings);
        } catch (NoClassDefFoundError missing) {
            throw new ConfigException(List.of("grid.enabled: add the library io.vertx:vertx-hazelcast to the class"
                    + " path, which lacks " + missing.getMessage()));
        }
    }

    /** The name and the Raft address of this node. */
    static ClusterMember self(SynapConfig config) {
        String name = config.cluster().node();
        String host = config.grid().host();
        String byDefault = (host.contains(":") ? "[" + host + "]" : host) + ":" + RAFT_PORT;
        return config.cluster().nodes().stream()
                .map(ClusterMember::parse)
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElse(new ClusterMember(name, config.grid().raftAddress().orElse(byDefault)));
    }

    /** Opens the data. At the first start of a discovered node, it first waits until the node's group is found. */
    NodeStorage openStorage(Clock clock) throws IOException {
        DiscoveredMembers found = null;
        if (grid != null && config.isDiscovered() && discoveredGroup(config) == null) {
            found = new GroupDiscovery(config.grid(), grid, config.tls().ofMembers()).await();
        }
        NodeStorage storage = NodeStorage.open(config, clock);
        if (grid != null) {
            grid.suspendWhile(storage.node().groups().recognition()::isCopy);
        }
        try {
            if (found != null) {
                found.write(config.persistence().dir());
            } else if (hasNamedGroup() && !config.isDiscovered() && isNew(storage)) {
                storeListed(true);
            }
            return storage;
        } catch (IOException failed) {
            storage.close();
            throw failed;
        }
    }

    private static boolean isNew(NodeStorage storage) {
        return Objects.requireNonNull(storage.source()).sequences().total() == 0;
    }

    private boolean hasNamedGroup() {
        return grid != null && !config.grid().group().equals(GridConfig.FIRST_GROUP);
    }

    private void storeListed(boolean bootstraps) throws IOException {
        List<ClusterMember> listed =
                config.cluster().nodes().stream().map(ClusterMember::parse).toList();
        new DiscoveredMembers(config.grid().group(), bootstraps, listed)
                .write(config.persistence().dir());
    }

    /** As {@link ClusterWiring#group}. A node with {@code cluster.nodes} asks the grid's nodes before it bootstraps. */
    @Nullable
    RaftGroupClient group() throws IOException {
        RaftGroupClient group = ClusterWiring.group(config);
        if (group != null && grid != null && !config.isDiscovered()) {
            Path data = config.persistence().dir();
            group.bootstrapGuard().consult(new FounderDirectory(grid, data));
        }
        return group;
    }

    /** The members of {@code cluster.nodes}, and those of a cluster that the node has found in the grid. */
    static RaftGroupClient listedGroup(SynapConfig config, List<ClusterMember> listed) throws IOException {
        Path data = config.persistence().dir();
        DiscoveredMembers joined = config.hasGrid() ? FounderDirectory.stored(data) : null;
        if (joined == null) {
            return new RaftGroupClient(listed, config.tls().ofMembers());
        }
        for (ClusterMember each : listed) {
            joined = joined.including(each);
        }
        RaftGroupClient group =
                new RaftGroupClient(joined.members(), config.tls().ofMembers());
        group.bootstrapGuard().forbid();
        return group;
    }

    /** The group that a discovered node has stored; null before its first start. */
    static @Nullable RaftGroupClient discoveredGroup(SynapConfig config) throws IOException {
        DiscoveredMembers stored = DiscoveredMembers.read(config.persistence().dir());
        if (stored == null) {
            return null;
        }
        if (!stored.group().equals(config.grid().group())) {
            throw new ConfigException(
                    List.of("grid.group: " + config.persistence().dir() + " belongs to the group " + stored.group()
                            + "; use that name, or an empty folder (--data)"));
        }
        RaftGroupClient group = new RaftGroupClient(
                stored.including(self(config)).members(), config.tls().ofMembers());
        if (!stored.bootstraps()) {
            group.bootstrapGuard().forbid();
        }
        return group;
    }

    /** Null unless the node can belong to a group that still has to be added to the cluster. Called once, before clients connect. */
    @Nullable
    PendingGroupRule pendingGroup(DataNode node) throws IOException {
        if (hasNamedGroup() && (config.isDiscovered() || isListedFounder(node))) {
            pendingGroup = new PendingGroupRule(node);
        }
        return pendingGroup;
    }

    /** False for a node that is older than the name of its group, and from its first start with data on. */
    private boolean isListedFounder(DataNode node) throws IOException {
        DiscoveredMembers stored = DiscoveredMembers.read(config.persistence().dir());
        if (stored == null || !stored.bootstraps()) {
            return false;
        }
        boolean canBeAdded = ShardGroupNameRegistry.canBeAdded(node);
        if (!canBeAdded) {
            storeListed(false);
        }
        return canBeAdded;
    }

    /** Whether the node refuses clients, because its group has not been added. */
    boolean isPending() {
        PendingGroupRule rule = pendingGroup;
        return rule != null && !rule.isOpen();
    }

    /** The grid's failure message for the health check; empty if it works, still starts, or is not configured. */
    String problem() {
        return grid == null || grid.status().failure().isEmpty() ? "" : "the grid does not run; the log says why";
    }

    void addMetrics(MetricSourceRegistry telemetry) {
        if (grid != null) {
            telemetry.add(new GridMetrics(grid));
        }
    }

    ClusterGrid grid() {
        return grid == null ? ClusterGrid.NONE : grid;
    }

    @Override
    public void close() {
        if (grid != null) {
            grid.close();
        }
    }
}
