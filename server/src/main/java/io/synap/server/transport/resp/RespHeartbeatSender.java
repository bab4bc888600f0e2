package io.synap.server.transport.resp;

import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient;
import io.synap.server.core.topology.SessionHeartbeat;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.parsetools.RecordParser;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Sends this cluster member's heartbeats to the leader over RESP, if either of them serves no HTTP. Heartbeats renew
 * the member's session, without which the leader refuses its forwarded requests; the reply is the session's epoch. The
 * connection stays open between heartbeats, so that the session survives while the leader accepts no further
 * connections. Confined to one event loop.
 */
final class RespHeartbeatSender {
    private static final int REPLY_BYTES_MAX = 512;

    private record IdleSocket(NetSocket socket, long closeTimer) {}

    private final Vertx vertx;
    private final LeaderRouter router;
    private final PeerTls tls;
    private final Map<Server, IdleSocket> idleSockets = new HashMap<>();

    RespHeartbeatSender(Vertx vertx, LeaderRouter router, PeerTls tls) {
        this.vertx = vertx;
        this.router = router;
        this.tls = tls;
    }

    /** See {@link MemberSessionClient.Transport#send}. */
    Future<Long> send(Server leader, SessionHeartbeat heartbeat) {
        List<String> command = List.of("REPLCONF", RespLeaderForwarder.HEARTBEAT, leader.token(), heartbeat.text());
        return socketTo(leader)
                .compose(socket -> call(socket, command)
                        .map(RespHeartbeatSender::epochOf)
                        .onComplete(_ -> keepIdle(leader, socket), _ -> socket.close()));
    }

    private Future<NetSocket> socketTo(Server leader) {
        IdleSocket idleSocket = idleSockets.remove(leader);
        if (idleSocket != null) {
            vertx.cancelTimer(idleSocket.closeTimer);
            return Future.succeededFuture(idleSocket.socket);
        }
        return Future.future(opened -> router.connect(
                leader,
                leader.ports().resp(),
                tls,
                opened::complete,
                () -> opened.fail("the leader cannot be reached")));
    }

    private static Future<Buffer> call(NetSocket socket, List<String> command) {
        Promise<Buffer> reply = Promise.promise();
        socket.closeHandler(_ -> reply.tryFail("the leader has closed the connection"));
        socket.handler(RecordParser.newDelimited("\r\n")
                .maxRecordSize(REPLY_BYTES_MAX)
                .exceptionHandler(reply::tryFail)
                .handler(reply::tryComplete));
        return socket.write(Buffer.buffer(RespRequestEncoder.encode(command)))
                .compose(_ -> reply.future())
                .timeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static long epochOf(Buffer reply) {
        String line = reply.toString();
        if (line.startsWith(":")) {
            return Long.parseLong(line.substring(1));
        }
        throw new IllegalStateException("the leader refuses the heartbeat: " + line);
    }

    private void keepIdle(Server leader, NetSocket socket) {
        long millis = TimeUnit.SECONDS.toMillis(LeaderRouter.HEARTBEAT_IDLE_SECONDS_MAX);
        IdleSocket idleSocket = new IdleSocket(socket, vertx.setTimer(millis, _ -> socket.close()));
        idleSockets.put(leader, idleSocket);
        socket.closeHandler(_ -> idleSockets.remove(leader, idleSocket));
    }
}
