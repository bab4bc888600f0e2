package io.synap.server.lifecycle;

import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDataQuarantine;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftTls;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.backup.BackupExportService;
import io.synap.server.cluster.discovery.DiscoveryMaintenance;
import io.synap.server.cluster.forwarding.MemberLinkMetrics;
import io.synap.server.cluster.membership.ClusterMemberRuntime;
import io.synap.server.cluster.membership.ClusterMetrics;
import io.synap.server.cluster.membership.LoadingHeartbeat;
import io.synap.server.cluster.membership.MemberFullSync;
import io.synap.server.cluster.membership.PostLoadCatchUp;
import io.synap.server.cluster.rebalance.RebalanceCoordinator;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardGroupRpcServer;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.config.ClusterConfig;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.metrics.RequestMetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.tls.CertificateReloader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and connects the components that make a server a cluster member. A cluster has one or more shard groups, each
 * of which is a Raft group. The grid is the optional Hazelcast directory through which nodes discover each other.
 * Stateless.
 */
public final class ClusterWiring {
    /** Makes a server a member of its cluster. */
    @FunctionalInterface
    interface JoinStrategy {
        /** Joins the cluster. Closing the returned handle stops the member's cluster components. */
        AutoCloseable join(
                SynapConfig config,
                RaftGroupClient group,
                NodeStorage storage,
                ReplicationService replication,
                MetricSourceRegistry telemetry,
                Supplier<ClientPorts> ports,
                Runnable restart,
                ShardGroupWiring shardGroupWiring)
                throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);

    /** The settings that decide which commands a leader accepts. */
    private static final List<String> LIMIT_SETTING_PREFIXES = List.of("limits.", "memory.", "rate_limit.");

    private ClusterWiring() {}

    /** The role of a member, {@code leader} or {@code follower}; empty while it knows no leader. */
    public static String role(SynapServer member) {
        DataNode node = member.storage().node();
        if (!node.isNonLeaderMember()) {
            return "leader";
        }
        return Objects.requireNonNull(node.leaderTracker()).otherLeader() == null ? "" : "follower";
    }

    /** Returns a client for a short task outside a running server. It does not follow a renewal of the certificates. */
    static @Nullable RaftGroupClient group(SynapConfig config, ServerPlatform platform, ClusterScheduler scheduler)
            throws IOException {
        RaftTls tls = config.cluster().enabled()
                ? CertificateReloader.loadRaftTls(config.tls(), platform.acceptedPemFiles())
                : null;
        return group(config, platform, scheduler, tls);
    }

    /**
     * Returns a client for the configured or discovered Raft group, or null if there is none.
     *
     * @throws ConfigException if the member list is invalid
     */
    static @Nullable RaftGroupClient group(
            SynapConfig config, ServerPlatform platform, ClusterScheduler scheduler, @Nullable RaftTls tls)
            throws IOException {
        if (!config.cluster().enabled()) {
            return null;
        }
        Function<List<ClusterMember>, RaftGroupClient> clients =
                members -> new RaftGroupClient(members, tls, scheduler, platform.raft());
        if (config.isDiscovered()) {
            return GridWiring.clientForDiscoveredMembers(config, clients);
        }
        String self = config.cluster().node();
        List<ClusterMember> members = ClusterConfig.parseMembers(
                config.cluster().nodes(), problem -> new ConfigException(List.of("cluster.nodes: " + problem)));
        if (members.stream().noneMatch(member -> member.name().equals(self))) {
            throw new ConfigException(List.of(
                    "cluster.nodes: no member has the name " + self + ", which is that of cluster.node; add it"));
        }
        RaftGroupClient group = GridWiring.clientForConfiguredMembers(config, members, clients);
        group.bootstrapGuard().setJoinOnly(!config.cluster().bootstrap());
        return group;
    }

    /**
     * Starts the cluster components. A node with a replicated log becomes a Raft member. A node without one is a spare,
     * which copies the data from a member by full sync. Closing the returned handle stops the components.
     */
    static AutoCloseable join(
            SynapConfig config,
            RaftGroupClient group,
            NodeStorage storage,
            ReplicationService replication,
            MetricSourceRegistry telemetry,
            Supplier<ClientPorts> ports,
            Runnable restart,
            ShardGroupWiring shardGroupWiring)
            throws IOException {
        Map<String, String> limits = limitSettings(config);
        telemetry.add(new MemberLinkMetrics(
                Objects.requireNonNull(storage.node().leaderTracker()).links()));
        ReplicatedLog replicatedLog = storage.replicatedLog();
        if (replicatedLog == null) {
            MemberFullSync fullSync = new MemberFullSync(
                    config.cluster(),
                    group,
                    storage.node(),
                    storage,
                    () -> capabilities(storage.node(), limits),
                    ports.get(),
                    replication,
                    restart);
            fullSync.start();
            replication.startRepair(group, config.cluster().node());
            // A connected full sync implies a known leader, because its source is a member that has one.
            telemetry.add(families -> ClusterMetrics.collectLeaderKnown(families, replication.isConnected()));
            ShardGroupRpcServer rpc = ShardGroupRpcServer.ofSpare(
                    storage.node(),
                    group,
                    Objects.requireNonNull(storage.storage()).log());
            shardGroupWiring.shareState(rpc.rpcClient());
            shardGroupWiring.erasure().connectSpare(rpc.rpcClient(), group);
            maintainDiscovery(config, group, rpc, shardGroupWiring);
            return () -> {
                fullSync.close();
                rpc.close();
            };
        }
        ClusterMemberRuntime membership = new ClusterMemberRuntime(new ClusterMemberRuntime.Dependencies(
                config.cluster(),
                group,
                storage.node(),
                storage,
                replicatedLog,
                () -> capabilities(storage.node(), limits),
                ports,
                () -> telemetry
                        .requestSources()
                        .mapToLong(RequestMetricSource::connections)
                        .sum(),
                replication,
                restart));
        shardGroupWiring.connect(membership.shardGroupRpcServer());
        shardGroupWiring.erasure().connectMember(membership, group);
        BackupExportService.registerHandlers(
                membership.shardGroupRpcServer().rpcClient(), Objects.requireNonNull(storage.persistence()));
        telemetry.add(RebalanceCoordinator.start(
                membership.shardGroupRpcServer().rpcClient(),
                new ShardGroupAdmin(new ShardLeaderClientFactory(storage.node(), group)),
                config.cluster().autoRebalance()));
        maintainDiscovery(config, group, membership.shardGroupRpcServer(), shardGroupWiring);
        membership.start();
        replication.startRepair(group, config.cluster().node());
        telemetry.add(new ClusterMetrics(membership, storage.node()));
        return membership;
    }

    /**
     * Tells the leader that a closed server loads its data, if its restart is a step of a full sync. The heartbeats end when the
     * scheduler is closed.
     */
    static void reportLoadingIfInFullSync(
            SynapConfig config,
            ServerPlatform platform,
            ClusterScheduler scheduler,
            NodeStorage closed,
            ReplicationService replication)
            throws IOException {
        boolean isInFullSync =
                closed.replicatedLog() == null || !closed.replicaOfState().isPrimary();
        RaftGroupClient group = isInFullSync ? group(config, platform, scheduler) : null;
        if (group != null) {
            LoadingHeartbeat.start(
                    group,
                    config.cluster().node(),
                    capabilities(closed.node(), limitSettings(config)),
                    replication.replicaName());
        }
    }

    /** Fetches what the cluster has written while this server loaded the data of its full sync. Does nothing on a spare. */
    static void catchUpAfterLoad(
            SynapConfig config, ServerPlatform platform, NodeStorage storage, ReplicationService replication)
            throws IOException {
        ReplicatedLog log = storage.replicatedLog();
        RaftGroupClient group =
                log == null ? null : group(config, platform, storage.node().scheduler());
        if (log != null && group != null) {
            new PostLoadCatchUp(
                            group,
                            config.cluster().node(),
                            storage.node(),
                            Objects.requireNonNull(storage.storage()),
                            log,
                            replication)
                    .run();
        }
    }

    /** Starts the background maintenance of node discovery, if a grid is configured. */
    private static void maintainDiscovery(
            SynapConfig config, RaftGroupClient group, ShardGroupRpcServer rpc, ShardGroupWiring shardGroupWiring)
            throws IOException {
        if (config.hasGrid()) {
            DiscoveryMaintenance.start(
                    config, GridWiring.localMember(config), group, rpc.rpcClient(), shardGroupWiring.grid());
        }
    }

    /** Ends a membership, if there is one. Returns whether that succeeded. */
    static boolean leave(@Nullable AutoCloseable membership) {
        try (AutoCloseable _ = membership) {
            return true;
        } catch (Exception e) { // AutoCloseable.close() declares Exception.
            LOG.error("failed to stop the cluster member", e);
            return false;
        }
    }

    /**
     * After a failed start, moves a member's damaged data aside if the cluster can replace it; see
     * {@link MemberDataQuarantine}. Returns whether the start should be retried.
     */
    static boolean quarantineDamagedData(SynapConfig config, Throwable failure, ServerPlatform platform)
            throws IOException {
        try (ClusterScheduler scheduler = platform.schedulers().get()) {
            RaftGroupClient group = group(config, platform, scheduler);
            return group != null
                    && MemberDataQuarantine.quarantineForRejoin(
                            group,
                            config.cluster().node(),
                            platform.files(),
                            config.persistence().dir(),
                            failure,
                            platform.wallClock());
        }
    }

    private static Map<String, String> limitSettings(SynapConfig config) {
        return new LiveSettings(config)
                .describeAll().stream()
                        .filter(setting -> LIMIT_SETTING_PREFIXES.stream().anyMatch(setting.name()::startsWith))
                        .collect(Collectors.toMap(
                                LiveSettings.SettingDescription::name, LiveSettings.SettingDescription::value));
    }

    /**
     * Returns the version, feature levels (data format versions) and limits that this node reports to the other
     * members.
     */
    private static MemberCapabilities capabilities(DataNode node, Map<String, String> limits) {
        Map<String, String> currentLimits = new TreeMap<>(limits);
        // Reports the effective memory limit, because the setting can change at runtime and defaults to a percentage.
        currentLimits.put("memory.max", (node.budget().maxBytes() >> 20) + MemberCapabilities.MEGABYTES);
        currentLimits.put("memory.policy", node.budget().policy().toString());
        return new MemberCapabilities(
                ServerVersion.current(), FeatureLevel.MAX, node.featureLevel().get(), currentLimits);
    }

    /**
     * Returns a generator that is seeded from the member list and the replication secret. All founding members get the
     * same sequence, and outsiders cannot predict it.
     */
    static RandomGenerator sharedRandom(SynapConfig config) throws IOException {
        ReplicationSecret secret = ReplicationWiring.secret(config.replication());
        List<String> group = config.isDiscovered()
                ? List.of(config.grid().cluster(), config.grid().group())
                : config.cluster().nodes();
        byte[] groupIdentity = String.join(",", group).getBytes(StandardCharsets.UTF_8);
        // The seed is the first 8 bytes of a keyed hash of the group's identity.
        return new SplittableRandom(ByteBuffer.wrap(secret.proof("hash seed", groupIdentity, new byte[0]))
                .getLong());
    }
}
