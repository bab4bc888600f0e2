package io.synap.server.lifecycle;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftTls;
import io.synap.replication.scheduler.ClusterScheduler;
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
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts the server's grid (the Hazelcast directory and message bus), if it is configured, and determines the members
 * of this node's shard group (its Raft group). Thread-safe.
 *
 * <p>The members are either configured in {@code cluster.nodes}, or discovered through the grid and then stored in the
 * data folder. A founder is a node that may bootstrap its group. A named group is any group other than the cluster's
 * first. It is pending, and refuses clients, until it has been added to the cluster.
 */
final class GridWiring implements AutoCloseable {
    /** Creates the transport of a node's grid. */
    @FunctionalInterface
    interface TransportFactory {
        GridTransport create(GridConfig settings, GridNode self);
    }

    private static final int RAFT_PORT_DEFAULT = 15700;

    private final SynapConfig config;
    private final ServerPlatform platform;

    /** Null without TLS between members. */
    private final @Nullable RaftTls tls;

    /** Null if no grid is configured. */
    private final @Nullable SignedGrid grid;

    private volatile @Nullable PendingGroupRule pendingGroupRule;

    private GridWiring(SynapConfig config, ServerPlatform platform, @Nullable RaftTls tls, @Nullable SignedGrid grid) {
        this.config = config;
        this.platform = platform;
        this.tls = tls;
        this.grid = grid;
    }

    /** @throws ConfigException if the grid needs a secret and has none */
    static void validateSecret(SynapConfig config) {
        if (config.hasGrid() && !config.grid().isLoopback() && !ReplicationWiring.hasSecret(config.replication())) {
            throw new ConfigException(List.of("grid.host: other machines could forge the grid's messages; set the"
                    + " same secret on all nodes, with replication.secret_file or the variable "
                    + ReplicationConfig.SECRET_VARIABLE));
        }
    }

    /** Starts the grid in the background. */
    static GridWiring start(SynapConfig config, ServerPlatform platform, @Nullable RaftTls tls) throws IOException {
        GridConfig settings = config.grid();
        if (!config.hasGrid()) {
            return new GridWiring(config, platform, tls, null);
        }
        validateSecret(config);
        ClusterMember member = localMember(config);
        GridNode self = new GridNode(member.name(), settings.group(), member.address());
        SignedGrid grid = new SignedGrid(
                settings.cluster(),
                ReplicationWiring.secret(config.replication()),
                self,
                platform.gridTransports().create(settings, self));
        grid.start();
        return new GridWiring(config, platform, tls, grid);
    }

    static GridTransport createHazelcastTransport(GridConfig settings) {
        try {
            return HazelcastTransport.of(settings);
        } catch (NoClassDefFoundError e) {
            throw new ConfigException(List.of("grid.enabled: add the library io.vertx:vertx-hazelcast to the class"
                    + " path, which lacks " + e.getMessage()));
        }
    }

    /** The name and the Raft address of this node. */
    static ClusterMember localMember(SynapConfig config) {
        String name = config.cluster().node();
        String host = config.grid().host();
        String defaultAddress = (host.contains(":") ? "[" + host + "]" : host) + ":" + RAFT_PORT_DEFAULT;
        return config.cluster().nodes().stream()
                .map(ClusterMember::parse)
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElse(new ClusterMember(name, config.grid().raftAddress().orElse(defaultAddress)));
    }

    /** Opens the node's storage. With discovery, the first start blocks until the node's group is found. */
    NodeStorage openStorage() throws IOException {
        DiscoveredMembers discovered = null;
        if (grid != null && config.isDiscovered() && storedMembers(config) == null) {
            discovered = new GroupDiscovery(config.grid(), grid, tls).await();
        }
        NodeStorage storage = NodeStorage.open(config, platform);
        if (grid != null) {
            // A node that runs on a copy of another group's data, such as a restored backup, stays out of the grid.
            grid.suspendWhile(storage.node().groups().recognition()::isCopy);
        }
        try {
            // Persist the members after the first discovery, or when a configured node starts empty in a named group.
            if (discovered != null) {
                discovered.write(config.persistence().dir());
            } else if (hasNamedGroup() && !config.isDiscovered() && isEmpty(storage)) {
                storeConfiguredMembers(true);
            }
            return storage;
        } catch (IOException e) {
            storage.close();
            throw e;
        }
    }

    private static boolean isEmpty(NodeStorage storage) {
        return Objects.requireNonNull(storage.storage()).sequences().total() == 0;
    }

    private boolean hasNamedGroup() {
        return grid != null && !config.grid().group().equals(GridConfig.FIRST_GROUP);
    }

    /**
     * Writes the members of {@code cluster.nodes} to the data folder.
     *
     * @param bootstraps whether this node may bootstrap the group
     */
    private void storeConfiguredMembers(boolean bootstraps) throws IOException {
        List<ClusterMember> configured =
                config.cluster().nodes().stream().map(ClusterMember::parse).toList();
        new DiscoveredMembers(config.grid().group(), bootstraps, configured)
                .write(config.persistence().dir());
    }

    /**
     * Returns a client for this node's Raft group, or null outside a cluster. A node with {@code cluster.nodes} is also
     * set up to look for an existing cluster in the grid before it bootstraps one.
     */
    @Nullable
    RaftGroupClient createRaftGroupClient(ClusterScheduler scheduler) throws IOException {
        RaftGroupClient group = ClusterWiring.group(config, platform, scheduler, tls);
        if (group != null && grid != null && !config.isDiscovered()) {
            Path dataFolder = config.persistence().dir();
            group.bootstrapGuard().setDirectory(new FounderDirectory(grid, dataFolder));
        }
        return group;
    }

    /**
     * Returns a client for the members in {@code cluster.nodes}, plus the members of any existing cluster that the node
     * has found in the grid.
     */
    static RaftGroupClient clientForConfiguredMembers(
            SynapConfig config, List<ClusterMember> configured, Function<List<ClusterMember>, RaftGroupClient> clients)
            throws IOException {
        Path dataFolder = config.persistence().dir();
        DiscoveredMembers joined = config.hasGrid() ? FounderDirectory.stored(dataFolder) : null;
        if (joined == null) {
            return clients.apply(configured);
        }
        for (ClusterMember member : configured) {
            joined = joined.including(member);
        }
        RaftGroupClient group = clients.apply(joined.members());
        group.bootstrapGuard().forbid();
        return group;
    }

    /** Returns the members that discovery has stored in the data folder; null before the node's first start. */
    private static @Nullable DiscoveredMembers storedMembers(SynapConfig config) throws IOException {
        DiscoveredMembers stored = DiscoveredMembers.read(config.persistence().dir());
        if (stored != null && !stored.group().equals(config.grid().group())) {
            throw new ConfigException(
                    List.of("grid.group: " + config.persistence().dir() + " belongs to the group " + stored.group()
                            + "; use that name, or an empty folder (--data)"));
        }
        return stored;
    }

    /** Returns a client for the {@link #storedMembers}, or null if there are none. */
    static @Nullable RaftGroupClient clientForDiscoveredMembers(
            SynapConfig config, Function<List<ClusterMember>, RaftGroupClient> clients) throws IOException {
        DiscoveredMembers stored = storedMembers(config);
        if (stored == null) {
            return null;
        }
        RaftGroupClient group =
                clients.apply(stored.including(localMember(config)).members());
        if (!stored.bootstraps()) {
            group.bootstrapGuard().forbid();
        }
        return group;
    }

    /**
     * Returns the rule that refuses clients until the node's group is added to the cluster, or null if the group cannot
     * be pending. Called once, before clients connect.
     */
    @Nullable
    PendingGroupRule createPendingGroupRule(DataNode node) throws IOException {
        if (hasNamedGroup() && (config.isDiscovered() || refreshFounderFlag(node))) {
            pendingGroupRule = new PendingGroupRule(node);
        }
        return pendingGroupRule;
    }

    /**
     * Whether this node bootstraps a group that can still be added to a cluster. That requires the bootstrap flag,
     * which is stored when the node starts empty in a named group. Once the group can no longer be added, this method
     * clears the flag for good.
     */
    private boolean refreshFounderFlag(DataNode node) throws IOException {
        DiscoveredMembers stored = DiscoveredMembers.read(config.persistence().dir());
        if (stored == null || !stored.bootstraps()) {
            return false;
        }
        boolean canBeAdded = ShardGroupNameRegistry.isEmptyStandaloneGroup(node);
        if (!canBeAdded) {
            storeConfiguredMembers(false);
        }
        return canBeAdded;
    }

    /** Whether the node refuses clients, because its group has not been added. */
    boolean isGroupPending() {
        PendingGroupRule rule = pendingGroupRule;
        return rule != null && !rule.isOpen();
    }

    /** The grid's failure message for the health check; empty if it works, still starts, or is not configured. */
    String healthFailureMessage() {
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
