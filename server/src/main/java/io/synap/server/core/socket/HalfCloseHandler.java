package io.synap.server.core.socket;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.handler.ssl.SslCloseCompletionEvent;

/**
 * Serves clients that half-close a TCP connection and still read, as {@code printf … | nc} does. Confined to the
 * connection's event loop. Such a client may also have disconnected completely, which is only noticed when something is
 * sent.
 *
 * <p>Known limit: with epoll, the reply is cut off once the socket's send buffer is full (some megabytes on loopback).
 * Netty 4.2.17 unregisters a socket that has no events of interest, fails to register it again for writing, and closes
 * the connection.
 */
public abstract class HalfCloseHandler extends ChannelInboundHandlerAdapter {
    /**
     * Sets whether the channel stays open after a half-close. Enable it only with this handler installed, or nothing
     * would close the channel.
     */
    public static void allow(Channel channel, boolean allowed) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, allowed);
    }

    /**
     * Called when the client has closed its sending side, possibly more than once with TLS. The subclass must
     * eventually close the connection.
     */
    protected abstract void inputEnded();

    @Override
    public final void userEventTriggered(ChannelHandlerContext context, Object event) {
        boolean ended = event == ChannelInputShutdownEvent.INSTANCE
                // With TLS, a client can send close_notify and keep its socket open.
                || (event instanceof SslCloseCompletionEvent closeNotify && closeNotify.isSuccess());
        if (ended) {
            inputEnded();
        } else if (event != ChannelInputShutdownReadComplete.INSTANCE) {
            context.fireUserEventTriggered(event);
        }
    }
}
