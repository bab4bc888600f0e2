package io.synap.server.transport.resp.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaStatus;
import io.synap.server.cluster.forwarding.ForwardedChannel;
import io.synap.server.cluster.replica.PeerAddress;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.cluster.replica.ReplicationStatusReport;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberSessionTable;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.topology.SessionHeartbeat;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespLeaderForwarder;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * REPLICAOF, ROLE, REPLCONF and the replication section of INFO. Replication offsets count operations, not bytes, and
 * are the same on all replicas. Confined to one event loop.
 */
public final class RespReplicationCommands {
    /** The maximum length of an argument that an error message quotes. */
    private static final int ECHOED_CHARS_MAX = 128;

    private static final Logger LOG = LoggerFactory.getLogger(RespReplicationCommands.class);
    private static final int PORT_MAX = 65_535;

    private final DataNode node;
    private final ReplicationAdmin replication;

    RespReplicationCommands(DataNode node, ReplicationAdmin replication) {
        this.node = node;
        this.replication = replication;
    }

    void register(RespCommandTable table) {
        table.add(ServerCommandDescriptors.REPLICAOF, this::replicaOf);
        table.add(ServerCommandDescriptors.SLAVEOF, this::replicaOf);
        table.add(ServerCommandDescriptors.ROLE, this::role);
        table.add(ServerCommandDescriptors.REPLCONF, this::replConf);
        table.add(ServerCommandDescriptors.FAILOVER, call -> {
            throw RespCommandContext.error(
                    "FAILOVER is not supported. Stop this server, send REPLICAOF NO ONE to the replica, and let"
                            + " this server follow that one.");
        });
    }

    private void replicaOf(RespCommandContext call) {
        if (call.is(1, "NO") && call.is(2, "ONE")) {
            replyOnCompletion(call, replication.promote(), "OK");
            return;
        }
        long port = call.integerOr(2, -1);
        if (port <= 0 || port > PORT_MAX) {
            throw RespCommandContext.error("Invalid master port");
        }
        replyOnCompletion(
                call,
                replication.followRedisPort(call.text(1), (int) port),
                "OK Already connected to specified master");
    }

    private static void replyOnCompletion(
            RespCommandContext call, CompletionStage<Boolean> change, String unchangedReply) {
        SuspendedCommand waiting = call.connection().suspend();
        change.whenComplete((changed, failure) -> waiting.completeFromAnyThread(reply -> {
            if (failure == null) {
                reply.simple(changed ? "OK" : unchangedReply);
            } else {
                reply.error(toError(failure));
            }
        }));
    }

    private static SynapException toError(Throwable failure) {
        Throwable cause = failure instanceof CompletionException wrapped ? wrapped.getCause() : failure;
        if (cause instanceof SynapException synapException) {
            return synapException;
        }
        LOG.error("the role in replication could not be changed", cause);
        return new SynapException(ErrorCode.INTERNAL);
    }

    /**
     * Handles REPLCONF. Only Synap's own options are supported:
     *
     * <ul>
     * <li>{@code SYNAP-RELAY token address protocol name lib-name lib-version [ticket]} starts a connection that a
     * follower forwards.
     * <li>{@code SYNAP-ORIGIN token run-id client-id} names the client's ID on that follower.
     * <li>{@code SYNAP-EXTERNAL token} says that the client has connected to the follower's external port.
     * <li>{@code SYNAP-FRAMES token reply-mode} ends that handshake.
     * <li>{@code SYNAP-HEARTBEAT token heartbeat} renews a follower's session.
     * <li>{@code SYNAP-PORT} returns the replication port to a replica.
     * </ul>
     *
     * <p>The token authenticates a cluster member. The ticket is a fencing token by which that member can revoke the
     * connection.
     *
     * <p>A node of 1.2 that has not copied the feature level yet sends no {@code SYNAP-ORIGIN} and no {@code SYNAP-FRAMES},
     * and possibly no ticket. It then passes the client's bytes through unchanged.
     */
    private void replConf(RespCommandContext call) {
        if (call.is(1, RespLeaderForwarder.FORWARDED) && (call.count() == 8 || call.count() == 9)) {
            acceptForwardedConnection(call);
            return;
        }
        if (call.is(1, RespLeaderForwarder.HEARTBEAT) && call.count() == 4) {
            CompletionStage<Long> epoch =
                    authenticateMember(call).sessionTable().heartbeat(SessionHeartbeat.parse(call.text(3)));
            call.connection().client().markHeartbeatConnection();
            call.connection().suspend().completeAfter(epoch, RespReplyEncoder::integer);
            return;
        }
        if (call.is(1, RespLeaderForwarder.FRAMED) && call.count() == 4) {
            var _ = authenticateMember(call);
            requireLeader();
            call.connection().client().endHandshake();
            call.connection().route().acceptRelay(RespClientState.ReplyMode.valueOf(call.text(3)));
            call.reply().ok();
            return;
        }
        if (call.is(1, RespLeaderForwarder.ORIGIN) && call.count() == 5) {
            var _ = authenticateMember(call);
            requireLeader();
            call.connection().client().setOrigin(new RespClientState.Origin(call.text(3), call.integer(4)));
            call.reply().ok();
            return;
        }
        if (call.is(1, RespLeaderForwarder.EXTERNAL) && call.count() == 3) {
            var _ = authenticateMember(call);
            call.connection().client().setMemberAddresses(RedisClusterAddress.ADVERTISED);
            call.reply().ok();
            return;
        }
        if (!call.is(1, "SYNAP-PORT")) {
            throw RespCommandContext.error(
                    "Unrecognized REPLCONF option: " + RespCommandTable.cString(call.arguments(), 1, ECHOED_CHARS_MAX));
        }
        call.reply().integer(replication.state().port());
    }

    private LeaderTracker authenticateMember(RespCommandContext call) {
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker == null || !leaderTracker.isValidToken(call.text(2))) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS);
        }
        return leaderTracker;
    }

    private void requireLeader() {
        if (node.role() != ReplicationRole.PRIMARY) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
    }

    /** Accepts a client connection that another member forwards, and applies the client's address and session state. */
    private void acceptForwardedConnection(RespCommandContext call) {
        MemberSessionTable sessions = authenticateMember(call).sessionTable();
        requireLeader();
        // Bind the connection to the optional ticket, so that revoking the ticket closes it.
        if (call.count() == 9
                && !ForwardedChannel.admit(
                        sessions, call.text(8), call.connection().channel(), () -> false)) {
            call.connection().closeWhenSent();
            throw new SynapException(ErrorCode.NO_LEADER, "the ticket of the forwarding member is not valid any more");
        }
        RespClientState client = call.connection().client();
        // Arguments 3 to 7 are the client's address, RESP version, name, library name and library version.
        client.markForwarded(call.text(3));
        client.setResp3(call.is(4, "3"));
        client.setName(call.text(5));
        client.setLibraryName(call.text(6));
        client.setLibraryVersion(call.text(7));
        call.reply().ok();
    }

    private void role(RespCommandContext call) {
        ReplicationStatusReport state = replication.state();
        RespReplyEncoder reply = call.reply();
        PrimaryStatus primary = state.primary();
        PeerAddress address = primaryAddress(state, call.caller().client().memberAddresses());
        if (primary != null && address != null) {
            reply.array(5);
            reply.bulk("slave");
            reply.bulk(address.host());
            reply.integer(address.port());
            reply.bulk(linkState(primary, state.role()));
            reply.integer(state.operations());
            return;
        }
        List<ReplicaStatus> replicas = connectedReplicas(state);
        reply.array(3);
        reply.bulk("master");
        reply.integer(state.operations());
        reply.array(replicas.size());
        for (ReplicaStatus replica : replicas) {
            reply.array(3);
            reply.bulk(host(replica));
            reply.bulk(Integer.toString(replica.clientPorts().resp()));
            reply.bulk(Long.toString(replica.operations()));
        }
    }

    /** A spare replicates from an address for members, so its clients are given the leader's RESP address. */
    private @Nullable PeerAddress primaryAddress(ReplicationStatusReport state, RedisClusterAddress addresses) {
        LeaderTracker leaderTracker = node.leaderTracker();
        LeaderTracker.Server leader = leaderTracker == null ? null : leaderTracker.otherLeader();
        return leader == null || leader.ports().resp() == 0
                ? state.primaryAddress()
                : PeerAddress.parse(
                        addresses == RedisClusterAddress.ADVERTISED
                                ? leader.advertised().resp()
                                : leader.host() + ":" + leader.ports().resp());
    }

    private static String linkState(PrimaryStatus primary, ReplicationRole role) {
        return switch (primary.stage()) {
            case CONNECTING -> primary.problem().isEmpty() ? "connecting" : "connect";
            case COPYING -> "sync";
            case STREAMING -> role == ReplicationRole.LOADING ? "sync" : "connected";
        };
    }

    private static List<ReplicaStatus> connectedReplicas(ReplicationStatusReport state) {
        return state.replicas().stream()
                .filter(replica -> replica.stage() != ReplicaStatus.Stage.AWAY)
                .toList();
    }

    /** Returns the replica's host. The port in its address is only the source port of its connection. */
    private static String host(ReplicaStatus replica) {
        int colon = replica.address().lastIndexOf(':');
        return colon < 0 ? replica.address() : replica.address().substring(0, colon);
    }

    /** Adds the lines of INFO. */
    void addInfoFields(Map<String, Object> lines, RedisClusterAddress addresses) {
        ReplicationStatusReport state = replication.state();
        PrimaryStatus primary = state.primary();
        PeerAddress address = primaryAddress(state, addresses);
        if (primary == null || address == null) {
            lines.put("role", "master");
        } else {
            lines.put("role", "slave");
            lines.put("master_host", address.host());
            lines.put("master_port", address.port());
            addPrimaryLinkFields(primary, state.role(), lines);
            lines.put("slave_read_repl_offset", state.operations());
            lines.put("slave_repl_offset", state.operations());
            lines.put("slave_priority", 100);
            lines.put("slave_read_only", 1);
            lines.put("replica_announced", 1);
        }
        List<ReplicaStatus> replicas = connectedReplicas(state);
        lines.put("connected_slaves", replicas.size());
        for (int i = 0; i < replicas.size(); i++) {
            ReplicaStatus replica = replicas.get(i);
            lines.put(
                    "slave" + i,
                    "ip=" + host(replica) + ",port=" + replica.clientPorts().resp() + ",state="
                            + (replica.stage() == ReplicaStatus.Stage.STREAMING ? "online" : "send_bulk") + ",offset="
                            + replica.operations() + ",lag=" + toSecondsOrNever(replica.silentMillis()));
        }
        lines.put("master_failover_state", "no-failover");
        // A history ID corresponds to Redis's replication ID. A promotion branches the history; its parent is shown as
        // replid2.
        ReplicationHistory history = state.history();
        ReplicationHistory.Origin.Branched branch =
                history != null && history.origin() instanceof ReplicationHistory.Origin.Branched from ? from : null;
        lines.put("master_replid", history == null ? ReplicationHistoryId.NONE : history.id());
        lines.put("master_replid2", branch == null ? ReplicationHistoryId.NONE : branch.parent());
        lines.put("master_repl_offset", state.operations());
        lines.put("second_repl_offset", branch == null ? -1 : branch.branch().total() + 1);
    }

    private static void addPrimaryLinkFields(PrimaryStatus primary, ReplicationRole role, Map<String, Object> lines) {
        boolean up = primary.stage() == PrimaryStatus.Stage.STREAMING && role != ReplicationRole.LOADING;
        boolean copying = primary.stage() == PrimaryStatus.Stage.COPYING;
        lines.put("master_link_status", up ? "up" : "down");
        lines.put("master_last_io_seconds_ago", up ? toSecondsOrNever(primary.silentMillis()) : -1);
        lines.put("master_sync_in_progress", copying ? 1 : 0);
        if (copying) {
            lines.put("master_sync_total_bytes", primary.copyBytes());
            lines.put("master_sync_read_bytes", primary.copiedBytes());
            lines.put("master_sync_left_bytes", primary.copyBytes() - primary.copiedBytes());
            lines.put("master_sync_last_io_seconds_ago", toSecondsOrNever(primary.silentMillis()));
        }
        if (!up) {
            lines.put("master_link_down_since_seconds", toSecondsOrNever(primary.silentMillis()));
        }
    }

    /** Converts milliseconds to seconds. A negative value, which means "never", becomes -1. */
    private static long toSecondsOrNever(long millis) {
        return millis < 0 ? -1 : TimeUnit.MILLISECONDS.toSeconds(millis);
    }
}
