package io.synap.server.cluster.forwarding;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.synap.server.core.topology.MemberSessionTable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Binds a connection from another member to its ticket, on any transport. Confined to the connection's event loop.
 *
 * <p>The end of the ticket closes the socket. So each transport drops the parked requests, waits and consumers as it does for any
 * client that disconnects, and no request has to check an epoch.
 */
public final class ForwardedChannel {
    private static final AttributeKey<ForwardedChannel> KEY = AttributeKey.valueOf(ForwardedChannel.class, "ticket");

    private final Channel channel;

    /** Completes after the transport has handled the disconnect, which is later than the close of the socket. */
    private final CompletableFuture<Void> unregistered = new CompletableFuture<>();

    private Runnable releaseTicket = () -> {};

    private ForwardedChannel(Channel channel) {
        this.channel = channel;
        // The handler is added only then, because a protocol upgrade would remove it.
        var _ = channel.closeFuture().addListener(_ -> awaitUnregistration());
    }

    /**
     * Returns false if the ticket is not valid, so that nothing of it may be executed. It replaces an earlier ticket of the connection.
     *
     * @param isAnswered whether the ticket's HTTP request has ended, so that the connection may be in use for another ticket
     */
    public static boolean admit(
            MemberSessionTable sessions, String ticket, Channel channel, BooleanSupplier isAnswered) {
        if (!channel.isActive()) {
            return false;
        }
        Attribute<ForwardedChannel> attribute = channel.attr(KEY);
        if (attribute.get() == null) {
            attribute.set(new ForwardedChannel(channel));
        }
        ForwardedChannel forwarded = attribute.get();
        Runnable release = sessions.admit(ticket, () -> forwarded.closeUnless(isAnswered));
        if (release == null) {
            return false;
        }
        forwarded.releaseTicket.run();
        forwarded.releaseTicket = release;
        return true;
    }

    /** Whether the connection had a ticket and is closed, so that its member has given up its requests. From any thread. */
    public static boolean isRevoked(Channel channel) {
        return !channel.isOpen() && channel.hasAttr(KEY);
    }

    /** From any thread. */
    private CompletableFuture<Void> closeUnless(BooleanSupplier isAnswered) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        return done.thenComposeAsync(_ -> isAnswered.getAsBoolean() ? done : close(), channel.eventLoop());
    }

    private CompletableFuture<Void> close() {
        if (channel.isOpen()) {
            // The other handlers would wait until the member has read their output.
            var _ = channel.pipeline().firstContext().close();
        }
        return unregistered;
    }

    private void awaitUnregistration() {
        if (!channel.isRegistered()) {
            ended();
            return;
        }
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerRemoved(ChannelHandlerContext context) {
                ended();
            }
        });
    }

    private void ended() {
        releaseTicket.run();
        unregistered.complete(null);
    }
}
