package io.synap.server.transport.resp;

import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.RespUpstream;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the clients of a follower to the leader, each through a {@link RespUpstream}, which relays individual
 * requests. Confined to one event loop.
 *
 * <p>A connection is forwarded at the first command that the leader must execute. A handshake first sends the client's
 * address, credentials and connection state to the leader; see {@code RespReplicationCommands}. It also carries a
 * ticket: a fencing token that this node revokes to keep the leader from executing abandoned requests.
 */
public final class RespLeaderForwarder {
    /** The option of REPLCONF with which a member of the cluster forwards a connection. */
    public static final String FORWARDED = "SYNAP-RELAY";

    /** The option of REPLCONF that has the {@link RespClientState.Origin} of a forwarded connection. */
    public static final String ORIGIN = "SYNAP-ORIGIN";

    /** The option of REPLCONF that marks a client of the external port, so that redirects name advertised addresses. */
    public static final String EXTERNAL = "SYNAP-EXTERNAL";

    /** The option of REPLCONF that ends the handshake of an upstream. */
    public static final String FRAMED = "SYNAP-FRAMES";

    /** The option of REPLCONF that opens or renews a member's session. */
    public static final String HEARTBEAT = "SYNAP-HEARTBEAT";

    private static final Logger LOG = LoggerFactory.getLogger(RespLeaderForwarder.class);
    private static final String OK = "+OK\r\n";
    private static final int HANDSHAKE_REPLY_BYTES_MAX = 512;

    private final Vertx vertx;
    private final Context context;
    private final PeerTls tls;
    private final LeaderRouter router;

    RespLeaderForwarder(DataNode node, Vertx vertx, Context context, PeerTls tls) {
        this.vertx = vertx;
        this.context = context;
        this.tls = tls;
        this.router = new LeaderRouter(node, vertx, context);
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker != null) {
            RespHeartbeatSender heartbeats = new RespHeartbeatSender(vertx, router, tls);
            leaderTracker
                    .sessionClient()
                    .setRespTransport(LeaderRouter.heartbeatTransportOn(context, heartbeats::send));
        }
    }

    /**
     * Forwards a connection whose next request needs the leader. If no leader is found in time, the request is
     * dispatched locally and fails.
     *
     * @param waitOnly whether to only wait for a leader, because the client is then redirected instead of forwarded
     */
    void open(RespConnection connection, boolean waitOnly) {
        LeaderRouter.Request request = new LeaderRouter.Request() {
            @Override
            public void executeLocally() {
                resumeRouting(false);
            }

            @Override
            public void onLeaderTimeout() {
                resumeRouting(true);
            }

            private void resumeRouting(boolean timedOut) {
                if (!connection.isClosing()) {
                    connection.route().resumeRouting(timedOut);
                }
            }

            @Override
            public void forward(Server leader, Runnable retry) {
                if (connection.isClosing()) {
                    return;
                }
                if (waitOnly) {
                    resumeRouting(false);
                } else if (leader.ports().resp() == 0) {
                    retry.run();
                } else {
                    router.acquireTicket(
                            leader, /* isRelay= */ false, ticket -> connect(connection, leader, ticket, retry), retry);
                }
            }
        };
        context.runOnContext(start -> router.routeToLeader(ShardGroupTopology.LEADER, request));
    }

    private void connect(RespConnection connection, Server leader, Ticket ticket, Runnable retry) {
        router.connect(
                leader,
                leader.ports().resp(),
                tls,
                socket -> handshake(connection, leader, ticket, socket, retry),
                retry);
    }

    private static List<String> relayCommand(RespClientState client, Server leader, Ticket ticket) {
        return List.of(
                "REPLCONF",
                FORWARDED,
                leader.token(),
                client.address(),
                client.isResp3() ? "3" : "2",
                client.name(),
                client.libraryName(),
                client.libraryVersion(),
                Objects.requireNonNull(ticket.text()));
    }

    private static List<List<String>> handshakeCommands(RespConnection connection, Server leader, Ticket ticket) {
        RespClientState client = connection.client();
        List<List<String>> commands = new ArrayList<>();
        commands.add(relayCommand(client, leader, ticket));
        List<String> login = client.credentials();
        if (!login.isEmpty()) {
            commands.add(List.of("AUTH", login.getFirst(), login.getLast()));
        }
        if (client.database() != 0) {
            commands.add(List.of("SELECT", Integer.toString(client.database())));
        }
        String runId = connection.loop().shared().connectionRegistry().runId();
        commands.add(List.of("REPLCONF", ORIGIN, leader.token(), runId, Long.toString(client.id())));
        if (connection.loop().settings().externalPort() != 0
                && client.memberAddresses() == RedisClusterAddress.ADVERTISED) {
            commands.add(List.of("REPLCONF", EXTERNAL, leader.token()));
        }
        commands.add(
                List.of("REPLCONF", FRAMED, leader.token(), client.replyMode().name()));
        return commands;
    }

    /**
     * Pipelines the handshake commands, and starts forwarding once each has been answered with OK.
     *
     * @param retry looks for the leader again after a failure
     */
    private void handshake(RespConnection connection, Server leader, Ticket ticket, NetSocket socket, Runnable retry) {
        List<List<String>> commands = handshakeCommands(connection, leader, ticket);
        String expected = OK.repeat(commands.size());
        Buffer replies = Buffer.buffer();
        // The handshake gets the full leader timeout, because its replies wait for the leader's read barrier, which
        // takes seconds on slow disks.
        Runnable abandon = socket::close;
        router.addInFlight(abandon, leader, ticket);
        long timer = vertx.setTimer(LeaderTracker.LEADER_WAIT_MILLIS_MAX, timedOut -> abandon.run());
        socket.closeHandler(closed -> {
            router.removeInFlight(abandon);
            vertx.cancelTimer(timer);
            retry.run();
        });
        socket.handler(bytes -> {
            replies.appendBuffer(bytes);
            String text = replies.toString(StandardCharsets.ISO_8859_1);
            if (text.equals(expected)) {
                socket.pause();
                socket.closeHandler(null);
                vertx.cancelTimer(timer);
                // If the handshake is no longer registered, the router has abandoned it because the leader was lost.
                if (!router.removeInFlight(abandon)) {
                    retry.run();
                } else if (connection.isClosing()) {
                    var _ = socket.close();
                } else {
                    startUpstream(connection, leader, ticket, socket);
                }
            } else if (!expected.startsWith(text) || text.length() > HANDSHAKE_REPLY_BYTES_MAX) {
                LOG.debug("the leader refuses a connection: {}", text);
                if (text.startsWith(OK + "-" + ErrorCode.WRONG_CREDENTIALS.respPrefix())) {
                    // The password has changed. Further attempts would count as failed logins.
                    connection.closeWhenSent();
                }
                socket.close();
            }
        });
        commands.forEach(command -> socket.write(Buffer.buffer(RespRequestEncoder.encode(command))));
    }

    private void startUpstream(RespConnection connection, Server leader, Ticket ticket, NetSocket socket) {
        ChannelHandlerContext vertxHandler = VertxInternals.handlerContext(socket);
        RespUpstream upstream = new RespUpstream(
                connection.route(),
                vertxHandler.channel(),
                connection.client().replyMode() != RespClientState.ReplyMode.ON);
        vertxHandler.pipeline().addBefore(vertxHandler.name(), "upstream", upstream);
        Runnable onLeaderLost = upstream::onLeaderLost;
        router.addInFlight(onLeaderLost, leader, ticket);
        var _ = vertxHandler.channel().closeFuture().addListener(_ -> {
            router.removeInFlight(onLeaderLost);
            // Some requests have no reply, so keep the leader from executing them later.
            if (!upstream.isSettled()) {
                ticket.revoke();
            }
        });
        connection.route().attachUpstreamAndResume(upstream);
    }
}
