package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import org.jspecify.annotations.Nullable;

/**
 * The leader's end of a relayed connection: frames its output, see {@link RelayCheckpoint}. Confined to its event loop. It starts with
 * the first request after the handshake.
 */
final class RelayFrameEncoder extends ChannelDuplexHandler {
    private final RespConnection connection;
    private final RespClientState.ReplyMode replyMode;

    /** Null before the start, and after the end. */
    private @Nullable ChannelHandlerContext context;

    private RelayCheckpoint.Session session;
    private ClientIdentity identity;
    private long receivedBytes;
    private long answeredBytes;
    private int flags;
    private boolean hasWritten;
    private boolean releasing;

    RelayFrameEncoder(RespConnection connection, RespClientState.ReplyMode replyMode) {
        this.connection = connection;
        this.replyMode = replyMode;
        this.session = connection.client().session();
        this.identity = connection.client().identity();
    }

    /** No further request may start. The member gets them back when the others have their replies. */
    void release() {
        releasing = true;
    }

    boolean isReleasing() {
        return releasing;
    }

    @Override
    public void channelRead(ChannelHandlerContext own, Object message) {
        if (receivedBytes == 0) {
            context = own;
            connection.client().replyMode(replyMode);
        }
        receivedBytes += ((ByteBuf) message).readableBytes();
        own.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext own, Object message, ChannelPromise promise) {
        int length = ((ByteBuf) message).readableBytes();
        if (context != null && length > 0) {
            hasWritten = true;
            var _ = own.write(own.alloc().directBuffer(Integer.BYTES).writeInt(length), own.voidPromise());
        }
        var _ = own.write(message, promise);
    }

    /** Called when no output is held. Writes a checkpoint if there is something to report, and returns whether it did. */
    boolean checkpoint() {
        ChannelHandlerContext own = context;
        RespBlockReasons stops = connection.stops();
        boolean isRunning = connection.isInBatch()
                || connection.progress() != null
                || (stops.suspension() != null && !stops.awaitsOthers());
        if (own == null || isRunning || connection.isClosing()) {
            return false;
        }
        int present = presentFlags();
        long answered = (present & RelayCheckpoint.BLOCKED) != 0
                ? answeredBytes
                : receivedBytes - connection.input().length();
        if (!hasWritten && answered == answeredBytes && present == flags) {
            return false;
        }
        RelayCheckpoint.Session before = session;
        session = connection.client().session();
        boolean loggedIn = !identity.equals(connection.client().identity());
        identity = connection.client().identity();
        hasWritten = false;
        answeredBytes = answered;
        flags = present;
        RelayCheckpoint checkpoint = loggedIn
                ? new RelayCheckpoint(answered, present | RelayCheckpoint.LOGGED_IN, session)
                : new RelayCheckpoint(answered, present, session.equals(before) ? null : session);
        var _ = own.write(checkpoint.frame(own.alloc()), own.voidPromise());
        return true;
    }

    private int presentFlags() {
        RespClientState client = connection.client();
        boolean monitors = connection.loop().shared().monitors().has(connection);
        boolean listens = client.isSubscriber() || monitors;
        // Without replies, only the end of the connection tells a client that writes may be lost.
        boolean pinned = listens || client.hasLocalState() || client.replyMode() != RespClientState.ReplyMode.ON;
        boolean released = releasing && connection.stops().suspension() == null;
        boolean skips = client.replyMode() == RespClientState.ReplyMode.SKIP;
        if (released && !client.isSubscriber() && !client.hasLocalState() && !(monitors && skips)) {
            return RelayCheckpoint.RELEASED
                    | (client.replyMode() == RespClientState.ReplyMode.OFF ? RelayCheckpoint.REPLY_OFF : 0)
                    | (skips ? RelayCheckpoint.REPLY_SKIP : 0)
                    | (monitors ? RelayCheckpoint.MONITORING : 0);
        }
        return (pinned ? RelayCheckpoint.PINNED : 0)
                | (listens ? RelayCheckpoint.LISTENING : 0)
                | (client.transaction() != null ? RelayCheckpoint.IN_TRANSACTION : 0)
                | (released ? RelayCheckpoint.RELEASED : 0)
                | (!released && connection.stops().awaitsOthers() ? RelayCheckpoint.BLOCKED : 0);
    }

    @Override
    public void close(ChannelHandlerContext own, ChannelPromise promise) {
        RespEventLoop loop = connection.loop();
        if (context != null && !releasing && !loop.isStopped() && loop.node().refusal() == null) {
            var _ = own.writeAndFlush(own.alloc().directBuffer(Integer.BYTES).writeInt(RelayCheckpoint.CLOSE));
        }
        context = null;
        var _ = own.close(promise);
    }
}
