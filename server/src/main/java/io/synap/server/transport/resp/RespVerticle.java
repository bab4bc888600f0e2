package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.ListenerTls;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Promise;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Listens on one event loop. Confined to that loop. Vert.x accepts and closes the sockets; {@link RespConnection} comes
 * first in a socket's pipeline, so that no data reaches the handlers of Vert.x.
 */
final class RespVerticle extends AbstractVerticle {
    private static final RecvByteBufAllocator RECEIVE = new AdaptiveRecvByteBufAllocator(512, 4 * 1024, 64 * 1024);
    private static final WriteBufferWaterMark UNSENT = new WriteBufferWaterMark(
            ConnectionBufferAccounting.UNSENT_BYTES / 2, ConnectionBufferAccounting.UNSENT_BYTES);
    private static final int BACKLOG = 1024;

    private final RespSharedState shared;
    private final int port;
    private final ListenerTls tls;
    private final PeerTls peers;
    private final RespCommandMetrics metrics;
    private @Nullable RespEventLoop loop;

    RespVerticle(RespSharedState shared, int port, ListenerTls tls, PeerTls peers, RespCommandMetrics metrics) {
        this.shared = shared;
        this.port = port;
        this.tls = tls;
        this.peers = peers;
        this.metrics = metrics;
    }

    @Override
    public void start(Promise<Void> started) {
        EventLoop eventLoop = VertxInternals.eventLoop(context);
        RespLeaderForwarder tunnels = new RespLeaderForwarder(shared.node(), vertx, context, peers);
        ShardAccessor access = shared.node().newAccess();
        access.coalesceWakeUpsOn(eventLoop);
        RespEventLoop mine = new RespEventLoop(shared, eventLoop, access, ByteBufAllocator.DEFAULT, metrics, tunnels);
        loop = mine;
        shared.loops().add(mine);
        NetServerOptions options = new NetServerOptions().setTcpNoDelay(true).setAcceptBacklog(BACKLOG);
        TcpKeepAlive.detect(options, shared.settings().outputStallMillis());
        tls.secure(options);
        NetServer server = vertx.createNetServer(options).connectHandler(s -> connected(s, mine));
        server.listen(port, shared.settings().host())
                .onSuccess(bound -> {
                    shared.port(bound.actualPort());
                    tls.keepCurrent(server::updateSSLOptions);
                    started.complete();
                })
                .onFailure(started::fail);
    }

    @Override
    public void stop(Promise<Void> stopped) {
        RespEventLoop mine = loop;
        if (mine == null) {
            stopped.complete();
            return;
        }
        shared.loops().remove(mine);
        mine.stop();
        // The connections release the engine's memory before this runs.
        EventLoopTimeSlices.next(mine.eventLoop(), stopped::complete);
    }

    private void connected(NetSocket socket, RespEventLoop mine) {
        ChannelHandlerContext vertxHandler = VertxInternals.handlerContext(socket);
        Channel channel = vertxHandler.channel();
        if (!shared.clients().admit(shared.tuning().connectionsMax())) {
            metrics.connectionRejected();
            refuse(channel);
            return;
        }
        channel.config().setRecvByteBufAllocator(RECEIVE);
        channel.config().setWriteBufferWaterMark(UNSENT);
        HalfCloseHandler.allow(channel, true);
        RespClientState client = new RespClientState(
                shared.clients().nextId(),
                address(socket.remoteAddress()),
                address(socket.localAddress()),
                shared.node().time().now(),
                shared.control().authenticator().guest());
        RespConnection connection = new RespConnection(mine, vertxHandler, client);
        channel.pipeline().addBefore(vertxHandler.name(), "resp", connection);
        mine.opened(connection);
    }

    private static void refuse(Channel channel) {
        ErrorCode error = ErrorCode.TOO_MANY_CONNECTIONS;
        ByteBuf line =
                ByteBufUtil.writeAscii(channel.alloc(), "-" + error.respPrefix() + " " + error.message() + "\r\n");
        channel.writeAndFlush(line).addListener(ChannelFutureListener.CLOSE);
    }

    private static String address(@Nullable SocketAddress address) {
        return address == null ? "?:0" : address.hostAddress() + ":" + address.port();
    }
}
