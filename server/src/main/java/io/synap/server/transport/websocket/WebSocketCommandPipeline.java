package io.synap.server.transport.websocket;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.JsonHeapEstimate;
import io.synap.server.core.value.ProtoFrameCodec;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ShardGroupConnector;
import java.util.ArrayDeque;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The command pipeline of one WebSocket, from message to replies. It reserves heap for each message, decodes it, and
 * starts its commands in order. Commands are queued while the connection {@linkplain #isBlocked is blocked}. Confined
 * to its event loop.
 *
 * <p>It also owns the connection's state for forwarding and failover. A forwarding link is an internal WebSocket that
 * carries one client's requests to another node. A hook is an authorization callback to the application's backend. The
 * path subscription is the one that the WebSocket's URL has opened.
 */
final class WebSocketCommandPipeline {
    private static final RequestHeapBudget HEAP_BUDGET = RequestHeapBudget.GLOBAL;

    /**
     * Messages up to this size are charged to the heap budget only while earlier calls are pending; see
     * {@link DeferredCalls#countedBytes}.
     */
    private static final int UNCOUNTED_BYTES_MAX = 1024;

    /** Larger messages are decoded on a worker thread, because that takes milliseconds. */
    private static final int INLINE_DECODE_BYTES_MAX = 256 * 1024;

    private final WebSocketConnection connection;
    private final SubprotocolCodec codec;
    /** Commands that wait until earlier ones finish. */
    private @Nullable ArrayDeque<QueuedRequest> queuedRequests;
    /** The heap reservations of running commands; null until a command with a reservation runs. */
    private @Nullable RunningCommandMemory heapReservations;

    /** The idempotency session that the client named last. */
    private IdempotencySessionId session = IdempotencySessionId.NONE;

    /**
     * The server side of the forwarding link; null unless another node has opened this connection for one of its
     * clients.
     */
    private final @Nullable ForwardingLinkServer linkServer;

    private final boolean acceptsLeaderLost;

    /** The failover state, which is created on first use. */
    private @Nullable ConnectionFailover failover;

    /** The forwarder, which is created when a request first needs another node. */
    private @Nullable ShardGroupForwarder forwarder;

    /** The client's last login command, which is replayed on forwarding links; null if there was none. */
    private byte @Nullable [] lastLoginCommand;

    /** The time of the last read. The socket is not read while commands wait, so this is when they arrived. */
    private long arrivalNanos;

    private long lastRequestNumber;
    private boolean decodingOnWorker;

    /**
     * Whether a command waits for space in the write-ahead log. {@link #onOpeningCallStarted} sets it too, to hold back
     * commands in the same way.
     */
    private boolean awaitingLogOrOpeningCall;

    /** The login that waits for an identity provider's keys; null if there is none. */
    private @Nullable WebSocketCall pendingTokenLogin;

    private int callsAwaitingHook;
    private int runningCallCount;

    /** The calls that get their reply later; null while there are none. */
    private @Nullable DeferredCalls deferredCalls;

    private record QueuedRequest(
            SubprotocolCodec.Request request, @Nullable WebSocketHeapReservation heapReservation) {}

    WebSocketCommandPipeline(WebSocketConnection connection, HttpServerExchange handshake) {
        this.linkServer = ShardGroupConnector.isLink(handshake)
                ? new ForwardingLinkServer(connection, ShardGroupConnector.mode(handshake))
                : null;
        this.acceptsLeaderLost = WebSocketEndpoint.acceptsLeaderLost(handshake);
        this.connection = connection;
        this.codec = connection.codec();
    }

    /**
     * Returns whether the next command must wait: for a message being decoded, log space, a hook, a forwarded request
     * that must finish first, a login, or the limit of concurrent commands. Some long polls do not count
     * towards that limit.
     */
    boolean isBlocked() {
        return decodingOnWorker
                || pendingTokenLogin != null
                || awaitsLogCapacityOrHook()
                || (forwarder != null && forwarder.requests.hasBarrier())
                || (linkServer != null && linkServer.isLoggingIn())
                || runningCallCount - (deferredCalls == null ? 0 : deferredCalls.uncountedWaits())
                        >= connection.endpoint().settings().commandsMax();
    }

    /** Blocks commands while the path subscription is being opened or the connect hook is being called. */
    void onOpeningCallStarted() {
        awaitingLogOrOpeningCall = true;
        runningCallCount++;
    }

    void onOpeningCallDone(WebSocketCall call) {
        awaitingLogOrOpeningCall = false;
        complete(call);
    }

    /** Executes the commands of a message. */
    void decodeAndExecute(boolean binary, byte[] content) {
        // On a forwarding link, text messages are headers and binary messages are requests.
        if (linkServer != null && !binary) {
            linkServer.onTextMessage(content);
            return;
        }
        boolean large = content.length > INLINE_DECODE_BYTES_MAX;
        long bytes = large ? 0 : bytesToReserve(content);
        if (large || !HEAP_BUDGET.tryReserveForParsing(bytes, 0)) {
            decodeOnWorker(content);
            return;
        }
        SubprotocolCodec.Message message;
        try {
            message = codec.read(content);
        } catch (SynapException error) {
            HEAP_BUDGET.release(bytes);
            rejectUnreadable(error);
            return;
        }
        executeMessage(message, bytes);
    }

    /** Returns the heap bytes to reserve for a message. */
    private long bytesToReserve(byte[] content) {
        boolean isSmall = content.length <= UNCOUNTED_BYTES_MAX;
        return !isSmall
                ? estimateHeapBytes(content)
                : deferredCalls == null ? 0 : deferredCalls.countedBytes(estimateHeapBytes(content));
    }

    private long estimateHeapBytes(byte[] content) {
        return codec.isBinary() ? ProtoFrameCodec.heapBytes(content) : JsonHeapEstimate.bytesOf(content);
    }

    /** Decodes a message on a worker thread, after memory for it is reserved. */
    private void decodeOnWorker(byte[] content) {
        if (!HEAP_BUDGET.tryReserve(content.length)) {
            rejectUnreadable(HEAP_BUDGET.overloadedError());
            return;
        }
        decodingOnWorker = true;
        connection.endpoint().addDecodingBytes(content.length);
        connection
                .endpoint()
                .runOnWorker(
                        () -> estimateHeapBytes(content),
                        (bytes, _) -> reserveMemoryThenDecode(content, bytes == null ? content.length : bytes));
    }

    /** Reserves the rest of the memory that a message needs. Its length is reserved already. */
    private void reserveMemoryThenDecode(byte[] content, long bytes) {
        int reservedBytes = content.length;
        if (bytes > HEAP_BUDGET.bytesMax()) {
            onDecoded(null, HEAP_BUDGET.tooLargeError(), reservedBytes);
            return;
        }
        HEAP_BUDGET.await(
                bytes - reservedBytes, reservedBytes, connection.executor(), connection.executor(), refusal -> {
                    connection.endpoint().addDecodingBytes(refusal == null ? bytes - reservedBytes : 0);
                    if (refusal != null || connection.isClosing()) {
                        onDecoded(null, refusal, refusal == null ? bytes : reservedBytes);
                    } else {
                        connection
                                .endpoint()
                                .runOnWorker(
                                        () -> codec.read(content),
                                        (message, error) -> onDecoded(message, error, bytes));
                    }
                });
    }

    private void onDecoded(SubprotocolCodec.@Nullable Message message, @Nullable Throwable error, long reservedBytes) {
        decodingOnWorker = false;
        connection.endpoint().addDecodingBytes(-reservedBytes);
        if (message == null || connection.isClosing()) {
            HEAP_BUDGET.release(reservedBytes);
        }
        if (connection.isClosing()) {
            return;
        }
        if (message != null) {
            executeMessage(message, reservedBytes);
        } else if (error instanceof SynapException synapException) {
            rejectUnreadable(synapException);
        } else {
            connection.closeOnUnexpectedError(error == null ? new IllegalStateException("nothing was read") : error);
        }
        connection.scheduleIteration();
    }

    private void rejectUnreadable(SynapException error) {
        if (linkServer != null) {
            linkServer.rejectUnreadable();
            return;
        }
        BufferedResultEncoder out = connection.endpoint().replyEncoder(codec);
        out.clear();
        codec.fail(out, null, error.code(), String.valueOf(error.getMessage()));
        connection.output().writeReply(out);
    }

    private void executeMessage(SubprotocolCodec.Message message, long bytes) {
        if (!message.session().isNone()) {
            session = message.session();
        }
        int count = message.requests().size();
        WebSocketHeapReservation reservation = bytes == 0 ? null : new WebSocketHeapReservation(bytes, count);
        if (reservation != null && count == 0) {
            reservation.release();
        }
        for (SubprotocolCodec.Request request : message.requests()) {
            if (queuedRequests != null || connection.isBlocked()) {
                ArrayDeque<QueuedRequest> queue = queuedRequests;
                if (queue == null) {
                    queue = new ArrayDeque<>(count);
                    queuedRequests = queue;
                }
                queue.add(new QueuedRequest(request, reservation));
            } else {
                admitAndStart(request, reservation);
            }
        }
    }

    private void admitAndStart(SubprotocolCodec.Request request, @Nullable WebSocketHeapReservation reservation) {
        // On a forwarding link, admit() returns null if it has sent the request back unexecuted.
        ForwardedRequestHeader forwardingHeader = linkServer == null ? null : linkServer.admit();
        if (linkServer == null || forwardingHeader != null) {
            startCall(
                    new WebSocketCommandCall(connection, request, session, ++lastRequestNumber, forwardingHeader)
                            .withArrivalTime(arrivalNanos),
                    reservation);
        } else if (reservation != null) {
            reservation.commandDone();
        }
    }

    /**
     * Executes a request from the forwarder's queue on this node, as another attempt that keeps its heap reservation.
     */
    void retryLocally(WebSocketCommandCall call) {
        WebSocketHeapReservation reservation = heapReservations == null ? null : heapReservations.remove(call);
        call.abandon();
        startCall(call.newAttempt(), reservation);
    }

    private void startCall(WebSocketCommandCall call, @Nullable WebSocketHeapReservation reservation) {
        runningCallCount++;
        if (reservation != null) {
            if (heapReservations == null) {
                heapReservations = new RunningCommandMemory(connection);
            }
            heapReservations.put(call, reservation);
        }
        CommandExecutor commands = connection.endpoint().commands();
        commands.startSpanIfTraced(call);
        commands.replyScheduler().run(call);
    }

    /** Executes commands that had to wait. Returns true if none is left. */
    boolean executeQueued() {
        ArrayDeque<QueuedRequest> queue = queuedRequests;
        while (queue != null && !connection.isBlocked()) {
            QueuedRequest next = queue.poll();
            if (next == null) {
                queuedRequests = null;
                return true;
            }
            admitAndStart(next.request(), next.heapReservation());
        }
        return queue == null;
    }

    @Nullable
    ForwardingLinkServer linkServer() {
        return linkServer;
    }

    /** Whether the client prefers the error LEADER_LOST to a closed connection. */
    boolean acceptsLeaderLost() {
        return acceptsLeaderLost;
    }

    ConnectionFailover getOrCreateFailover() {
        if (failover == null) {
            failover = new ConnectionFailover(connection);
        }
        return failover;
    }

    /** Returns the failover state; null if nothing on this connection has depended on the leader. */
    @Nullable
    ConnectionFailover failoverIfUsed() {
        return failover;
    }

    boolean isPathForwarded() {
        return failover != null && failover.forwardedPathSubscription() != null;
    }

    /** Records the arrival of input, and discards the cached read fence, which is too old for these requests. */
    void onInputArrived(long nowNanos) {
        arrivalNanos = nowNanos;
        if (failover != null) {
            failover.discardReadFence();
        }
    }

    /** Called when this node stops being the leader. */
    void onLeadershipEnded() {
        if (linkServer != null) {
            linkServer.startDraining();
        } else if (failover != null) {
            failover.onLeadershipEnded();
        }
    }

    /** Lets the requests that wait for a leader continue. */
    void onLeaderChanged() {
        if (forwarder != null) {
            connection.scheduleIteration();
        }
    }

    void sweep(long now) {
        if (forwarder != null) {
            forwarder.resumeLinkReads();
            forwarder.closeIdleLinks(now);
        }
    }

    ShardGroupForwarder getOrCreateForwarder() {
        if (forwarder == null) {
            forwarder = new ShardGroupForwarder(connection);
        }
        return forwarder;
    }

    boolean hasActiveLeaderLink() {
        return forwarder != null && forwarder.hasActiveLeaderLink();
    }

    /**
     * Returns whether a pending forwarded request with a lower request number matches the filter. Long.MAX_VALUE tests
     * all of them.
     */
    boolean hasForwardedBefore(long number, Predicate<ForwardedRequest> filter) {
        return forwarder != null && forwarder.requests.hasBefore(number, filter);
    }

    /**
     * Returns whether a disconnected client has remaining commands that can still be forwarded. They are dropped if no
     * leader is ready: after a failover, they could overwrite the client's later writes on another connection.
     */
    boolean canForwardRemaining(boolean hasInput) {
        boolean hasRemaining = hasForwardedBefore(Long.MAX_VALUE, ForwardedRequest::isSequential)
                || ((hasInput || queuedRequests != null)
                        && connection.endpoint().isFollower());
        return hasRemaining && linkServer == null && connection.endpoint().readyLeader() != null;
    }

    void resubscribe(WebSocketCommandCall call) {
        runningCallCount++;
        getOrCreateForwarder().enqueue(call, ShardGroupTopology.LEADER, 0);
    }

    /**
     * Cancels the earlier request with this ID that is waiting locally or in the forwarder. Returns whether a request
     * was cancelled. A forwarded long poll also loses its remaining wait time, so it ends even if the other node returns
     * it before the cancel arrives.
     */
    boolean cancel(String id, WebSocketCommandCall cancel) {
        WebSocketCommandCall target =
                deferredCalls == null ? null : deferredCalls.findWaiting(id, cancel.requestNumber());
        return target != null
                && (target.cancelWait() || (forwarder != null && forwarder.requests.tryCancelQueued(target, cancel)));
    }

    /** Sends or executes the forwarder's queued requests, as far as their order allows. */
    void processForwardedRequests() {
        if (forwarder != null) {
            forwarder.processRequests();
        }
    }

    /** Resumes reading from the forwarding links if the client has consumed enough output. */
    void resumeLinks() {
        if (forwarder != null) {
            forwarder.resumeLinkReads();
        }
    }

    /**
     * Returns the bit mask of the shards that this request must not access locally, because earlier forwarded requests
     * for them are pending or were returned.
     */
    long pendingShardMaskBefore(long number) {
        if (forwarder == null) {
            return linkServer == null ? 0 : linkServer.shardsClosedToHandlers();
        }
        return connection.endpoint().isFollower() ? 0 : forwarder.requests.shardsBefore(number);
    }

    byte @Nullable [] lastLoginCommand() {
        return lastLoginCommand;
    }

    /** Saves a login command, and schedules its replay on the open forwarding links. */
    void saveLoginForReplay(byte[] command) {
        lastLoginCommand = command;
        connection.scheduleIteration();
    }

    /** Whether a command waits for log capacity or for a hook, and no other may overtake it. */
    boolean awaitsLogCapacityOrHook() {
        return awaitingLogOrOpeningCall || callsAwaitingHook > 0;
    }

    DeferredCalls getOrCreateDeferredCalls() {
        if (deferredCalls == null) {
            deferredCalls = new DeferredCalls();
        }
        return deferredCalls;
    }

    /**
     * Returns whether there is a subscription, or a command that was authorized and has no reply yet. A login does not
     * count.
     */
    boolean hasAuthorizedWork() {
        return connection.subscriptionCount() > 0 || (deferredCalls != null && deferredCalls.hasOtherThanLogin());
    }

    void reauthorizeWaits() {
        if (deferredCalls != null) {
            deferredCalls.reauthorize();
        }
    }

    boolean hasLocalWait() {
        return deferredCalls != null && deferredCalls.hasLocalWait();
    }

    /**
     * Returns whether all pending work consists of account changes. They get their replies even if they revoke the
     * client's own permissions.
     */
    boolean onlyChangesAccounts() {
        return deferredCalls != null && deferredCalls.hasOnlyAccountChanges() && connection.subscriptionCount() == 0;
    }

    /** Blocks commands until this login completes, so that a key rotation does not let pipelined commands overtake it. */
    void awaitTokenLogin(WebSocketCall login) {
        pendingTokenLogin = login;
    }

    void complete(WebSocketCall call) {
        if (call.equals(pendingTokenLogin)) {
            pendingTokenLogin = null;
            connection.scheduleIteration();
        }
        runningCallCount--;
        WebSocketHeapReservation reservation = heapReservations == null ? null : heapReservations.remove(call);
        if (reservation != null) {
            reservation.commandDone();
        }
        // remove() returns true when no deferred call is left.
        if (deferredCalls != null && deferredCalls.remove(call)) {
            deferredCalls = null;
        }
    }

    void setAwaitingLogCapacity(WebSocketCall call, boolean waits) {
        awaitingLogOrOpeningCall = waits;
        onWaitStateChanged(call, waits);
    }

    void setAwaitingHook(WebSocketCall call, boolean waits) {
        callsAwaitingHook += waits ? 1 : -1;
        onWaitStateChanged(call, waits);
    }

    private void onWaitStateChanged(WebSocketCall call, boolean waits) {
        if (waits) {
            getOrCreateDeferredCalls().add(call);
        } else {
            releaseUnusedReservations();
            connection.scheduleIteration();
        }
    }

    /**
     * Completes a call and sends its reply.
     *
     * @param chunkedReply null unless the reply is sent in chunks
     * @param awaitedPosition the log position that must be synced first; 0 for none
     */
    void sendReply(WebSocketCall call, SubprotocolCodec.@Nullable ChunkedReply chunkedReply, long awaitedPosition) {
        complete(call);
        if (connection.isClosing()) {
            if (chunkedReply != null) {
                chunkedReply.close();
            }
            return;
        }
        if (chunkedReply == null) {
            connection.output().writeReply(call.out());
            if (call.out().size() > WebSocketBufferAccounting.EXEMPT_BYTES) {
                connection.accountLargeReply();
            }
        } else {
            connection.output().queueLargeReply(chunkedReply);
        }
        connection.flushWhenCommitted(awaitedPosition);
    }

    /** Completes a command that has no reply. An error is sent as an event. */
    void completeWithoutReply(WebSocketCall call, @Nullable SubscriptionEvent error) {
        complete(call);
        if (error != null) {
            connection.flowControl().sendEvent(codec.eventHead(null), error);
        }
        if (!connection.inIteration()) {
            connection.scheduleIteration();
        }
    }

    /** Drops the waiting commands and cancels the running ones, because the client has left. */
    void cancelAll() {
        if (forwarder != null) {
            forwarder.close();
        }
        if (queuedRequests != null) {
            for (QueuedRequest queued : queuedRequests) {
                if (queued.heapReservation() != null) {
                    queued.heapReservation().commandDone();
                }
            }
            queuedRequests = null;
        }
        releaseUnusedReservations();
        if (deferredCalls != null) {
            deferredCalls.clientDisconnected();
        }
    }

    /** Keeps a call's heap reservation until the stage completes. */
    void keepReservationUntil(WebSocketCall call, CompletionStage<?> stage) {
        if (heapReservations != null) {
            heapReservations.reserveUntil(call, stage);
        }
    }

    private void releaseUnusedReservations() {
        if (heapReservations != null) {
            heapReservations.releaseIfUnused();
        }
    }
}
