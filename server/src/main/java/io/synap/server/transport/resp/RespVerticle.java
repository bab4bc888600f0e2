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
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Future;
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
    private static final RecvByteBufAllocator RECEIVE_ALLOCATOR =
            new AdaptiveRecvByteBufAllocator(512, 4 * 1024, 64 * 1024);
    private static final WriteBufferWaterMark WRITE_WATER_MARK = new WriteBufferWaterMark(
            ConnectionBufferAccounting.UNSENT_BYTES / 2, ConnectionBufferAccounting.UNSENT_BYTES);
    private static final int BACKLOG = 1024;

    private final RespSharedState shared;
    private final int port;
    private final ListenerTls tls;
    private final PeerTls peerTls;
    private final RespCommandMetrics metrics;
    private @Nullable RespEventLoop loop;

    RespVerticle(RespSharedState shared, int port, ListenerTls tls, PeerTls peerTls, RespCommandMetrics metrics) {
        this.shared = shared;
        this.port = port;
        this.tls = tls;
        this.peerTls = peerTls;
        this.metrics = metrics;
    }

    @Override
    public void start(Promise<Void> started) {
        EventLoop eventLoop = VertxInternals.eventLoop(context);
        RespLeaderForwarder leaderForwarder = new RespLeaderForwarder(shared.node(), vertx, context, peerTls);
        ShardAccessor access = shared.node().newAccessor();
        access.bindToEventLoop(eventLoop);
        access.allowInlineLogWrites();
        RespEventLoop respLoop =
                new RespEventLoop(shared, eventLoop, access, ByteBufAllocator.DEFAULT, metrics, leaderForwarder);
        loop = respLoop;
        shared.loops().add(respLoop);
        int externalPort = shared.settings().externalPort();
        listen(port, RedisClusterAddress.ofMainPort(externalPort), respLoop)
                .onSuccess(bound -> shared.port(bound.actualPort()))
                .compose(bound -> externalPort == 0 ? Future.succeededFuture(bound) : listenExternally(respLoop))
                .<Void>mapEmpty()
                .onComplete(started);
    }

    private Future<NetServer> listenExternally(RespEventLoop respLoop) {
        return listen(shared.settings().externalPort(), RedisClusterAddress.ADVERTISED, respLoop)
                .recover(
                        failed -> Future.failedFuture(new RespServer.ExternalPortException(shared.settings(), failed)));
    }

    private Future<NetServer> listen(int listenPort, RedisClusterAddress memberAddresses, RespEventLoop respLoop) {
        NetServerOptions options = new NetServerOptions().setTcpNoDelay(true).setAcceptBacklog(BACKLOG);
        TcpKeepAlive.configure(options, shared.settings().outputStallMillis());
        tls.secure(options);
        NetServer server = vertx.createNetServer(options).connectHandler(s -> onConnect(s, memberAddresses, respLoop));
        return server.listen(listenPort, shared.settings().host())
                .onSuccess(_ -> tls.registerForReload(server::updateSSLOptions));
    }

    @Override
    public void stop(Promise<Void> stopped) {
        RespEventLoop respLoop = loop;
        if (respLoop == null) {
            stopped.complete();
            return;
        }
        shared.loops().remove(respLoop);
        respLoop.stop();
        // Complete in a later task, so that the connections release the engine's memory first.
        EventLoopTimeSlices.scheduleNext(respLoop.eventLoop(), stopped::complete);
    }

    private void onConnect(NetSocket socket, RedisClusterAddress memberAddresses, RespEventLoop respLoop) {
        ChannelHandlerContext vertxHandler = VertxInternals.handlerContext(socket);
        Channel channel = vertxHandler.channel();
        if (!shared.connectionRegistry().admit(shared.dynamicSettings().connectionsMax())) {
            metrics.connectionRejected();
            refuse(channel);
            return;
        }
        channel.config().setRecvByteBufAllocator(RECEIVE_ALLOCATOR);
        channel.config().setWriteBufferWaterMark(WRITE_WATER_MARK);
        HalfCloseHandler.allow(channel, /* allowed= */ true);
        RespClientState client = new RespClientState(
                shared.connectionRegistry().nextId(),
                address(socket.remoteAddress()),
                address(socket.localAddress()),
                shared.node().time().now(),
                shared.accessControl().authenticator().guest());
        client.setMemberAddresses(memberAddresses);
        RespConnection connection = new RespConnection(respLoop, vertxHandler, client);
        channel.pipeline().addBefore(vertxHandler.name(), "resp", connection);
        respLoop.onConnectionOpened(connection);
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
