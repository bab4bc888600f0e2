package io.synap.server.lifecycle;

import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDataQuarantine;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.cluster.discovery.DiscoveryMaintenance;
import io.synap.server.cluster.forwarding.MemberLinkMetrics;
import io.synap.server.cluster.membership.ClusterMemberRuntime;
import io.synap.server.cluster.membership.ClusterMetrics;
import io.synap.server.cluster.membership.MemberFullSync;
import io.synap.server.cluster.rebalance.RebalanceCoordinator;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardGroupRpcServer;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.metrics.RequestMetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the server take part in a cluster. No state. */
public final class ClusterWiring {
    /** Makes a server a member of its cluster. */
    @FunctionalInterface
    interface JoinStrategy {
        /** Returns what ends the membership. */
        AutoCloseable join(
                SynapConfig config,
                RaftGroupClient group,
                NodeStorage storage,
                ReplicationService copies,
                MetricSourceRegistry telemetry,
                Supplier<ClientPorts> ports,
                Runnable restart,
                ShardGroupWiring features)
                throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);

    /** The settings that decide which commands a leader accepts. */
    private static final List<String> LIMITS = List.of("limits.", "memory.", "rate_limit.");

    private ClusterWiring() {}

    /** The role of a member, {@code leader} or {@code follower}; empty while it knows no leader. */
    public static String role(SynapServer member) {
        DataNode node = member.storage().node();
        if (!node.isBehindLeader()) {
            return "leader";
        }
        return Objects.requireNonNull(node.leadership()).otherLeader() == null ? "" : "follower";
    }

    /**
     * The cluster that the configuration names, or that was discovered; null for none.
     *
     * @throws ConfigException if the list of members is wrong
     */
    static @Nullable RaftGroupClient group(SynapConfig config) throws IOException {
        if (!config.cluster().enabled()) {
            return null;
        }
        if (config.isDiscovered()) {
            return GridWiring.discoveredGroup(config);
        }
        String self = config.cluster().node();
        List<ClusterMember> members =
                config.cluster().nodes().stream().map(ClusterMember::parse).toList();
        if (members.stream().noneMatch(each -> each.name().equals(self))) {
            throw new ConfigException(List.of(
                    "cluster.nodes: no member has the name " + self + ", which is that of cluster.node; add it"));
        }
        if (members.stream().map(ClusterMember::name).distinct().count() < members.size()
                || members.stream().map(ClusterMember::address).distinct().count() < members.size()) {
            throw new ConfigException(
                    List.of("cluster.nodes: two members have the same name or address; give each its own"));
        }
        return GridWiring.listedGroup(config, members);
    }

    /** Returns what ends the membership. */
    static AutoCloseable join(
            SynapConfig config,
            RaftGroupClient group,
            NodeStorage storage,
            ReplicationService copies,
            MetricSourceRegistry telemetry,
            Supplier<ClientPorts> ports,
            Runnable restart,
            ShardGroupWiring features)
            throws IOException {
        Map<String, String> limits = limits(config);
        telemetry.add(new MemberLinkMetrics(
                Objects.requireNonNull(storage.node().leadership()).links()));
        ReplicatedLog replicatedLog = storage.replicatedLog();
        if (replicatedLog == null) {
            MemberFullSync copy = new MemberFullSync(
                    config.cluster(),
                    group,
                    storage.node(),
                    storage,
                    () -> setup(storage.node(), limits),
                    ports.get(),
                    copies,
                    restart);
            copy.start();
            copies.startRepair(group, config.cluster().node());
            // It copies the data of a member that has a leader.
            telemetry.add(families -> ClusterMetrics.leaderKnown(families, copies.isConnected()));
            ShardGroupRpcServer rpc = ShardGroupRpcServer.ofSpare(
                    storage.node(),
                    group,
                    Objects.requireNonNull(storage.source()).log());
            features.shareState(rpc.rpcClient());
            maintainDiscovery(config, group, rpc, features);
            return () -> {
                copy.close();
                rpc.close();
            };
        }
        ClusterMemberRuntime membership = new ClusterMemberRuntime(new ClusterMemberRuntime.Dependencies(
                config.cluster(),
                group,
                storage.node(),
                storage,
                replicatedLog,
                () -> setup(storage.node(), limits),
                ports,
                () -> telemetry
                        .traffic()
                        .mapToLong(RequestMetricSource::connections)
                        .sum(),
                copies,
                restart));
        features.connect(membership.groups());
        telemetry.add(RebalanceCoordinator.start(
                membership.groups().rpcClient(),
                new ShardGroupAdmin(new ShardLeaderClientFactory(storage.node(), group)),
                config.cluster().autoRebalance()));
        maintainDiscovery(config, group, membership.groups(), features);
        membership.start();
        copies.startRepair(group, config.cluster().node());
        telemetry.add(new ClusterMetrics(membership, storage.node()));
        return membership;
    }

    private static void maintainDiscovery(
            SynapConfig config, RaftGroupClient group, ShardGroupRpcServer rpc, ShardGroupWiring features)
            throws IOException {
        if (config.hasGrid()) {
            DiscoveryMaintenance.start(config, GridWiring.self(config), group, rpc.rpcClient(), features.grid());
        }
    }

    /** Ends a membership, if there is one. Returns whether that succeeded. */
    static boolean leave(@Nullable AutoCloseable membership) {
        try (AutoCloseable _ = membership) {
            return true;
        } catch (Exception failed) { // AutoCloseable allows any
            LOG.error("the cluster could not be left", failed);
            return false;
        }
    }

    /** Returns whether a member whose start has failed can start again, see {@link MemberDataQuarantine#repair}. */
    static boolean repair(SynapConfig config, Throwable failure, Clock clock) throws IOException {
        RaftGroupClient group = group(config);
        return group != null
                && MemberDataQuarantine.repair(
                        group, config.cluster().node(), config.persistence().dir(), failure, clock);
    }

    private static Map<String, String> limits(SynapConfig config) {
        return new LiveSettings(config)
                .shown().stream()
                        .filter(each -> LIMITS.stream().anyMatch(each.name()::startsWith))
                        .collect(Collectors.toMap(LiveSettings.Shown::name, LiveSettings.Shown::value));
    }

    private static MemberCapabilities setup(DataNode node, Map<String, String> limits) {
        Map<String, String> present = new TreeMap<>(limits);
        // It can change while the server runs, and its default is a percentage.
        present.put("memory.max", (node.budget().maxBytes() >> 20) + MemberCapabilities.MEGABYTES);
        present.put("memory.policy", node.budget().policy().toString());
        return new MemberCapabilities(
                ServerVersion.current(), FeatureLevel.MAX, node.featureLevel().get(), present);
    }

    /**
     * Gives the members of a new cluster the same numbers, which nobody else knows: the members' list and their secret decide
     * them.
     */
    static RandomGenerator random(SynapConfig config) throws IOException {
        ReplicationSecret secret = ReplicationWiring.secret(config.replication());
        List<String> group = config.isDiscovered()
                ? List.of(config.grid().cluster(), config.grid().group())
                : config.cluster().nodes();
        byte[] known = String.join(",", group).getBytes(StandardCharsets.UTF_8);
        return new SplittableRandom(
                ByteBuffer.wrap(secret.proof("hash seed", known, new byte[0])).getLong());
    }
}
