package io.synap.server.cluster.forwarding;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import org.jspecify.annotations.Nullable;

/**
 * Relays bytes in both directions between a client and another server. A slow reader on one side applies backpressure
 * to the other, and both connections close together. Confined to the event loop that both connections share.
 */
public final class TcpTunnel extends HalfCloseHandler {
    private final NetSocket server;
    private @Nullable ChannelHandlerContext client;
    private Runnable closeAction = () -> {};

    /** Takes ownership of the server socket, which must be paused. */
    public TcpTunnel(NetSocket server) {
        this.server = server;
    }

    /**
     * Starts relaying bytes.
     *
     * @param context this handler's context in the client's pipeline
     */
    public void start(ChannelHandlerContext context) {
        client = context;
        server.handler(bytes -> writeToClient(context, bytes));
        // Use the end handler: the close handler fires earlier, while a paused socket still buffers bytes.
        server.endHandler(ended -> {
            // Flush the pending writes before closing.
            var _ = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        });
        server.exceptionHandler(failed -> close());
        server.resume();
        context.channel().config().setAutoRead(true);
    }

    /** Sets the action that runs when the client's connection closes. */
    public void onEnd(Runnable action) {
        closeAction = action;
    }

    /** Sends client bytes to the server, such as those received before the tunnel started. */
    public void send(ByteBuf bytes) {
        VertxInternals.write(server, bytes);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        send((ByteBuf) message);
        if (server.writeQueueFull()) {
            context.channel().config().setAutoRead(false);
            server.drainHandler(drained -> context.channel().config().setAutoRead(true));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        // Nothing to do: each write to the server is already flushed.
    }

    private void writeToClient(ChannelHandlerContext context, Buffer bytes) {
        var _ = context.writeAndFlush(VertxInternals.unwrap(bytes), context.voidPromise());
        if (!context.channel().isWritable()) {
            server.pause();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (context.channel().isWritable()) {
            server.resume();
        }
    }

    /**
     * Half-closes the server connection, so that the client can still read the responses. With TLS, both directions are
     * closed.
     */
    @Override
    protected void inputEnded() {
        ChannelHandlerContext toServer = VertxInternals.handlerContext(server);
        if (toServer.pipeline().get(SslHandler.class) == null && toServer.channel() instanceof DuplexChannel duplex) {
            var _ = toServer.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> {
                var _ = duplex.shutdownOutput();
            });
        } else {
            var _ = server.end();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        var _ = server.close();
        closeAction.run();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }

    /** Closes both connections, from any thread. */
    public void close() {
        ChannelHandlerContext clientContext = client;
        if (clientContext != null) {
            var _ = clientContext.close();
        }
    }
}
