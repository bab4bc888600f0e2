package io.synap.server.simulation.invariant;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.replication.log.ReplicatedLog;
import io.synap.server.core.metrics.GaugeReader;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.transport.resp.RespSharedState;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads the internal state of a running server. Confined to the simulation; it must not be kept across a blocking call. */
public record ServerProbe(SynapServer server) {
    /** The gauges that are zero on a server without clients. */
    private static final List<String> CLIENT_GAUGES = List.of(
            "resp_connections",
            "websocket_connections_active",
            "websocket_subscriptions",
            "sse_connections_active",
            "stream_subscribers",
            "pubsub_subscriptions",
            "feed_subscribers",
            "presence_members");

    /** Returns null while the server is down, starts or stops. */
    public static @Nullable ServerProbe of(SimulatedNode node) {
        SynapServer server = node.server();
        return server == null ? null : new ServerProbe(server);
    }

    public DataNode data() {
        return ServerInternals.node(server);
    }

    public Shard shard(int index) {
        return data().engine().shard(index);
    }

    /** Returns the Raft term of a server that has the primary role. */
    long leaderTerm() {
        return (Long) field(replicatedLog(), "leaderTerm");
    }

    /** Whether this primary would answer a read without asking a quorum. It must be called inside the server's process. */
    boolean holdsLease() {
        return replicatedLog().readBarrier() == 0;
    }

    /** The reading of the host's monotonic clock at which the lease of this primary ends. */
    public long leaseEndNanos() {
        return (Long) field(replicatedLog(), "leaseEndNanos");
    }

    public ReplicatedLog replicatedLog() {
        return Objects.requireNonNull(ServerInternals.replicatedLog(server));
    }

    /** Whether the server's own corruption check has found a difference from the leader. */
    boolean hasDiverged() {
        return (Boolean) field(leaderTracker().links(), "diverged");
    }

    /** Returns the digest of a shard; null if a blocked thread holds its lock. */
    @Nullable
    Long digest(int index) {
        Shard shard = shard(index);
        if (!shard.shardLock().tryLock()) {
            return null;
        }
        try {
            return shard.digest();
        } finally {
            shard.unlock();
        }
    }

    /** Returns the amounts that the server holds for clients, without those that are zero. */
    Map<String, Long> clientResources() {
        List<?> sources = (List<?>) field(field(server, "telemetry"), "sources");
        Map<String, Long> resources =
                GaugeReader.read(sources.stream().map(MetricSource.class::cast).toList(), CLIENT_GAUGES);
        resources.put(
                "blocked requests",
                IntStream.range(0, HashSlots.SHARDS)
                        .mapToLong(data().waiters()::waiterCount)
                        .sum());
        resources.put("queues with consumers", (long)
                map(data().deliveries(), "queues").size());
        resources.put(
                "forwarded connections and requests",
                map(leaderTracker().sessionTable(), "sessionsByEpoch").values().stream()
                        .mapToLong(session -> map(session, "connections").size())
                        .sum());
        resources.put(
                "RESP buffer bytes",
                ((RespSharedState) field(field(server, "resp"), "shared"))
                        .buffers()
                        .usedBytes());
        resources.values().removeIf(amount -> amount == 0);
        return resources;
    }

    public LeaderTracker leaderTracker() {
        return Objects.requireNonNull(data().leaderTracker());
    }

    private static Map<?, ?> map(Object owner, String name) {
        return (Map<?, ?>) field(owner, name);
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return Objects.requireNonNull(field.get(owner));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
