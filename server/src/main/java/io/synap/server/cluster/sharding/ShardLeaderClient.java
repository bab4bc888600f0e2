package io.synap.server.cluster.sharding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.ShardGroupRpcConnection;
import io.synap.replication.raft.TlsFailureLogger;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends RPCs to the leader of one shard group, and rediscovers the leader after a failure. Confined to one thread; its
 * methods block.
 */
public final class ShardLeaderClient implements Closeable {

    private final RaftGroupClient raftClient;
    private final int targetGroup;
    private final Supplier<List<ClusterMember>> members;
    private final Supplier<ClusterTopology> topology;
    private final Duration timeout;
    private @Nullable ShardGroupRpcConnection connection;

    /** The term of the leader when the connection to it was opened. */
    private long leaderTerm;

    /**
     * Blocks the requests of a group that runs on copied data, such as a restored backup. Null for the clients that add
     * a group to the cluster.
     */
    private @Nullable GroupCopyGuard guard;

    /** Has the feature level that the target group has reported. Null if the guard is. */
    private @Nullable ShardGroupTopology groups;

    /** The member that is called instead of the leader. */
    private @Nullable ClusterMember fixedMember;

    /**
     * Creates a client that connects on its first request.
     *
     * @param raftClient the client of this node's group, whose certificates are used
     * @param targetGroup the intended group; any other group refuses the requests
     * @param members supplies the members through which the leader is discovered
     */
    ShardLeaderClient(
            RaftGroupClient raftClient,
            int targetGroup,
            Supplier<List<ClusterMember>> members,
            Supplier<ClusterTopology> topology,
            Duration timeout) {
        this.raftClient = raftClient;
        this.targetGroup = targetGroup;
        this.members = members;
        this.topology = topology;
        this.timeout = timeout;
    }

    /** Returns a separate client for one member of the same group. The caller must close it. Thread-safe. */
    ShardLeaderClient toMember(ClusterMember member) {
        ShardLeaderClient client = new ShardLeaderClient(raftClient, targetGroup, members, topology, timeout);
        client.fixedMember = member;
        client.guard = guard;
        client.groups = groups;
        return client;
    }

    /** Makes the guard check each request of this client, and refuses all requests but polls to an outdated group. */
    ShardLeaderClient guardedBy(GroupCopyGuard copyGuard, ShardGroupTopology groupTopology) {
        guard = copyGuard;
        groups = groupTopology;
        return this;
    }

    /**
     * Sends an RPC and returns the response body. A write that is not refused counts in the thread's {@link RequestEffects}.
     *
     * @throws IOException an {@link RpcRefusedException} if the RPC was refused; any other type means that the outcome
     *     is unknown
     * @throws SynapException the handler's exception, if the RPC has an error code
     */
    public <Q, R> R call(ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        return call(rpc, request, _ -> {});
    }

    /** Like {@link #call(ShardGroupRpc, Object)}. {@code beforeSend} receives the leader's term, and may throw. */
    public <Q, R> R call(ShardGroupRpc<Q, R> rpc, Q request, LongConsumer beforeSend) throws IOException {
        connectFor(rpc);
        beforeSend.accept(leaderTerm);
        boolean isRefused = false;
        try {
            return send(rpc, request);
        } catch (RpcRefusedException e) {
            isRefused = true;
            throw e;
        } catch (SynapException e) {
            isRefused =
                    e.code().kind() != ErrorCode.Kind.INDETERMINATE && e.code().kind() != ErrorCode.Kind.FAULT;
            throw e;
        } finally {
            if (rpc.writes() && !isRefused) {
                RequestEffects.ofThread().markChanged();
            }
        }
    }

    /** Does the slow steps before an RPC: the guard's check and the discovery of the leader. */
    void connectFor(ShardGroupRpc<?, ?> rpc) throws IOException {
        if (groups != null && groups.isOutdated(targetGroup) && !rpc.equals(TopologyRpcs.STATUS)) {
            throw new RpcRefusedException(groups.describeOutdated(targetGroup));
        }
        if (guard != null) {
            guard.admit(targetGroup, rpc, this);
        }
        var _ = connection();
    }

    /** Fetches the status on behalf of the guard, without its check. This is safe, because the request is read-only. */
    ShardGroupStatus fetchStatusUnguarded() throws IOException {
        return send(TopologyRpcs.STATUS, Optional.empty());
    }

    /**
     * Encodes an RPC for the current connection. Any thread may run the call, concurrently with other calls. It does not
     * count in {@link RequestEffects}, and its failure leaves the connection open.
     */
    <Q, R> RpcWindow.Call<R> prepare(ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        connectFor(rpc);
        return encode(rpc, request);
    }

    private <Q, R> R send(ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        RpcWindow.Call<R> call = encode(rpc, request);
        try {
            return call.run();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private <Q, R> RpcWindow.Call<R> encode(ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        ClusterTopology current = topology.get();
        byte[] encoded = ShardGroupRpcCodec.encodeRequest(
                new ShardGroupRpcCodec.Header(current.clusterId(), current.self(), targetGroup, rpc.name()),
                rpc,
                request);
        ShardGroupRpcConnection open = connection();
        return () -> ShardGroupRpcCodec.decodeResponse(rpc, request, ShardGroupRpcCodec.toArray(open.call(encoded)));
    }

    private ShardGroupRpcConnection connection() throws IOException {
        ShardGroupRpcConnection current = connection;
        if (current == null) {
            current = fixedMember == null ? connectToLeader(members.get()) : connectToMember(fixedMember);
            connection = current;
        }
        return current;
    }

    private ShardGroupRpcConnection connectToMember(ClusterMember member) throws IOException {
        RaftGroupClient groupClient = raftClient.newClientFor(List.of(member));
        try {
            if (groupClient.discoverAndAdoptCluster(member) == RaftGroupClient.BootstrapStage.EXISTS) {
                return groupClient.connect(member.name(), timeout);
            }
        } catch (IOException
                | IllegalArgumentException
                        e) { // An IllegalArgumentException means that the server is no longer a member.
            throw new IOException("it does not answer; start or remove it", e);
        }
        throw new IOException("it has not joined its group");
    }

    private ShardGroupRpcConnection connectToLeader(List<ClusterMember> candidates) throws IOException {
        IOException failure = new IOException("the group of " + ClusterTopology.encode(candidates)
                + " has no leader, or does not answer; names and addresses are those of its cluster.nodes");
        HedgedDiscovery discovery = new HedgedDiscovery(raftClient, candidates, failure::addSuppressed);
        for (RaftGroupClient groupClient = discovery.next(); groupClient != null; groupClient = discovery.next()) {
            try {
                ClusterStatus status = groupClient.fetchClusterStatus();
                if (!status.leader().isEmpty()) {
                    leaderTerm = status.term();
                    return groupClient.connect(status.leader(), timeout);
                }
            } catch (IOException
                    | IllegalArgumentException
                            e) { // An IllegalArgumentException means that the server is no longer a member.
                failure.addSuppressed(e);
            }
        }
        // If any attempt failed because of TLS, report that cause instead of the general message.
        throw Stream.of(failure.getSuppressed())
                .flatMap(suppressed -> TlsFailureLogger.tlsCause(suppressed).stream())
                .findFirst()
                .map(reason -> new IOException(
                        "TLS with the group of " + ClusterTopology.encode(candidates) + " fails: " + reason.getMessage()
                                + "; all groups need tls.replication, and certificates of a CA in tls.primary_ca",
                        failure))
                .orElse(failure);
    }

    /** Closes the connection; the next request reconnects. */
    @Override
    public void close() throws IOException {
        ShardGroupRpcConnection current = connection;
        connection = null;
        if (current != null) {
            current.close();
        }
    }
}
