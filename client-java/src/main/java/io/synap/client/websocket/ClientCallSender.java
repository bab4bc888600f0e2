package io.synap.client.websocket;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireWriter;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls, and decides what happens to them when the connection is lost. Thread-safe.
 *
 * <p>While few calls are in progress, the caller writes its call itself, which gives the shortest response time.
 * Otherwise calls go through the backlog, and one thread, the sender, combines them into frames, which grow with the
 * load. A thread must hold the wire lock to write.
 */
final class ClientCallSender implements Runnable {
    /** The maximum size of all waiting calls in bytes; a single call may be larger. */
    static final long BACKLOG_BYTES_MAX = 16L * 1024 * 1024;

    private static final System.Logger LOG = System.getLogger(ClientCallSender.class.getName());
    private static final int FRAME_BYTES = 64 * 1024;
    private static final int FRAME_BYTES_KEPT = 1024 * 1024;
    /** The size of a frame besides its requests: the session and the number below which all calls are answered. */
    private static final int FRAME_HEAD_BYTES_MAX = 64;

    private static final int DIRECT_BYTES_MAX = 4 * 1024;
    private static final int DIRECT_CALLS_MAX = 3;
    private static final long FAREWELL_MILLIS_MAX = 100;
    private static final int CLOSED_TOO_LARGE = 1009;
    private static final int CLOSED_BY_HOOK = 4430;
    private static final long FINISH_LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ClientSessions sessions = new ClientSessions();
    private final ClientSendQueue sendQueue;
    private final int messageBytesMax;
    private final Optional<Duration> blockMax;

    private final ReentrantLock wire = new ReentrantLock();
    /** Guarded by the wire lock. */
    private final WireWriter frame = new WireWriter(FRAME_BYTES);

    // Confined to the sender.
    private final List<OutboundClientCall> taken = new ArrayList<>();
    private final List<OutboundClientCall> dropped = new ArrayList<>();

    private volatile @Nullable WebSocketClientConnection connection;
    private volatile String disconnectReason = "";
    /** Accepted calls are still sent, and no more are accepted. */
    private volatile boolean finishing;

    ClientCallSender(int callsMax, int messageBytesMax, Optional<Duration> blockMax) {
        this.sendQueue = new ClientSendQueue(sessions, callsMax, BACKLOG_BYTES_MAX);
        this.messageBytesMax = messageBytesMax;
        this.blockMax = blockMax;
    }

    /** Sends a call, directly or through the backlog. */
    void send(OutboundClientCall clientCall) {
        if (Call.isGivingBack()) {
            sendOwn(clientCall);
            return;
        }
        if (finishing) {
            fail(clientCall, SynapClientException.of(ClientFault.CLIENT_CLOSED));
            return;
        }
        if (refused(clientCall) || direct(clientCall)) {
            return;
        }
        SynapClientException refusal =
                ClientTransportThread.isCurrent() ? sendQueue.offer(clientCall) : sendQueue.put(clientCall, blockMax);
        if (refusal != null) {
            fail(clientCall, refusal);
        }
    }

    /**
     * Like {@link #sendOwn}, but before all other calls, so that a subscription does not miss events that these cause.
     */
    void sendFirst(OutboundClientCall clientCall) {
        sendOwn(clientCall, true);
    }

    /** Sends one of the transport's own calls. It ignores the limits and does not block. */
    void sendOwn(OutboundClientCall clientCall) {
        sendOwn(clientCall, false);
    }

    private void sendOwn(OutboundClientCall clientCall, boolean before) {
        if (refused(clientCall)) {
            return;
        }
        SynapClientException refusal = sendQueue.add(clientCall, before);
        if (refusal != null) {
            fail(clientCall, refusal);
        }
    }

    private boolean refused(OutboundClientCall clientCall) {
        if ((long) clientCall.bytes + FRAME_HEAD_BYTES_MAX <= messageBytesMax) {
            return false;
        }
        fail(
                clientCall,
                SynapClientException.ofServer(
                        ErrorCode.BODY_TOO_LARGE.name(),
                        clientCall.call.command() + " has " + clientCall.bytes + " bytes, but the client sends at most "
                                + messageBytesMax + " (ClientOptions.messageBytesMax)"));
        return true;
    }

    /** Writes the call on the calling thread if no other call waits and writing does not block. */
    private boolean direct(OutboundClientCall clientCall) {
        WebSocketClientConnection open = connection;
        if (open == null
                || clientCall.bytes > DIRECT_BYTES_MAX
                || !open.isQuiet(DIRECT_CALLS_MAX, clientCall.bytes)
                || ClientTransportThread.isCurrent()
                || !wire.tryLock()) {
            return false;
        }
        try {
            if (connection != open || open.inFlight.freeWaits() <= 0 || !sendQueue.pass(clientCall)) {
                return false;
            }
            if (clientCall.isNumbered() && clientCall.number == 0 && !sessions.assign(clientCall)) {
                return false;
            }
            begin(clientCall.session);
            if (!append(open, clientCall)) {
                return false;
            }
            transmit(open);
            return true;
        } finally {
            wire.unlock();
        }
    }

    private void begin(@Nullable ClientIdempotencySession session) {
        frame.clear(FRAME_BYTES_KEPT);
        frame.skip(WebSocketFrameOutput.HEAD_BYTES_MAX);
        if (session != null) {
            Frames.session(frame, session.id(), session.answeredBelow());
        }
    }

    /** Adds the call to the calls in flight and to the frame; false if the connection is closed. */
    private boolean append(WebSocketClientConnection open, OutboundClientCall clientCall) {
        if (!open.inFlight.add(clientCall)) {
            return false;
        }
        Call<?> call = clientCall.call;
        Frames.request(
                frame,
                clientCall.id,
                call.command().encoded(),
                clientCall.nextArguments(),
                clientCall.number,
                call.traceparent(),
                call.durability().encoded(),
                clientCall.nextAttempt(),
                clientCall.retryId);
        if (call.mayWait() && call.isAbandoned()) {
            // It was abandoned on its way from the backlog into this frame.
            cancel(call);
        }
        return true;
    }

    /** Ends the wait of a call in flight. The cancel is written before all later calls. */
    void cancel(Call<?> call) {
        WebSocketClientConnection open = connection;
        if (open != null && open.inFlight.cancel(call)) {
            sendQueue.requestControl();
        }
    }

    private void transmit(WebSocketClientConnection open) {
        try {
            open.send(frame);
        } catch (IOException e) {
            // The reading thread notices the error too, and decides what happens to the calls in flight.
            drop(open);
        }
    }

    private synchronized void drop(WebSocketClientConnection gone) {
        if (connection == gone) {
            connection = null;
            sendQueue.connected(false);
        }
        gone.abort();
    }

    /** The loop of the sender. */
    @Override
    public void run() {
        try {
            while (sendQueue.awaitWork()) {
                sendFrame();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sendFrame() {
        wire.lock();
        try {
            WebSocketClientConnection open = connection;
            if (open == null) {
                sendQueue.clearControl();
                return;
            }
            try {
                sendQueue.take(open, taken, dropped);
                open.sendControls();
                begin(null);
                if (open.inFlight.writeCancels(frame)) {
                    open.send(frame);
                }
                boolean isOpen = true;
                while (isOpen && !taken.isEmpty()) {
                    isOpen = sendTaken(open);
                }
            } catch (IOException e) {
                drop(open);
            } catch (RuntimeException | Error e) {
                LOG.log(System.Logger.Level.ERROR, "sending a frame failed", e);
                drop(open);
            } finally {
                sendQueue.requeue(taken).forEach(this::failClosed);
                taken.clear();
            }
        } finally {
            wire.unlock();
        }
        dropped.forEach(this::dropped);
        dropped.clear();
    }

    /** Sends the first calls that share a session, because a frame has only one; false if the connection is closed. */
    private boolean sendTaken(WebSocketClientConnection open) throws IOException {
        ClientIdempotencySession session = null;
        int count = 0;
        for (OutboundClientCall each : taken) {
            if (session == null) {
                session = each.session;
            } else if (each.session != null && each.session != session) {
                break;
            }
            count++;
        }
        begin(session);
        int added = 0;
        while (added < count && append(open, taken.get(added))) {
            added++;
        }
        taken.subList(0, added).clear();
        if (added > 0) {
            open.send(frame);
        }
        return added == count;
    }

    /** Starts to use a new connection. Calls that have to be repeated are already in the backlog. */
    synchronized void use(WebSocketClientConnection next) {
        connection = next;
        sendQueue.connected(true);
    }

    @Nullable
    WebSocketClientConnection connection() {
        return connection;
    }

    /** Sets the reason why there is no connection, for the errors of calls that time out. */
    void setDisconnectReason(String why) {
        disconnectReason = why;
        sendQueue.failedToConnect();
    }

    /** The connection is lost: calls in flight are sent again if that is safe. */
    void lost(WebSocketClientConnection gone, int code, String reason) {
        drop(gone);
        setDisconnectReason(reason);
        sendQueue.bound(gone).forEach(each -> fail(each, lostBefore(reason)));
        List<OutboundClientCall> repeated = new ArrayList<>();
        List<OutboundClientCall> all = gone.inFlight.close();
        int largest = all.stream().mapToInt(each -> each.bytes).max().orElse(0);
        long now = System.nanoTime();
        for (OutboundClientCall clientCall : all) {
            if (clientCall.call.isDone()) {
                fail(clientCall, SynapClientException.of(ClientFault.CONNECTION_LOST));
            } else if (clientCall.refused && !clientCall.repeated) {
                // It counts as unsent, so it fails at once if the next login is refused.
                clientCall.refused = false;
                clientCall.id = 0;
                repeated.add(clientCall);
            } else if (code == CLOSED_BY_HOOK && !clientCall.repeated) {
                // The server has executed nothing on this connection.
                fail(clientCall, SynapClientException.ofServer(ErrorCode.HOOK_REFUSED.name(), reason));
            } else if (clientCall.call.command().retry() == Command.Retry.NEVER) {
                fail(clientCall, SynapClientException.of(ClientFault.CONNECTION_LOST, "connection lost: " + reason, null));
            } else if (code == CLOSED_TOO_LARGE && clientCall.bytes > FRAME_BYTES && clientCall.bytes == largest) {
                // Sending this call again would close the next connection too.
                fail(clientCall, SynapClientException.ofServer(ErrorCode.BODY_TOO_LARGE.name(), reason));
            } else {
                clientCall.repeated = true;
                if (clientCall.isOver(now)) {
                    overdue(clientCall);
                } else {
                    repeated.add(clientCall);
                }
            }
        }
        sendQueue.requeue(repeated).forEach(this::failClosed);
    }

    private static SynapClientException lostBefore(String reason) {
        return SynapClientException.unsent(ClientFault.CONNECTION_LOST, "connection lost: " + reason);
    }

    private void dropped(OutboundClientCall clientCall) {
        fail(
                clientCall,
                clientCall.wasSent()
                        ? SynapClientException.of(ClientFault.CONNECTION_LOST)
                        : lostBefore("the call belongs to an earlier connection"));
    }

    void repeat(OutboundClientCall clientCall) {
        clientCall.repeated = true;
        sendQueue.requeue(List.of(clientCall)).forEach(this::failClosed);
    }

    void answered(OutboundClientCall clientCall) {
        clientCall.releaseNumber();
        sendQueue.moved();
    }

    /** A control frame must be sent. */
    void requestControl() {
        sendQueue.requestControl();
    }

    /** Fails the calls that were never sent. */
    void failUnsent(SynapClientException reason) {
        List<OutboundClientCall> unsent = sendQueue.unsent();
        // As in failOverdue, the application's code must not block this thread.
        var _ = Thread.ofVirtual().name("synap-client-refused").start(() -> unsent.forEach(each -> fail(each, reason)));
    }

    /** Fails calls whose deadline has passed. */
    void failOverdue(long now) {
        List<OutboundClientCall> late = new ArrayList<>(sendQueue.overdue(now));
        List<OutboundClientCall> expired = new ArrayList<>();
        WebSocketClientConnection open = connection;
        if (open != null) {
            late.addAll(open.inFlight.overdue(now, expired));
        }
        if (!late.isEmpty() || !expired.isEmpty()) {
            // Completing a call runs the application's code, which must not block the timer.
            var _ = Thread.ofVirtual().name("synap-client-late").start(() -> {
                late.forEach(this::overdue);
                expired.forEach(each -> each.call.completeExceptionally(tooLate(each)));
            });
        }
        sendQueue.moved();
    }

    private void overdue(OutboundClientCall clientCall) {
        fail(clientCall, tooLate(clientCall));
    }

    private SynapClientException tooLate(OutboundClientCall clientCall) {
        if (!clientCall.wasSent()) {
            return connection == null
                    ? notConnected()
                    : SynapClientException.unsent(
                            ClientFault.DEADLINE_PASSED, "the deadline passed while the call waited to be sent");
        }
        return !clientCall.call.command().isOrdered()
                ? SynapClientException.repeatable(ClientFault.DEADLINE_PASSED, ClientFault.DEADLINE_PASSED.message())
                : SynapClientException.of(ClientFault.DEADLINE_PASSED);
    }

    /** The error for a missing connection, with the reason. */
    SynapClientException notConnected() {
        String why = disconnectReason;
        String message = ClientFault.NOT_CONNECTED.message() + (why.isEmpty() ? "" : "; " + why);
        return SynapClientException.of(ClientFault.NOT_CONNECTED, message, null);
    }

    private void fail(OutboundClientCall clientCall, SynapClientException reason) {
        clientCall.releaseNumber();
        clientCall.call.failed(reason);
    }

    private void failClosed(OutboundClientCall clientCall) {
        boolean undecided = clientCall.wasSent() && clientCall.call.command().isOrdered();
        fail(
                clientCall,
                undecided
                        ? SynapClientException.undecided(
                                ClientFault.CLIENT_CLOSED, "the client was closed before the answer came")
                        : SynapClientException.of(ClientFault.CLIENT_CLOSED));
    }

    /** Accepts no more calls; those already accepted are still sent. */
    void refuseCalls() {
        finishing = true;
    }

    /**
     * Waits for the accepted calls, except calls that may wait at the server. This polls, because closing is rare and
     * answers should not be slowed down by signalling.
     */
    void awaitCalls(Duration most) {
        long end = System.nanoTime() + most.toNanos();
        while (isBusy()
                && end - System.nanoTime() > 0
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(this, FINISH_LOOK_NANOS);
        }
    }

    private boolean isBusy() {
        if (!wire.tryLock()) {
            // Calls that are moving from the backlog into a frame are in neither.
            return true;
        }
        try {
            WebSocketClientConnection open = connection;
            // In this order, because an answer in flight can add a call that gives its result back.
            return (open != null && (open.inFlight.isBusy() || open.isDispatching())) || sendQueue.isBusy();
        } finally {
            wire.unlock();
        }
    }

    /** Fails all calls, and sends a close frame if possible. */
    void close() {
        sendQueue.close().forEach(this::failClosed);
        WebSocketClientConnection open = connection;
        if (open != null) {
            open.inFlight.close().forEach(this::failClosed);
            sendCloseFrame(open, 1000);
        }
    }

    /** Sends a close frame, unless another thread is blocked while writing. */
    void sendCloseFrame(WebSocketClientConnection open, int code) {
        try {
            if (wire.tryLock(FAREWELL_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                try {
                    open.sendClose(code);
                } finally {
                    wire.unlock();
                }
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "the close frame could not be sent", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
