package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of a client connection that a follower relays. Adds a length prefix to all output and inserts
 * {@link RelayCheckpoint}s, which tell the follower which requests have been replied to. Framing starts with the first
 * request after the handshake. Confined to its event loop.
 *
 * <p>When the leader steps down, it "releases" the connection: a last checkpoint guarantees that the remaining requests
 * were not executed, so the follower can send them to the next leader. A connection is "pinned" while it has state that
 * exists only on this leader, such as an open MULTI or a subscription.
 */
final class RelayFrameEncoder extends ChannelDuplexHandler {
    private final RespConnection connection;

    /** The client's CLIENT REPLY mode from the handshake, which takes effect at the first request. */
    private final RespClientState.ReplyMode replyMode;

    /** The channel context; null before the first request and after the channel is closed. */
    private @Nullable ChannelHandlerContext context;

    private RelayCheckpoint.Session reportedSession;
    private ClientIdentity reportedIdentity;
    private long receivedBytes;
    /** The number of request bytes that the last checkpoint reported as replied to. */
    private long repliedBytes;

    private int reportedFlags;

    /** Whether output was written since the last checkpoint. */
    private boolean hasWritten;

    private boolean releasing;

    RelayFrameEncoder(RespConnection connection, RespClientState.ReplyMode replyMode) {
        this.connection = connection;
        this.replyMode = replyMode;
        this.reportedSession = connection.client().session();
        this.reportedIdentity = connection.client().identity();
    }

    /**
     * Stops executing further requests. They are returned to the follower once the running requests have been replied
     * to.
     */
    void release() {
        releasing = true;
    }

    boolean isReleasing() {
        return releasing;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (receivedBytes == 0) {
            context = ctx;
            connection.client().setReplyMode(replyMode);
        }
        receivedBytes += ((ByteBuf) message).readableBytes();
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        int length = ((ByteBuf) message).readableBytes();
        if (context != null && length > 0) {
            hasWritten = true;
            var _ = ctx.write(ctx.alloc().directBuffer(Integer.BYTES).writeInt(length), ctx.voidPromise());
        }
        var _ = ctx.write(message, promise);
    }

    /**
     * Writes a checkpoint if there is something to report, and returns whether it did. Call it only when no earlier
     * output is waiting to be sent.
     */
    boolean writeCheckpoint() {
        ChannelHandlerContext ctx = context;
        RespBlockReasons blockReasons = connection.blockReasons();
        // No checkpoint is written during a command, unless it is blocked waiting for other clients, like BLPOP.
        boolean isRunning = connection.isInBatch()
                || connection.progress() != null
                || (blockReasons.suspension() != null && !blockReasons.awaitsOtherClients());
        if (ctx == null || isRunning || connection.isClosing()) {
            return false;
        }
        int newFlags = currentFlags();
        // A blocked command was consumed from the input but has no reply, so the offset must not advance.
        long newRepliedBytes = (newFlags & RelayCheckpoint.BLOCKED) != 0
                ? repliedBytes
                : receivedBytes - connection.input().length();
        if (!hasWritten && newRepliedBytes == repliedBytes && newFlags == reportedFlags) {
            return false;
        }
        RelayCheckpoint.Session previousSession = reportedSession;
        reportedSession = connection.client().session();
        boolean loggedIn = !reportedIdentity.equals(connection.client().identity());
        reportedIdentity = connection.client().identity();
        hasWritten = false;
        repliedBytes = newRepliedBytes;
        reportedFlags = newFlags;
        // The session (protocol, database, names and login) is included only after a login or a change.
        RelayCheckpoint checkpoint = loggedIn
                ? new RelayCheckpoint(newRepliedBytes, newFlags | RelayCheckpoint.LOGGED_IN, reportedSession)
                : new RelayCheckpoint(
                        newRepliedBytes, newFlags, reportedSession.equals(previousSession) ? null : reportedSession);
        var _ = ctx.write(checkpoint.encodeFrame(ctx.alloc()), ctx.voidPromise());
        return true;
    }

    /** Returns the checkpoint flags for the connection's state. Local state means MULTI, WATCH or client tracking. */
    private int currentFlags() {
        RespClientState client = connection.client();
        boolean isListening = client.isSubscriber();
        // With replies turned off, only a closed connection tells the client that writes may have been lost.
        boolean pinned = isListening || client.hasLocalState() || client.replyMode() != RespClientState.ReplyMode.ON;
        boolean released = releasing && connection.blockReasons().suspension() == null;
        boolean skipsReply = client.replyMode() == RespClientState.ReplyMode.SKIP;
        // The remaining state fits into flags, so the connection is released without being pinned.
        if (released && !client.isSubscriber() && !client.hasLocalState()) {
            return RelayCheckpoint.RELEASED
                    | (client.replyMode() == RespClientState.ReplyMode.OFF ? RelayCheckpoint.REPLY_OFF : 0)
                    | (skipsReply ? RelayCheckpoint.REPLY_SKIP : 0);
        }
        return (pinned ? RelayCheckpoint.PINNED : 0)
                | (isListening ? RelayCheckpoint.LISTENING : 0)
                | (client.transaction() != null ? RelayCheckpoint.IN_TRANSACTION : 0)
                | (released ? RelayCheckpoint.RELEASED : 0)
                | (!released && connection.blockReasons().awaitsOtherClients() ? RelayCheckpoint.BLOCKED : 0);
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        RespEventLoop loop = connection.loop();
        // A healthy leader is closing the connection on purpose. The CLOSE frame tells the follower to disconnect the
        // client instead of failing over.
        if (context != null && !releasing && !loop.isStopped() && loop.node().writeRefusal() == null) {
            var _ = ctx.writeAndFlush(ctx.alloc().directBuffer(Integer.BYTES).writeInt(RelayCheckpoint.CLOSE));
        }
        context = null;
        var _ = ctx.close(promise);
    }
}
