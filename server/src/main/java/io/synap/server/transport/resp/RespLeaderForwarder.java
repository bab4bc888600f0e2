package io.synap.server.transport.resp;

import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.cluster.forwarding.TcpTunnel;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker.Server;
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
 * Forwards whole connections from a member of a cluster to its leader. Confined to one event loop.
 *
 * <p>A connection is forwarded with the first command that the leader has to execute. The leader learns the client's
 * address, its credentials and the state of the connection first, see {@code RespReplicationCommands}.
 */
public final class RespLeaderForwarder {
    /** The option of REPLCONF with which a member of the cluster forwards a connection. */
    public static final String FORWARDED = "SYNAP-RELAY";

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
                    connection.cancelForwarding(late);
                }
            }

            @Override
            public void passOn(Server leader, Runnable again) {
                if (connection.isClosing()) {
                    return;
                }
                int port = leader.ports().resp();
                if (onlyWaits) {
                    stay(false);
                } else if (port == 0) {
                    again.run();
                } else {
                    route.connect(
                            leader,
                            port,
                            tls.connection(),
                            socket -> handshake(connection, leader, socket, again),
                            again);
                }
            }
        };
        context.runOnContext(start -> route.find(request));
    }

    private void handshake(RespConnection connection, Server leader, NetSocket socket, Runnable again) {
        RespClientState state = connection.client();
        List<List<String>> commands = new ArrayList<>();
        commands.add(List.of(
                "REPLCONF",
                FORWARDED,
                leader.token(),
                state.address(),
                state.isResp3() ? "3" : "2",
                state.name(),
                state.libraryName(),
                state.libraryVersion()));
        List<String> login = state.login();
        if (!login.isEmpty()) {
            commands.add(List.of("AUTH", login.getFirst(), login.getLast()));
        }
        if (state.database() != 0) {
            commands.add(List.of("SELECT", Integer.toString(state.database())));
        }
        String expected = OK.repeat(commands.size());
        Buffer answer = Buffer.buffer();
        long timer = vertx.setTimer(LeaderRouter.CONNECT_MILLIS_MAX, late -> socket.close());
        socket.closeHandler(closed -> {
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
                startTunnel(connection, leader, socket);
            } else if (!expected.startsWith(text) || text.length() > ANSWER_BYTES_MAX) {
                LOG.debug("the leader refuses a connection: {}", text);
                socket.close();
            }
        });
        commands.forEach(each -> socket.write(encode(each)));
    }

    private void startTunnel(RespConnection connection, Server leader, NetSocket socket) {
        if (connection.isClosing()) {
            var _ = socket.close();
            return;
        }
        TcpTunnel tunnel = new TcpTunnel(socket);
        Runnable end = tunnel::close;
        route.add(end, leader);
        tunnel.onEnd(() -> route.remove(end));
        String mode = connection.client().replyMode().forNextCommand();
        if (!mode.isEmpty()) {
            tunnel.send(VertxInternals.unwrap(encode(List.of("CLIENT", "REPLY", mode))));
        }
        connection.switchToTunnel(tunnel);
    }

    private static Buffer encode(List<String> command) {
        Buffer text = Buffer.buffer("*" + command.size() + "\r\n");
        for (String each : command) {
            byte[] bytes = each.getBytes(StandardCharsets.UTF_8);
            text.appendString("$" + bytes.length + "\r\n").appendBytes(bytes).appendString("\r\n");
        }
        return text;
    }
}
