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
 * <p>A frame consists of an i32 length, a kind byte and the message. An empty control frame is a heartbeat. The member
 * sends the first heartbeat; the leader's first heartbeat signals that it accepts writes. A control frame with a
 * one-byte body signals that the leader has stepped down, which the member confirms by closing the socket.
 */
public final class MemberLinkSocket implements MemberLink {
    /** The value of the Upgrade header in the request that opens a link. */
    public static final String PROTOCOL = "synap-member-link";

    private static final Logger LOG = LoggerFactory.getLogger(MemberLinkSocket.class);
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The backpressure threshold of the send queue. Above {@link #QUEUED_BYTES_MAX} the link is closed. */
    private static final int WRITABLE_BYTES_MAX = 4 << 20;

    private static final long QUEUED_BYTES_MAX = RetainedHeapLimit.scaled(64 << 20);
    private static final int FRAME_BYTES_MAX = 1 << 30;
    private static final int SILENT_SECONDS_MAX = 10;

    /** An HTTP connection after the upgrade, and how to close it. */
    public record Upgraded(NetSocket socket, Runnable closeConnection) {}

    private final NetSocket socket;
    private final Runnable closeConnection;
    private final Context context;
    private final String peer;

    /** The handlers of this end of the link, which is either the member's or the leader's. */
    private final MemberLinks.Side side;

    private final RecordParser parser = RecordParser.newFixed(Integer.BYTES);
    private final Promise<Void> firstHeartbeat = Promise.promise();
    private final Promise<Void> ended = Promise.promise();
    private final long heartbeatTimerId;
    private boolean expectsBody;

    /** Set by {@link #start} and never cleared. Periodic heartbeats are sent from then on. */
    private boolean started;

    /** Set when the link has ended or this leader has stepped down. Incoming frames are ignored from then on. */
    private boolean receiveClosed;

    private boolean peerResigned;
    private int silentSeconds;

    // Guarded by this.
    private @Nullable Buffer batch;
    private long queuedBytes;

    /** Whether {@link #send} refuses further messages. */
    private boolean sendClosed;

    MemberLinkSocket(Upgraded upgraded, Context context, String peer, MemberLinks.Side side) {
        this.socket = upgraded.socket();
        this.closeConnection = upgraded.closeConnection();
        this.context = context;
        this.peer = peer;
        this.side = side;
        this.heartbeatTimerId = context.owner().setPeriodic(1_000, _ -> checkHeartbeat());
        parser.handler(this::onRecord);
        socket.exceptionHandler(error -> {
            LOG.debug("the member link with {} has failed", peer, error);
            closeNow();
        });
        socket.closeHandler(_ -> closeNow());
        socket.handler(bytes -> {
            silentSeconds = 0;
            parser.handle(bytes);
        });
    }

    /** Completes with the peer's first heartbeat. */
    Future<Void> firstHeartbeat() {
        return firstHeartbeat.future();
    }

    Future<Void> ended() {
        return ended.future();
    }

    boolean isUp() {
        return started;
    }

    void sendHeartbeat() {
        var _ = send(Kind.CONTROL, new byte[0]);
    }

    /** Notifies the member that this node has stepped down, and takes the link down. */
    void resign() {
        var _ = send(Kind.CONTROL, new byte[1]);
        synchronized (this) {
            sendClosed = true;
        }
        receiveClosed = true;
        side.onClose(this);
    }

    boolean hasPeerResigned() {
        return peerResigned;
    }

    /** Marks the link as up and notifies the handlers. */
    void start() {
        started = true;
        side.onOpen(this);
    }

    private void checkHeartbeat() {
        if (++silentSeconds > SILENT_SECONDS_MAX) {
            LOG.info("the member link with {} was silent for {} seconds", peer, SILENT_SECONDS_MAX);
            closeNow();
        } else if (started) {
            sendHeartbeat();
        }
    }

    /** Handles the parser's output, which alternates between a length prefix and a frame body. */
    private void onRecord(Buffer chunk) {
        if (receiveClosed) {
            return;
        }
        try {
            expectsBody = !expectsBody;
            parser.fixedSizeMode(expectsBody ? Objects.checkIndex(chunk.getInt(0), FRAME_BYTES_MAX) : Integer.BYTES);
            if (!expectsBody) {
                dispatch(KINDS.get(chunk.getByte(0)), chunk);
            }
        } catch (RuntimeException e) {
            LOG.error("cannot handle a message from {}; closing the member link", peer, e);
            closeNow();
        }
    }

    private void dispatch(Kind kind, Buffer frame) {
        if (kind == Kind.CONTROL && frame.length() > 1) {
            peerResigned = true;
            closeNow();
        } else if (kind == Kind.CONTROL) {
            firstHeartbeat.tryComplete();
        } else {
            side.onMessage(this, kind, ByteBuffer.wrap(frame.getBytes(1, frame.length())));
        }
    }

    @Override
    public String peer() {
        return peer;
    }

    @Override
    @SuppressWarnings(
            "EnumOrdinal") // Ordinals are stable on the wire, because kinds are only added at the end of the enum.
    public synchronized boolean send(Kind kind, byte[] message) {
        if (!sendClosed && queuedBytes > QUEUED_BYTES_MAX) {
            LOG.warn("closing the member link with {}: its send queue is full", peer);
            close();
        }
        if (sendClosed) {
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
                if (onWritten(bytes)) {
                    side.onDrained(this);
                }
            });
        }
    }

    /** Accounts for a completed write, and returns whether the link has become writable. */
    private synchronized boolean onWritten(int bytes) {
        boolean wasWritable = isWritable();
        queuedBytes -= bytes;
        return !wasWritable && isWritable();
    }

    @Override
    public synchronized boolean isWritable() {
        return !sendClosed && queuedBytes <= WRITABLE_BYTES_MAX;
    }

    @Override
    public synchronized void close() {
        sendClosed = true;
        context.runOnContext(_ -> closeNow());
    }

    /** Closes the socket and notifies the handlers. Idempotent; must run on the event loop. */
    void closeNow() {
        synchronized (this) {
            sendClosed = true;
        }
        receiveClosed = true;
        if (ended.tryComplete()) {
            flush();
            context.owner().cancelTimer(heartbeatTimerId);
            closeConnection.run();
            side.onClose(this);
        }
    }
}
