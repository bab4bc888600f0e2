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
 * Forwards the bytes of a client's connection to another server, and what that server answers. Confined to the event
 * loop that both connections have. A side that reads slowly slows down the other one. The connections close together.
 */
public final class TcpTunnel extends HalfCloseHandler {
    private final NetSocket server;
    private @Nullable ChannelHandlerContext client;
    private Runnable whenOver = () -> {};

    /** @param server is paused, and belongs to this object from here on */
    public TcpTunnel(NetSocket server) {
        this.server = server;
    }

    /**
     * Starts to forward bytes.
     *
     * @param context of this handler, in the pipeline of the client
     * @param hasEnded whether the client sends nothing more
     */
    public void begin(ChannelHandlerContext context, boolean hasEnded) {
        client = context;
        server.handler(bytes -> answer(context, bytes));
        // The close is reported earlier, while a paused socket still holds bytes.
        server.endHandler(ended -> {
            // What was written before is sent first.
            var _ = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        });
        server.exceptionHandler(failed -> close());
        server.resume();
        context.channel().config().setAutoRead(true);
        if (hasEnded) {
            inputEnded();
        }
    }

    /** Sets an action for the end of the client's connection. */
    public void onEnd(Runnable action) {
        whenOver = action;
    }

    /** Sends bytes that the client has sent before. */
    public void send(ByteBuf earlier) {
        VertxInternals.write(server, earlier);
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
        // Each write to the server is flushed.
    }

    private void answer(ChannelHandlerContext context, Buffer bytes) {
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

    /** The client still reads the responses, unless TLS ends both directions. */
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
        whenOver.run();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }

    /** Closes both connections, from any thread. */
    public void close() {
        ChannelHandlerContext open = client;
        if (open != null) {
            var _ = open.close();
        }
    }
}
