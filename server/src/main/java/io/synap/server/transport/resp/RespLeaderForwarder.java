package io.synap.server.transport.resp;

import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.cluster.forwarding.TcpTunnel;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.RespUpstream;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the clients of a member to the leader: by a {@link RespUpstream}, or by a tunnel below the feature level of member links.
 * Confined to one event loop.
 *
 * <p>A connection is forwarded with the first command that the leader has to execute. The leader learns the client's
 * address, its credentials and the state of the connection first, see {@code RespReplicationCommands}.
 */
public final class RespLeaderForwarder {
    /** The option of REPLCONF with which a member of the cluster forwards a connection. */
    public static final String FORWARDED = "SYNAP-RELAY";

    /** The option of REPLCONF that has the {@link RespClientState.Origin} of a forwarded connection. */
    public static final String ORIGIN = "SYNAP-ORIGIN";

    /** The option of REPLCONF that ends the handshake of an upstream. */
    public static final String FRAMED = "SYNAP-FRAMES";

    /** The option of REPLCONF that opens or renews a member's session. */
    public static final String HEARTBEAT = "SYNAP-HEARTBEAT";

    private static final Logger LOG = LoggerFactory.getLogger(RespLeaderForwarder.class);
    private static final String OK = "+OK\r\n";
    private static final int ANSWER_BYTES_MAX = 512;

    private final Vertx vertx;
    private final Context context;
    private final PeerTls tls;
    private final LeaderRouter route;

    RespLeaderForwarder(DataNode node, Vertx vertx, Context context, PeerTls tls) {
        this.vertx = vertx;
        this.context = context;
        this.tls = tls;
        this.route = new LeaderRouter(node, vertx, context);
        LeaderTracker leadership = node.leadership();
        if (leadership != null) {
            RespHeartbeatSender heartbeats = new RespHeartbeatSender(vertx, route, tls);
            leadership.sessionClient().useResp(LeaderRouter.heartbeatsOn(context, heartbeats::send));
        }
    }

    /**
     * Forwards a connection whose next request waits. If there is no leader in time, the request is executed here, and
     * fails.
     *
     * @param onlyWaits whether its client is redirected to the leader instead, once there is one
     */
    void open(RespConnection connection, boolean onlyWaits) {
        LeaderRouter.Request request = new LeaderRouter.Request() {
            @Override
            public void executeHere() {
                stay(false);
            }

            @Override
            public void giveUp() {
                stay(true);
            }

            private void stay(boolean late) {
                if (!connection.isClosing()) {
                    connection.route().stay(late);
                }
            }

            @Override
            public void passOn(Server leader, Runnable again) {
                if (connection.isClosing()) {
                    return;
                }
                if (onlyWaits) {
                    stay(false);
                } else if (leader.ports().resp() == 0) {
                    again.run();
                } else {
                    route.ticket(leader, ticket -> connect(connection, leader, ticket, again), again);
                }
            }
        };
        context.runOnContext(start -> route.find(request));
    }

    private void connect(RespConnection connection, Server leader, Ticket ticket, Runnable again) {
        route.connect(
                leader,
                leader.ports().resp(),
                tls.connection(),
                socket -> handshake(connection, leader, ticket, socket, again),
                again);
    }

    private static List<String> relayCommand(RespClientState state, Server leader, Ticket ticket) {
        List<String> command = new ArrayList<>(List.of(
                "REPLCONF",
                FORWARDED,
                leader.token(),
                state.address(),
                state.isResp3() ? "3" : "2",
                state.name(),
                state.libraryName(),
                state.libraryVersion()));
        String text = ticket.text();
        if (text != null) {
            command.add(text);
        }
        return command;
    }

    private void handshake(RespConnection connection, Server leader, Ticket ticket, NetSocket socket, Runnable again) {
        RespClientState state = connection.client();
        List<List<String>> commands = new ArrayList<>();
        commands.add(relayCommand(state, leader, ticket));
        List<String> login = state.login();
        if (!login.isEmpty()) {
            commands.add(List.of("AUTH", login.getFirst(), login.getLast()));
        }
        if (state.database() != 0) {
            commands.add(List.of("SELECT", Integer.toString(state.database())));
        }
        if (connection.route().relaysClientIds()) {
            String member = connection.loop().shared().clients().runId();
            commands.add(List.of("REPLCONF", ORIGIN, leader.token(), member, Long.toString(state.id())));
        }
        boolean framed = connection.route().relaysRequests();
        if (framed) {
            commands.add(List.of(
                    "REPLCONF", FRAMED, leader.token(), state.replyMode().name()));
        }
        String expected = OK.repeat(commands.size());
        Buffer answer = Buffer.buffer();
        // The replies wait for the leader's read barrier, which takes seconds if the disks are slow.
        Runnable abandon = socket::close;
        route.add(abandon, leader, ticket);
        long timer = vertx.setTimer(LeaderTracker.WAIT_MILLIS_MAX, late -> abandon.run());
        socket.closeHandler(closed -> {
            route.remove(abandon);
            vertx.cancelTimer(timer);
            again.run();
        });
        socket.handler(bytes -> {
            answer.appendBuffer(bytes);
            String text = answer.toString(StandardCharsets.ISO_8859_1);
            if (text.equals(expected)) {
                socket.pause();
                socket.closeHandler(null);
                vertx.cancelTimer(timer);
                if (!route.remove(abandon)) {
                    again.run();
                } else if (connection.isClosing()) {
                    var _ = socket.close();
                } else if (framed) {
                    startUpstream(connection, leader, ticket, socket);
                } else {
                    startTunnel(connection, leader, ticket, socket);
                }
            } else if (!expected.startsWith(text) || text.length() > ANSWER_BYTES_MAX) {
                LOG.debug("the leader refuses a connection: {}", text);
                if (text.startsWith(OK + "-" + ErrorCode.WRONG_CREDENTIALS.respPrefix())) {
                    // The password has changed. Further attempts would count as failed logins.
                    connection.closeWhenSent();
                }
                socket.close();
            }
        });
        commands.forEach(each -> socket.write(encode(each)));
    }

    private void startUpstream(RespConnection connection, Server leader, Ticket ticket, NetSocket socket) {
        ChannelHandlerContext vertxHandler = VertxInternals.handlerContext(socket);
        RespUpstream upstream = new RespUpstream(
                connection.route(),
                vertxHandler.channel(),
                connection.client().replyMode() != RespClientState.ReplyMode.ON);
        vertxHandler.pipeline().addBefore(vertxHandler.name(), "upstream", upstream);
        Runnable end = upstream::leaderLost;
        route.add(end, leader, ticket);
        var _ = vertxHandler.channel().closeFuture().addListener(_ -> {
            route.remove(end);
            if (!upstream.isSettled()) {
                ticket.revoke();
            }
        });
        connection.route().attach(upstream);
    }

    private void startTunnel(RespConnection connection, Server leader, Ticket ticket, NetSocket socket) {
        TcpTunnel tunnel = new TcpTunnel(socket);
        Runnable end = () -> {
            ticket.revoke();
            tunnel.close();
        };
        route.add(end, leader, ticket);
        tunnel.onEnd(() -> route.remove(end));
        String mode = connection.client().replyMode().forNextCommand();
        if (!mode.isEmpty()) {
            tunnel.send(VertxInternals.unwrap(encode(List.of("CLIENT", "REPLY", mode))));
        }
        connection.switchToTunnel(tunnel);
    }

    private static Buffer encode(List<String> command) {
        return Buffer.buffer(RespRequestEncoder.encode(command));
    }
}
