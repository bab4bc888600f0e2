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
 * The leader's side of a connection on which another member forwards client requests. Confined to the connection's
 * event loop.
 *
 * <p>The connection is bound to a ticket: a fencing token of the forwarding member's session, which becomes invalid
 * when that member abandons its requests or its session ends. The socket is then closed, so that no late request
 * executes. Each transport drops the blocked requests and consumers as it does for any client that disconnects.
 */
public final class ForwardedChannel {
    private static final AttributeKey<ForwardedChannel> KEY = AttributeKey.valueOf(ForwardedChannel.class, "ticket");

    private final Channel channel;

    /** Completes after the transport has handled the disconnect, which is later than the close of the socket. */
    private final CompletableFuture<Void> unregistered = new CompletableFuture<>();

    private Runnable releaseTicket = () -> {};

    private ForwardedChannel(Channel channel) {
        this.channel = channel;
        // Add the pipeline handler only after the close, because a protocol upgrade would remove it.
        var _ = channel.closeFuture().addListener(_ -> awaitUnregistration());
    }

    /**
     * Binds the connection to the ticket, replacing any earlier ticket.
     *
     * @param isRequestComplete whether the ticket's HTTP request has completed, in which case the connection may be in
     *     use for another ticket
     * @return false if the ticket is invalid or the connection is closed; the caller must then not execute its requests
     */
    public static boolean admit(
            MemberSessionTable sessions, String ticket, Channel channel, BooleanSupplier isRequestComplete) {
        if (!channel.isActive()) {
            return false;
        }
        Attribute<ForwardedChannel> attribute = channel.attr(KEY);
        if (attribute.get() == null) {
            attribute.set(new ForwardedChannel(channel));
        }
        ForwardedChannel forwarded = attribute.get();
        Runnable release = sessions.admit(ticket, () -> forwarded.closeUnless(isRequestComplete));
        if (release == null) {
            return false;
        }
        forwarded.releaseTicket.run();
        forwarded.releaseTicket = release;
        return true;
    }

    /**
     * Whether the connection had a ticket and is closed, which means that the forwarding member has abandoned its
     * requests. Thread-safe.
     */
    public static boolean isRevoked(Channel channel) {
        return !channel.isOpen() && channel.hasAttr(KEY);
    }

    /** Closes the connection on its event loop, unless the request has completed. Thread-safe. */
    private CompletableFuture<Void> closeUnless(BooleanSupplier isRequestComplete) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        return done.thenComposeAsync(_ -> isRequestComplete.getAsBoolean() ? done : close(), channel.eventLoop());
    }

    private CompletableFuture<Void> close() {
        if (channel.isOpen()) {
            // Close from the head of the pipeline: the other handlers would wait until the member has read their
            // output.
            var _ = channel.pipeline().firstContext().close();
        }
        return unregistered;
    }

    private void awaitUnregistration() {
        if (!channel.isRegistered()) {
            onUnregistered();
            return;
        }
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerRemoved(ChannelHandlerContext context) {
                onUnregistered();
            }
        });
    }

    private void onUnregistered() {
        releaseTicket.run();
        unregistered.complete(null);
    }
}
