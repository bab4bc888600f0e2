package io.synap.server.core.socket;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.http.WebSocketInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.transport.Transport;
import java.util.List;

/** The Netty objects behind Vert.x's API. Stateless. Any Vert.x release may change the classes that expose them. */
public final class VertxInternals {
    private VertxInternals() {}

    /** Creates an instance without the providers on the class path: looking for them would load Hazelcast. */
    public static Vertx create(VertxOptions options, Transport transport) {
        return bootstrap(options, transport).init().vertx();
    }

    /** As {@link #create}, with a clustered event bus. */
    public static Future<Vertx> createClustered(VertxOptions options, ClusterManager manager) {
        return bootstrap(options, Transport.NIO).clusterManager(manager).init().clusteredVertx();
    }

    private static VertxBootstrap bootstrap(VertxOptions options, Transport transport) {
        // Vert.x's cache of class path resources would need a writable java.io.tmpdir.
        options.getFileSystemOptions().setClassPathResolvingEnabled(false);
        return VertxBootstrap.create()
                .options(options)
                .transport(transport.implementation())
                .serviceProviders(List.of());
    }

    public static EventLoopGroup eventLoops(Vertx vertx) {
        return ((VertxInternal) vertx).nettyEventLoopGroup();
    }

    /** Creates the selectors for further event loops that can serve the sockets of this instance. */
    public static IoHandlerFactory ioHandlers(Vertx vertx) {
        return ((VertxInternal) vertx).transport().ioHandlerFactory();
    }

    public static EventLoop eventLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /** The context of Vert.x's handler in the pipeline of a connection that a server has accepted. */
    public static ChannelHandlerContext handlerContext(HttpConnection connection) {
        return ((HttpServerConnection) connection).channelHandlerContext();
    }

    public static ChannelHandlerContext handlerContext(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext();
    }

    public static ChannelHandlerContext handlerContext(WebSocket socket) {
        return ((WebSocketInternal) socket).channelHandlerContext();
    }

    /** Writes through the socket's write queue, and releases the bytes. */
    public static void write(NetSocket socket, ByteBuf bytes) {
        var _ = ((NetSocketInternal) socket).writeMessage(bytes);
    }

    /** A view, not a copy. */
    public static ByteBuf unwrap(Buffer buffer) {
        return ((BufferInternal) buffer).getByteBuf();
    }

    /** A view, not a copy. */
    public static Buffer wrap(ByteBuf bytes) {
        return BufferInternal.buffer(bytes);
    }
}
