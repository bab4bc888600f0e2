package io.synap.server.cluster.forwarding;

import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.parsetools.RecordParser;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link MemberLink} on a socket. Confined to its event loop, except for the methods of that interface.
 *
 * <p>A frame is an i32 length, a byte for the kind, and the message. Control frames are empty heartbeats. The member sends the first
 * one; the leader's first one says that it accepts writes. A control frame with a byte says that it has stopped to; the member
 * confirms that by closing the socket.
 */
public final class MemberLinkSocket implements MemberLink {
    /** The value of the header Upgrade in the request that opens a link. */
    public static final String PROTOCOL = "synap-member-link";

    private static final Logger LOG = LoggerFactory.getLogger(MemberLinkSocket.class);
    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final int WRITABLE_BYTES_MAX = 4 << 20;
    private static final long QUEUED_BYTES_MAX = RetainedHeapLimit.scaled(64 << 20);
    private static final int FRAME_BYTES_MAX = 1 << 30;
    private static final int SILENT_SECONDS_MAX = 10;

    /** An HTTP connection after the upgrade, and how to close it. */
    public record Upgraded(NetSocket socket, Runnable close) {}

    private final NetSocket socket;
    private final Runnable close;
    private final Context context;
    private final String peer;
    private final MemberLinks.Side side;
    private final RecordParser parser = RecordParser.newFixed(Integer.BYTES);
    private final Promise<Void> greeted = Promise.promise();
    private final Promise<Void> ended = Promise.promise();
    private final long timer;
    private boolean inFrame;
    private boolean up;
    private boolean down;
    private boolean resigned;
    private int silentSeconds;

    // Guarded by this.
    private @Nullable Buffer batch;
    private long queuedBytes;
    private boolean closed;

    MemberLinkSocket(Upgraded upgraded, Context context, String peer, MemberLinks.Side side) {
        this.socket = upgraded.socket();
        this.close = upgraded.close();
        this.context = context;
        this.peer = peer;
        this.side = side;
        this.timer = context.owner().setPeriodic(1_000, _ -> checkHeartbeat());
        parser.handler(this::parsed);
        socket.exceptionHandler(broken -> {
            LOG.debug("the member link with {} has failed", peer, broken);
            end();
        });
        socket.closeHandler(_ -> end());
        socket.handler(bytes -> {
            silentSeconds = 0;
            parser.handle(bytes);
        });
    }

    /** Completes with the peer's first heartbeat. */
    Future<Void> greeted() {
        return greeted.future();
    }

    Future<Void> ended() {
        return ended.future();
    }

    boolean isUp() {
        return up;
    }

    void heartbeat() {
        var _ = send(Kind.CONTROL, new byte[0]);
    }

    /** Ends the link, because this node does not lead any more. */
    void resign() {
        var _ = send(Kind.CONTROL, new byte[1]);
        synchronized (this) {
            closed = true;
        }
        down = true;
        side.down(this);
    }

    boolean hasPeerResigned() {
        return resigned;
    }

    /** Gives the link to the handlers. */
    void start() {
        up = true;
        side.up(this);
    }

    private void checkHeartbeat() {
        if (++silentSeconds > SILENT_SECONDS_MAX) {
            LOG.info("the member link with {} was silent for {} seconds", peer, SILENT_SECONDS_MAX);
            end();
        } else if (up) {
            heartbeat();
        }
    }

    private void parsed(Buffer part) {
        if (down) {
            return;
        }
        try {
            inFrame = !inFrame;
            parser.fixedSizeMode(inFrame ? Objects.checkIndex(part.getInt(0), FRAME_BYTES_MAX) : Integer.BYTES);
            if (!inFrame) {
                dispatch(KINDS.get(part.getByte(0)), part);
            }
        } catch (RuntimeException fault) {
            LOG.error("a message from {} has failed, so the member link is closed", peer, fault);
            end();
        }
    }

    private void dispatch(Kind kind, Buffer frame) {
        if (kind == Kind.CONTROL && frame.length() > 1) {
            resigned = true;
            end();
        } else if (kind == Kind.CONTROL) {
            greeted.tryComplete();
        } else {
            side.received(this, kind, ByteBuffer.wrap(frame.getBytes(1, frame.length())));
        }
    }

    @Override
    public String peer() {
        return peer;
    }

    @Override
    @SuppressWarnings("EnumOrdinal") // Kinds are only appended.
    public synchronized boolean send(Kind kind, byte[] message) {
        if (!closed && queuedBytes > QUEUED_BYTES_MAX) {
            LOG.warn("{} does not read its member link, which is closed", peer);
            close();
        }
        if (closed) {
            return false;
        }
        if (batch == null) {
            batch = Buffer.buffer();
            context.runOnContext(_ -> flush());
        }
        batch.appendInt(1 + message.length).appendByte((byte) kind.ordinal()).appendBytes(message);
        queuedBytes += Integer.BYTES + 1L + message.length;
        return true;
    }

    private void flush() {
        Buffer frames;
        synchronized (this) {
            frames = batch;
            batch = null;
        }
        if (frames != null) {
            int bytes = frames.length();
            socket.write(frames).onComplete(_ -> {
                if (written(bytes)) {
                    side.drained(this);
                }
            });
        }
    }

    /** Returns whether the link has become writable. */
    private synchronized boolean written(int bytes) {
        boolean wasWritable = isWritable();
        queuedBytes -= bytes;
        return !wasWritable && isWritable();
    }

    @Override
    public synchronized boolean isWritable() {
        return !closed && queuedBytes <= WRITABLE_BYTES_MAX;
    }

    @Override
    public synchronized void close() {
        closed = true;
        context.runOnContext(_ -> end());
    }

    void end() {
        synchronized (this) {
            closed = true;
        }
        down = true;
        if (ended.tryComplete()) {
            flush();
            context.owner().cancelTimer(timer);
            close.run();
            side.down(this);
        }
    }
}
