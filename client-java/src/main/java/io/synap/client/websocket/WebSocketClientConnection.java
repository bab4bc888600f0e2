package io.synap.client.websocket;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireEvent;
import io.synap.client.wire.WireValue;
import io.synap.client.wire.WireWriter;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.URI;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * One WebSocket connection. One thread reads, only the thread that holds the wire lock (the write lock in
 * {@link ClientCallSender}) writes, and any thread may abort the connection.
 */
final class WebSocketClientConnection implements WebSocketFrameInput.Sink, Frames.Receiver {
    /** Receives the connection's callbacks, on the reader thread. */
    interface Owner {
        /** The call was answered and is no longer in flight; it is completed next. */
        void answered(OutboundClientCall clientCall);

        /** The call is no longer in flight, and has to be sent again. */
        void repeat(OutboundClientCall clientCall, SynapClientException reason);

        void event(WireEvent event);

        /** A ping must be answered. */
        void pinged();

        /** Whether there is another server to try if this one takes no writes. */
        default boolean hasAlternative() {
            return false;
        }

        /** Whether the next connection logs in, possibly with another token. */
        default boolean hasCredentials() {
            return false;
        }
    }

    private static final System.Logger LOG = System.getLogger(WebSocketClientConnection.class.getName());
    /** The number of bytes that fit into the socket buffers, so that a caller can write them without blocking. */
    private static final int UNANSWERED_BYTES_MAX = 16 * 1024;

    final InFlightClientCalls inFlight;
    private final Owner owner;
    private final Socket tcpSocket;
    private final WebSocketFrameInput input;
    private final WebSocketFrameOutput output;
    private final Socket socket;
    private boolean refusesWrites;
    private boolean isLoggedOut;
    private volatile boolean dispatching;

    private volatile long lastReadNanos = System.nanoTime();
    /**
     * Bytes written since something was received. The writer adds, the reader resets, and a lost update does no harm.
     */
    private volatile int unansweredBytes;

    /** Guarded by the wire lock. */
    private boolean closeSent;

    private volatile byte @Nullable [] pendingPongPayload;
    private volatile boolean pingDue;

    /**
     * Wraps a connected socket.
     *
     * @param tcpSocket the socket to close in order to end the connection
     * @param ioSocket the socket to read and write: the same one, or TLS on top of it
     */
    WebSocketClientConnection(Owner owner, int inFlightMax, Socket tcpSocket, Socket ioSocket, SecureRandom random)
            throws IOException {
        this.owner = owner;
        this.inFlight = new InFlightClientCalls(inFlightMax);
        this.tcpSocket = tcpSocket;
        this.socket = ioSocket;
        this.input = new WebSocketFrameInput(ioSocket.getInputStream(), this);
        this.output = new WebSocketFrameOutput(ioSocket.getOutputStream(), random);
    }

    void performHandshake(URI endpoint, String authorization, SecureRandom random) throws IOException {
        WebSocketClientHandshake.perform(endpoint, authorization, socket.getOutputStream(), input, random);
    }

    /**
     * Reads until the server closes the connection.
     *
     * @throws IOException if the connection is lost in another way
     */
    WebSocketFrameInput.Closing readAll() throws IOException {
        return input.readAll();
    }

    @Override
    public void heard() {
        lastReadNanos = System.nanoTime();
        unansweredBytes = 0;
    }

    @Override
    public void message(byte[] bytes, int from, int to) throws ProtocolException {
        dispatching = true;
        try {
            Frames.read(bytes, from, to, this);
        } catch (BadFrameException e) {
            ProtocolException broken = new ProtocolException(String.valueOf(e.getMessage()));
            broken.initCause(e);
            throw broken;
        } finally {
            dispatching = false;
        }
        // failure() sets these flags. Throwing ends the read loop after the whole frame is dispatched, so that the
        // client reconnects.
        if (refusesWrites) {
            throw new ProtocolException("it is a replica and takes no writes, so the next endpoint is tried");
        }
        if (isLoggedOut) {
            throw new ProtocolException("the login has ended");
        }
    }

    @Override
    public void ping(byte[] content) {
        pendingPongPayload = content;
        owner.pinged();
    }

    @Override
    public void answer(long id, WireValue payload) {
        OutboundClientCall clientCall = inFlight.remove(id);
        if (clientCall == null) {
            return; // The response arrived after the call's deadline.
        }
        owner.answered(clientCall);
        try {
            clientCall.call.answered(payload);
        } catch (Throwable e) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "the answer to " + clientCall.call.command() + " could not be processed",
                    e);
            clientCall.call.failed(
                    SynapClientException.of(ClientFault.CODEC_FAILED, String.valueOf(e.getMessage()), e));
        }
    }

    /** Whether the reader thread is dispatching responses, whose calls are no longer in flight. */
    boolean isDispatching() {
        return dispatching;
    }

    /** Whether the connection ended because the server is read-only, loading or leaderless. Confined to the reader thread. */
    boolean refusesWrites() {
        return refusesWrites;
    }

    @Override
    public void failure(long id, SynapClientException reason) {
        // The token has expired: the server refuses calls at once, but closes the connection only later. The call is
        // kept, to be resent after the next login.
        if (reason.is(ErrorCode.UNAUTHENTICATED) && owner.hasCredentials()) {
            isLoggedOut = true;
            inFlight.markRefused(id);
            return;
        }
        // STARTING comes from a replica during its full sync, which can take minutes.
        if ((reason.is(ErrorCode.READ_ONLY) || reason.is(ErrorCode.STARTING) || reason.is(ErrorCode.NO_LEADER))
                && owner.hasAlternative()) {
            refusesWrites = true;
            if (inFlight.isRepeatable(id)) {
                // The call stays in flight, so it is resent to the next server after the reconnect.
                return;
            }
        }
        OutboundClientCall clientCall = inFlight.remove(id);
        if (clientCall != null
                && reason.is(ErrorCode.LEADER_LOST)
                && !clientCall.call.command().isOrdered()) {
            // A command that is not ordered is a read, so it is safe to retry after the leader was lost.
            owner.repeat(clientCall, reason);
        } else if (clientCall != null && isTemporary(clientCall, reason) && clientCall.pinnedConnection == null) {
            // The commands of subscriptions are pinned, and have their own retries.
            owner.repeat(clientCall, reason);
        } else if (clientCall != null) {
            owner.answered(clientCall);
            clientCall.call.failed(isIndeterminate(clientCall, reason) ? indeterminateError(reason) : reason);
        } else if (id == 0) {
            throw new BadFrameException("the server refused a frame: " + reason.getMessage());
        }
    }

    /** Job commands also pause briefly during an upgrade. Other commands can lack their feature level for long. */
    private static boolean isTemporary(OutboundClientCall clientCall, SynapClientException reason) {
        return reason.is(ErrorCode.SHARD_MOVING)
                || (reason.is(ErrorCode.FEATURE_NOT_READY)
                        && clientCall.call.command().name().startsWith("jobs."));
    }

    /** Whether the outcome is unknown: a retry was refused, but the first attempt may have been executed. */
    private static boolean isIndeterminate(OutboundClientCall clientCall, SynapClientException reason) {
        return clientCall.isRetry
                && clientCall.call.command().isOrdered()
                && (reason.kind() == ErrorCode.Kind.UNAVAILABLE
                        || reason.is(ErrorCode.NO_PERMISSION)
                        || reason.is(ErrorCode.HOOK_REFUSED)
                        || reason.is(ErrorCode.UNAUTHENTICATED));
    }

    private static SynapClientException indeterminateError(SynapClientException reason) {
        return SynapClientException.of(
                ClientFault.CONNECTION_LOST, "the repeated call was refused: " + reason.getMessage(), reason);
    }

    @Override
    public void event(WireEvent event) {
        owner.event(event);
    }

    /** Sends a message. Its content starts after the space for the frame's head. */
    void send(WireWriter frame) throws IOException {
        int before = unansweredBytes;
        unansweredBytes = before + frame.size();
        output.message(frame.array(), frame.size());
    }

    /** Sends pending pings and pongs. */
    void sendControls() throws IOException {
        byte[] pingPayload = pendingPongPayload;
        if (pingPayload != null) {
            pendingPongPayload = null;
            output.pong(pingPayload);
        }
        if (pingDue) {
            pingDue = false;
            output.ping();
        }
    }

    void sendClose(int code) throws IOException {
        if (!closeSent) {
            closeSent = true;
            output.close(code, "");
        }
    }

    /** Adds a ping to the next control frames. */
    void requestPing() {
        pingDue = true;
    }

    /** Whether the load is low enough to write this many bytes directly, without blocking or batching. */
    boolean canWriteDirectly(int callsMax, int bytes) {
        return inFlight.count() <= callsMax && unansweredBytes + bytes <= UNANSWERED_BYTES_MAX;
    }

    /** Returns the time of the last read, or of the last progress of a large write, by {@link System#nanoTime}. */
    long lastActivityNanos() {
        long progress = output.progressNanos();
        long lastRead = lastReadNanos;
        return progress - lastRead > 0 ? progress : lastRead;
    }

    /** Closes the connection at once: threads that read or write get an error. */
    void abort() {
        try {
            // Closing TLS in an orderly way could block behind a writer that waits for the server.
            tcpSocket.close();
        } catch (IOException ignored) {
            // The connection is no longer needed, even if closing it fails.
        }
    }
}
