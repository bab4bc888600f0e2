package io.synap.client.websocket;

import io.synap.client.callback.OwnThreads;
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
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls over the WebSocket, and retries or fails them when the connection is lost. Thread-safe.
 *
 * <p>While few calls are in flight, the calling thread writes directly to the socket for the lowest latency. Otherwise
 * calls go through the send queue, and the sender thread batches them into frames, which grow with the load. A thread
 * must hold the wire lock to write.
 *
 * <p>A session is an ID under which writes get sequence numbers, so that the server can deduplicate retries, as for
 * Kafka's idempotent producer. Sequence number 0 means that none is assigned.
 */
final class ClientCallSender implements Runnable {
    /** The WebSocket close code for a normal closure (RFC 6455). */
    private static final int CLOSED_NORMALLY = 1000;

    /** The maximum size of all waiting calls in bytes; a single call may be larger. */
    static final long BACKLOG_BYTES_MAX = 16L * 1024 * 1024;

    private static final System.Logger LOG = System.getLogger(ClientCallSender.class.getName());
    private static final int FRAME_BYTES = 64 * 1024;

    /** The maximum capacity that the frame buffer retains between frames. */
    private static final int FRAME_BYTES_KEPT = 1024 * 1024;
    /** The frame overhead: the session ID and the low-water mark of completed sequence numbers. */
    private static final int FRAME_HEAD_BYTES_MAX = 64;

    /** The size of the largest call that the calling thread writes to the socket itself. */
    private static final int DIRECT_BYTES_MAX = 4 * 1024;

    /** With more calls than this in flight, further calls go through the send queue. */
    private static final int DIRECT_CALLS_MAX = 3;

    private static final long CLOSE_LOCK_MILLIS_MAX = 100;

    /** The WebSocket close code for a message that is too big (RFC 6455). */
    private static final int CLOSED_TOO_LARGE = 1009;

    /** The WebSocket close code with which the server reports that its connect hook has refused the client. */
    private static final int CLOSED_BY_HOOK = 4430;

    private static final long DRAIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ClientSessions sessions = new ClientSessions();
    private final Random random = new Random(System.nanoTime());
    private final ClientSendQueue sendQueue;
    private final int messageBytesMax;

    /** The timeout for blocking on a full send queue; if empty, the call's deadline applies. */
    private final Optional<Duration> blockMax;

    private final ReentrantLock wireLock = new ReentrantLock();

    /** Orders changes of the connection. A monitor would pin a virtual thread that waits for the send queue. */
    private final ReentrantLock connectionLock = new ReentrantLock();
    /** Guarded by the wire lock. */
    private final WireWriter frame = new WireWriter(FRAME_BYTES);

    // The calls dequeued for the next frame. Confined to the sender thread.
    private final List<OutboundClientCall> batch = new ArrayList<>();

    /**
     * The dequeued calls that are already complete or are bound to an earlier connection. Confined to the sender
     * thread.
     */
    private final List<OutboundClientCall> dropped = new ArrayList<>();

    private volatile @Nullable WebSocketClientConnection connection;
    private volatile String disconnectReason = "";
    /** Whether the client is closing: accepted calls are still sent, but further calls are refused. */
    private volatile boolean isClosing;

    ClientCallSender(int callsMax, int messageBytesMax, Optional<Duration> blockMax) {
        this.sendQueue = new ClientSendQueue(sessions, callsMax, BACKLOG_BYTES_MAX);
        this.messageBytesMax = messageBytesMax;
        this.blockMax = blockMax;
    }

    /** Sends a call, directly or through the send queue. */
    void send(OutboundClientCall clientCall) {
        // An undo call restores items that a cancelled call has consumed. It bypasses the limits, because refusing it
        // would lose them.
        if (Call.isGivingBack()) {
            sendInternal(clientCall);
            return;
        }
        if (isClosing) {
            fail(clientCall, SynapClientException.of(ClientFault.CLIENT_CLOSED));
            return;
        }
        if (rejectIfTooLarge(clientCall) || trySendDirectly(clientCall)) {
            return;
        }
        // A transport thread must not block on a full queue, because the queue drains only while those threads run.
        SynapClientException refusal =
                ClientTransportThread.isCurrent() ? sendQueue.offer(clientCall) : sendQueue.put(clientCall, blockMax);
        if (refusal != null) {
            fail(clientCall, refusal);
        }
    }

    /**
     * Like {@link #sendInternal}, but ahead of all queued calls, so that a subscription does not miss the events that
     * they cause.
     */
    void sendFirst(OutboundClientCall clientCall) {
        sendInternal(clientCall, /* isPriority= */ true);
    }

    /** Sends one of the transport's own calls. It ignores the limits and does not block. */
    void sendInternal(OutboundClientCall clientCall) {
        sendInternal(clientCall, /* isPriority= */ false);
    }

    private void sendInternal(OutboundClientCall clientCall, boolean isPriority) {
        if (rejectIfTooLarge(clientCall)) {
            return;
        }
        SynapClientException refusal = sendQueue.add(clientCall, isPriority);
        if (refusal != null) {
            fail(clientCall, refusal);
        }
    }

    private boolean rejectIfTooLarge(OutboundClientCall clientCall) {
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
    private boolean trySendDirectly(OutboundClientCall clientCall) {
        WebSocketClientConnection current = connection;
        if (current == null
                || clientCall.bytes > DIRECT_BYTES_MAX
                || !current.canWriteDirectly(DIRECT_CALLS_MAX, clientCall.bytes)
                || ClientTransportThread.isCurrent()
                || !wireLock.tryLock()) {
            return false;
        }
        try {
            if (connection != current
                    || current.inFlight.freeLongPollSlots() <= 0
                    || !sendQueue.tryBypass(clientCall)) {
                return false;
            }
            if (clientCall.needsSequence() && clientCall.sequence == 0 && !sessions.assign(clientCall)) {
                return false;
            }
            beginFrame(clientCall.session);
            if (!append(current, clientCall)) {
                return false;
            }
            transmit(current);
            return true;
        } finally {
            wireLock.unlock();
        }
    }

    private void beginFrame(@Nullable ClientIdempotencySession session) {
        frame.clear(FRAME_BYTES_KEPT);
        frame.skip(WebSocketFrameOutput.HEAD_BYTES_MAX);
        if (session != null) {
            Frames.session(frame, session.id(), session.lowWaterMark());
        }
    }

    /** Adds the call to the calls in flight and to the frame; false if the connection is closed. */
    private boolean append(WebSocketClientConnection current, OutboundClientCall clientCall) {
        if (!current.inFlight.add(clientCall)) {
            return false;
        }
        Call<?> call = clientCall.call;
        Frames.request(
                frame,
                clientCall.id,
                call.command().encoded(),
                clientCall.nextArguments(),
                clientCall.sequence,
                call.traceparent(),
                call.durability().encoded(),
                clientCall.nextAttempt(),
                clientCall.retryId);
        if (call.mayWait() && call.isAbandoned()) {
            // The long poll was cancelled or timed out after it left the send queue.
            cancel(call);
        }
        return true;
    }

    /** Asks the server to end an in-flight long poll. The cancel request is written before all later calls. */
    void cancel(Call<?> call) {
        WebSocketClientConnection current = connection;
        if (current != null && current.inFlight.cancel(call)) {
            sendQueue.requestControl();
        }
    }

    private void transmit(WebSocketClientConnection current) {
        try {
            current.send(frame);
        } catch (IOException e) {
            // The reading thread notices the error too, and decides what happens to the calls in flight.
            abortConnection(current);
        }
    }

    private void abortConnection(WebSocketClientConnection lostConnection) {
        connectionLock.lock();
        try {
            if (connection == lostConnection) {
                connection = null;
                sendQueue.setConnected(false);
            }
            lostConnection.abort();
        } finally {
            connectionLock.unlock();
        }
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
        wireLock.lock();
        try {
            WebSocketClientConnection current = connection;
            if (current == null) {
                sendQueue.clearControl();
                return;
            }
            try {
                sendQueue.take(current, batch, dropped);
                current.sendControls();
                beginFrame(null);
                if (current.inFlight.writeCancels(frame)) {
                    current.send(frame);
                }
                boolean isOpen = true;
                while (isOpen && !batch.isEmpty()) {
                    isOpen = sendBatch(current);
                }
            } catch (IOException e) {
                abortConnection(current);
            } catch (RuntimeException | Error e) {
                LOG.log(System.Logger.Level.ERROR, "sending a frame failed", e);
                abortConnection(current);
            } finally {
                sendQueue.requeue(batch).forEach(this::failClosed);
                batch.clear();
            }
        } finally {
            wireLock.unlock();
        }
        dropped.forEach(this::failDropped);
        dropped.clear();
    }

    /** Sends the first calls that share a session, because a frame has only one; false if the connection is closed. */
    private boolean sendBatch(WebSocketClientConnection current) throws IOException {
        ClientIdempotencySession session = null;
        int count = 0;
        for (OutboundClientCall each : batch) {
            if (session == null) {
                session = each.session;
            } else if (each.session != null && each.session != session) {
                break;
            }
            count++;
        }
        beginFrame(session);
        int added = 0;
        while (added < count && append(current, batch.get(added))) {
            added++;
        }
        batch.subList(0, added).clear();
        if (added > 0) {
            current.send(frame);
        }
        return added == count;
    }

    /** Switches to a connection. Calls to retry are already in the send queue. */
    void use(WebSocketClientConnection next) {
        connectionLock.lock();
        try {
            connection = next;
            sendQueue.setConnected(true);
        } finally {
            connectionLock.unlock();
        }
    }

    @Nullable
    WebSocketClientConnection connection() {
        return connection;
    }

    /** Sets the reason why there is no connection, for the errors of calls that time out. */
    void setDisconnectReason(String reason) {
        disconnectReason = reason;
        sendQueue.failedToConnect();
    }

    /** Handles a lost connection: requeues the in-flight calls that are safe to retry, and fails the others. */
    void onConnectionLost(WebSocketClientConnection lostConnection, int closeCode, String reason) {
        abortConnection(lostConnection);
        setDisconnectReason(reason);
        // A pinned call, such as a subscribe request, is valid on one connection only.
        sendQueue.removePinnedTo(lostConnection).forEach(each -> fail(each, unsentError(reason)));
        List<OutboundClientCall> callsToResend = new ArrayList<>();
        List<OutboundClientCall> inFlightCalls = lostConnection.inFlight.close();
        int largestCallBytes =
                inFlightCalls.stream().mapToInt(each -> each.bytes).max().orElse(0);
        long now = System.nanoTime();
        for (OutboundClientCall clientCall : inFlightCalls) {
            if (clientCall.call.isDone()) {
                fail(clientCall, SynapClientException.of(ClientFault.CONNECTION_LOST));
            } else if (clientCall.refused && !clientCall.isRetry) {
                // The server refused the only attempt without executing it. So the call is requeued as never sent, and
                // fails at once if the next login is refused.
                clientCall.refused = false;
                clientCall.id = 0;
                callsToResend.add(clientCall);
            } else if (closeCode == CLOSED_BY_HOOK && !clientCall.isRetry) {
                // The server has executed nothing on this connection.
                fail(clientCall, SynapClientException.ofServer(ErrorCode.HOOK_REFUSED.name(), reason));
            } else if (clientCall.retryPolicy() == Command.Retry.NEVER) {
                fail(
                        clientCall,
                        SynapClientException.of(ClientFault.CONNECTION_LOST, "connection lost: " + reason, null));
            } else if (closeCode == CLOSED_TOO_LARGE
                    && clientCall.bytes > FRAME_BYTES
                    && clientCall.bytes == largestCallBytes) {
                // This is the largest call and exceeds a normal frame, so it has probably caused the close. Resending
                // it would close the next connection too.
                fail(clientCall, SynapClientException.ofServer(ErrorCode.BODY_TOO_LARGE.name(), reason));
            } else {
                clientCall.isRetry = true;
                if (clientCall.isDoneOrExpired(now)) {
                    failTimedOut(clientCall);
                } else {
                    callsToResend.add(clientCall);
                }
            }
        }
        sendQueue.requeue(callsToResend).forEach(this::failClosed);
    }

    private static SynapClientException unsentError(String reason) {
        return SynapClientException.unsent(ClientFault.CONNECTION_LOST, "connection lost: " + reason);
    }

    private void failDropped(OutboundClientCall clientCall) {
        fail(
                clientCall,
                clientCall.wasSent()
                        ? SynapClientException.of(ClientFault.CONNECTION_LOST)
                        : unsentError("the call belongs to an earlier connection"));
    }

    /** Sends a call again: after a backoff if the server is unavailable, and otherwise at once. */
    void retry(OutboundClientCall clientCall, SynapClientException reason) {
        if (reason.kind() == ErrorCode.Kind.UNAVAILABLE) {
            sendQueue.pause(withJitter(clientCall.backOff(reason)));
        } else {
            clientCall.isRetry = true;
        }
        sendQueue.requeue(List.of(clientCall)).forEach(this::failClosed);
    }

    /** Returns between half and all of a backoff. */
    long withJitter(long nanos) {
        return random.nextLong(nanos / 2, nanos);
    }

    void onResponse(OutboundClientCall clientCall) {
        clientCall.releaseSequence();
        sendQueue.onCallCompleted();
    }

    /** Wakes the sender thread to send a control frame. */
    void requestControl() {
        sendQueue.requestControl();
    }

    /** Fails the calls that were never sent. */
    void failUnsent(SynapClientException reason) {
        List<OutboundClientCall> unsent = sendQueue.removeUnsent();
        // Completing a call runs the application's code, which must not block this thread.
        OwnThreads.BACKGROUND.execute(() -> unsent.forEach(each -> fail(each, reason)));
    }

    /** Fails calls whose deadline has passed. */
    void failOverdue(long now) {
        List<OutboundClientCall> overdue = new ArrayList<>(sendQueue.removeOverdue(now));
        List<OutboundClientCall> overdueButInFlight = new ArrayList<>();
        WebSocketClientConnection current = connection;
        if (current != null) {
            overdue.addAll(current.inFlight.removeOverdue(now, overdueButInFlight));
        }
        if (!overdue.isEmpty() || !overdueButInFlight.isEmpty()) {
            // Completing a call runs the application's code, which must not block the timer.
            OwnThreads.BACKGROUND.execute(() -> {
                overdue.forEach(this::failTimedOut);
                overdueButInFlight.forEach(each -> each.call.completeExceptionally(timeoutError(each)));
            });
        }
        sendQueue.onCallCompleted();
    }

    private void failTimedOut(OutboundClientCall clientCall) {
        fail(clientCall, timeoutError(clientCall));
    }

    /**
     * Creates the timeout error, which tells whether a retry is safe: it is if the call was never sent or is not a
     * write (an ordered command).
     */
    private SynapClientException timeoutError(OutboundClientCall clientCall) {
        if (!clientCall.wasSent() && clientCall.lastRefusal != null) {
            return clientCall.lastRefusal;
        }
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
        String reason = disconnectReason;
        String message = ClientFault.NOT_CONNECTED.message() + (reason.isEmpty() ? "" : "; " + reason);
        return SynapClientException.of(ClientFault.NOT_CONNECTED, message, null);
    }

    private void fail(OutboundClientCall clientCall, SynapClientException reason) {
        clientCall.releaseSequence();
        clientCall.call.failed(reason);
    }

    private void failClosed(OutboundClientCall clientCall) {
        // Ordered commands are writes. A write that was sent may have been executed, so its outcome is unknown.
        boolean isIndeterminate =
                clientCall.wasSent() && clientCall.call.command().isOrdered();
        fail(
                clientCall,
                isIndeterminate
                        ? SynapClientException.undecided(
                                ClientFault.CLIENT_CLOSED, "the client was closed before the response arrived")
                        : SynapClientException.of(ClientFault.CLIENT_CLOSED));
    }

    /** Accepts no more calls; those already accepted are still sent. */
    void refuseCalls() {
        isClosing = true;
    }

    /** Waits for the accepted calls, except long polls. */
    void awaitCalls(Duration timeout) {
        awaitWhileBusy(timeout, InFlightClientCalls::isBusy, ClientSendQueue::isBusy);
    }

    /** Like {@link #awaitCalls}, for a client that stays open. It does not wait for later calls. */
    void awaitEarlierCalls(Duration timeout) {
        long order = sendQueue.nextOrder();
        awaitWhileBusy(timeout, inFlight -> inFlight.hasCallBefore(order), queue -> queue.hasCallBefore(order));
    }

    /** It polls, because these waits are rare and signalling would slow down every response. */
    private void awaitWhileBusy(
            Duration timeout, Predicate<InFlightClientCalls> isInFlight, Predicate<ClientSendQueue> isQueued) {
        long end = System.nanoTime() + timeout.toNanos();
        while (hasOutstandingCalls(isInFlight, isQueued)
                && end - System.nanoTime() > 0
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(this, DRAIN_POLL_NANOS);
        }
    }

    private boolean hasOutstandingCalls(
            Predicate<InFlightClientCalls> isInFlight, Predicate<ClientSendQueue> isQueued) {
        if (!wireLock.tryLock()) {
            // The lock holder may have calls that are neither queued nor in flight yet.
            return true;
        }
        try {
            WebSocketClientConnection current = connection;
            // The queue is checked last, because processing a response can enqueue an undo call.
            return (current != null && (isInFlight.test(current.inFlight) || current.isDispatching()))
                    || isQueued.test(sendQueue);
        } finally {
            wireLock.unlock();
        }
    }

    /** Fails all calls, and sends a close frame if possible. */
    void close() {
        sendQueue.close().forEach(this::failClosed);
        WebSocketClientConnection current = connection;
        if (current != null) {
            current.inFlight.close().forEach(this::failClosed);
            sendCloseFrame(current, CLOSED_NORMALLY);
        }
    }

    /** Sends a close frame, unless another thread is blocked while writing. */
    void sendCloseFrame(WebSocketClientConnection current, int closeCode) {
        try {
            if (wireLock.tryLock(CLOSE_LOCK_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                try {
                    current.sendClose(closeCode);
                } finally {
                    wireLock.unlock();
                }
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "the close frame could not be sent", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
