package io.synap.server.transport.embedded;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireEvent;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.ConnectionCommandCall;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.RemoteCommand;
import io.synap.server.core.dispatch.RemoteCommandClient;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeProtoWriter;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.ProtoResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One command call of a client in the server's process. It executes in an {@link EmbeddedEventLoop}, usually on the
 * caller's thread, and its result is delivered after that thread has left the loop. The home loop is the one that owns
 * the client's subscriptions, and the helper is the background thread that runs the loops when no caller does. Confined
 * to its loop, except where noted.
 */
class EmbeddedCall extends ConnectionCommandCall implements Frames.Receiver {
    /**
     * Thrown when a subscription command runs on a loop that does not own the client's subscriptions. The call is then
     * resubmitted to the client's home loop.
     */
    private static final class WrongLoopException extends RuntimeException {
        WrongLoopException() {
            super("the call belongs to another loop", null, false, false);
        }
    }

    /** The next call in the loop's list of finished calls. */
    @Nullable
    EmbeddedCall next;

    private final EmbeddedTransport transport;
    private final Call<?> call;
    private final JsonObjectReader payload;
    private final DurabilityRequirement durability;

    /** Whether the call counts towards the transport's in-flight limit. */
    private final AtomicBoolean countedAsPending = new AtomicBoolean();

    private @Nullable EmbeddedEventLoop loop;
    private @Nullable ProtoResultEncoder out;

    /** Copies a large value into the result in chunks; null for other results. */
    private @Nullable LargeProtoWriter largeValueWriter;

    private @Nullable SynapClientException failure;
    private boolean onHelper;

    /** Set by {@link WrongLoopException}, and cleared when {@link #completeOrResubmit} resubmits the call. */
    private boolean needsHomeLoop;

    /** Set when the handler has produced its response, which may still wait for an fsync. */
    private boolean executed;

    /** Set when the result or error is final and has been queued for delivery. */
    private boolean finished;

    EmbeddedCall(EmbeddedTransport transport, Call<?> call, JsonObjectReader payload) {
        super(RequestEffects.ofNestedCall());
        this.transport = transport;
        this.call = call;
        this.payload = payload;
        this.durability = durability(call.durability());
    }

    private static DurabilityRequirement durability(io.synap.client.transport.Durability requested) {
        return requested.encoded().length == 0
                ? DurabilityRequirement.DEFAULT
                : new DurabilityRequirement(
                        requested.isDisk(),
                        requested.replicas(),
                        requested.timeout().toMillis());
    }

    EmbeddedTransport transport() {
        return transport;
    }

    boolean wraps(Call<?> sent) {
        return call.equals(sent);
    }

    long deadlineNanos() {
        return call.deadlineNanos();
    }

    /** Sets the loop that executes the call. */
    void assignLoop(EmbeddedEventLoop executing) {
        loop = executing;
    }

    EmbeddedEventLoop loop() {
        EmbeddedEventLoop current = loop;
        if (current == null) {
            throw new IllegalStateException("the call is not being executed");
        }
        return current;
    }

    /** Counts the call as pending. Thread-safe. */
    void addToInFlightCount() {
        if (countedAsPending.compareAndSet(false, true)) {
            transport.incrementPending();
        }
    }

    private void removeFromInFlightCount() {
        if (countedAsPending.compareAndSet(true, false)) {
            transport.decrementPending();
        }
    }

    /** Whether the call needs no further work. */
    boolean needsNoFurtherWork() {
        return finished || isResultUnneeded() || transport.isClosed();
    }

    /**
     * Returns whether the client no longer needs the result. A call that has acquired something, such as a lease, needs
     * its result even after cancellation, in order to release it.
     */
    private boolean isResultUnneeded() {
        return (call.isDone() || call.isAbandoned()) && !(call.needsAnswer() && (executed || largeValueWriter != null));
    }

    @Override
    public final ClientIdentity identity() {
        return transport.identity;
    }

    @Override
    public final ConnectionAuthState authState() {
        return transport.connection().authState();
    }

    /** Returns 0, the ID of all in-process clients. */
    @Override
    public long clientId() {
        return 0;
    }

    @Override
    protected void handle() {
        String command = call.command().name();
        try {
            // The response frame has request ID 0, because an in-process call needs no correlation.
            var _ = out().beginResponse(0);
            loop().commands().execute(this, command, RequestRoute.UNROUTED, null, this);
        } catch (WrongLoopException e) {
            needsHomeLoop = true;
            loop().queueForDelivery(this);
        }
    }

    @Override
    protected boolean forward(int shard) {
        RemoteCommandClient client = new RemoteCommandClient(executor().access().groups());
        if (shard == ShardGroupTopology.LEADER
                || (transport.forwardedShards & 1L << shard) == 0
                || call.mayWait()
                || !client.isAvailable()) {
            return false;
        }
        reset();
        String route = identity().equals(ClientIdentity.SERVER) ? RemoteCommand.SERVER_ROUTE : "";
        client.forward(this, shard, RemoteCommand.of(this, route, call.arguments()));
        return true;
    }

    @Override
    public ProtoResultEncoder out() {
        ProtoResultEncoder output = out;
        if (output == null) {
            output = loop().acquireEncoder();
            out = output;
        }
        return output;
    }

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    @Override
    public OperationRequester requester() {
        return CommandEnvelope.requesterFromArguments(payload, OperationRequester.NOBODY);
    }

    @Override
    public SubscriberSession subscriberSession() {
        if (loop != transport.home()) {
            throw new WrongLoopException();
        }
        return transport.connection().subscriptions();
    }

    @Override
    protected CommandExecutor executor() {
        return loop().commands();
    }

    @Override
    protected void onDeferred() {
        loop().trackPending(this);
    }

    @Override
    protected boolean isDeferred() {
        return needsHomeLoop || super.isDeferred();
    }

    @Override
    public String requestId() {
        return "";
    }

    @Override
    protected @Nullable String clientTraceparent() {
        byte[] trace = call.traceparent();
        return trace.length == 0 ? null : new String(trace, StandardCharsets.US_ASCII);
    }

    @Override
    protected DurabilityRequirement durability() {
        return durability;
    }

    @Override
    protected void reset() {
        closeLargeBody();
        ProtoResultEncoder output = out;
        if (output != null) {
            output.clear();
        }
        resetStatus();
        failure = null;
    }

    /** Called when the call starts or stops waiting for a webhook. Its deadline is watched meanwhile. */
    @Override
    protected void setAwaitingAsyncWork(boolean waiting) {
        if (waiting) {
            loop().trackPending(this);
        }
    }

    /** Holds back later calls while this call waits for its own write, just as during a wait for log capacity. */
    @Override
    protected void setAwaitingOwnWrite(boolean waiting) {
        setAwaitingCapacityOrShard(waiting);
    }

    /**
     * Called when the call starts or stops waiting for stream events to load from disk. Later calls are not held back
     * meanwhile, because they may belong to other clients.
     */
    @Override
    protected void setAwaitingHistory(boolean waiting) {
        if (waiting) {
            loop().trackPending(this);
        }
    }

    @Override
    protected void setAwaitingCapacityOrShard(boolean waiting) {
        if (waiting) {
            loop().trackPending(this);
        }
        loop().onLogCapacityWait(waiting);
    }

    @Override
    protected void writeError(ErrorCode code, String detail) {
        reset();
        withdrawSubscription();
        markFailed(code);
        failure = SynapClientException.ofServer(code.name(), detail);
    }

    // Finishes the call once the log is synced up to this position; 0 means that no sync is needed.

    @Override
    protected void send(long position) {
        recordCompletion(System.nanoTime() - startNanos());
        executed = true;
        if (position == 0) {
            onLogSynced();
        } else {
            loop().trackPending(this);
            loop().commands().commitBarrier().await(position, this::onLogSynced);
        }
    }

    /** Called when the log is synced up to the position that the response depends on. */
    private void onLogSynced() {
        LargeValueBody body = largeBody();
        if (finished || body == null) {
            finish();
        } else {
            loop().trackPending(this);
            out().clear();
            largeValueWriter = new LargeProtoWriter(0, body);
            copyChunk();
        }
    }

    /** Copies one chunk of a large value into the result, and lets other tasks run before the next. */
    private void copyChunk() {
        LargeProtoWriter value = largeValueWriter;
        if (value == null || needsNoFurtherWork()) {
            abandon();
        } else if (value.writeNext(out())) {
            closeLargeBody();
            finish();
        } else {
            loop().eventLoop().execute(this::copyChunk);
        }
    }

    private void finish() {
        if (!finished) {
            finished = true;
            queueForDelivery();
            startSubscription();
        }
    }

    /** Called when the call has a result or an error. */
    void queueForDelivery() {
        loop().queueForDelivery(this);
    }

    @Override
    protected boolean isClientDisconnected() {
        return needsNoFurtherWork();
    }

    /** Ends the call because the client no longer waits for the reply. */
    @Override
    protected void abandon() {
        if (!finished) {
            failAndCancel(transport.closedReason());
        }
    }

    /** Fails the call and cancels its work. */
    void failAndCancel(SynapClientException reason) {
        if (finished) {
            return;
        }
        finished = true;
        closeLargeBody();
        withdrawSubscription();
        // SHUTTING_DOWN would imply that the command did not run. If it did, even in part, the outcome is unknown.
        failure = (executed || effects().mayHaveChanged()) && reason.is(ErrorCode.SHUTTING_DOWN)
                ? SynapClientException.of(ClientFault.CONNECTION_LOST)
                : reason;
        clientDisconnected();
        queueForDelivery();
    }

    /** Fails the call after an unexpected exception. */
    void failUnexpectedly(Throwable cause) {
        failAndCancel(SynapClientException.ofServer(ErrorCode.INTERNAL.name(), "an unexpected error: " + cause));
    }

    /** Fails the call because the loop has ended. Thread-safe. */
    void failOnClosedLoop() {
        removeFromInFlightCount();
        call.failed(transport.closedReason());
    }

    /** Fails the call if it was cancelled or its deadline has passed. */
    void failIfCancelledOrOverdue(long now) {
        if (isResultUnneeded()) {
            failAndCancel(SynapClientException.of(ClientFault.CLIENT_CLOSED));
        } else if (call.deadlineNanos() - now <= 0) {
            // An idempotent command is reported as unsent, which tells the client that a retry is safe.
            failAndCancel(
                    call.command().retry() == Command.Retry.FREELY
                            ? SynapClientException.unsent(
                                    ClientFault.DEADLINE_PASSED, ClientFault.DEADLINE_PASSED.message())
                            : SynapClientException.of(ClientFault.DEADLINE_PASSED));
        }
    }

    /** Makes the helper thread complete the call. Must be called before the call is submitted. */
    final void requireCompletionOnHelper() {
        onHelper = true;
    }

    final boolean completesOnHelper() {
        return onHelper;
    }

    /** Completes the call, or submits it to the loop that must execute it. The caller must have left the loop. */
    void completeOrResubmit() {
        if (needsHomeLoop) {
            needsHomeLoop = false;
            recycleEncoder();
            transport.home().submit(this);
        } else {
            complete();
        }
    }

    final void complete() {
        removeFromInFlightCount();
        SynapClientException error = failure;
        ProtoResultEncoder output = out;
        if (error != null) {
            call.failed(error);
        } else if (output == null) {
            call.answered(WireValue.NULL);
        } else if (largeValueWriter == null) {
            call.answered(Frames.payload(output.array(), output.size()));
        } else {
            // A large value spans several frames. Reading them calls answer() or failure() on this object.
            Frames.read(output.array(), 0, output.size(), this);
        }
        recycleEncoder();
    }

    private void recycleEncoder() {
        ProtoResultEncoder output = out;
        out = null;
        // A cancelled command may still write into its output.
        if (output != null && failure == null && loop != null) {
            loop.releaseEncoder(output);
        }
    }

    @Override
    public void answer(long id, WireValue value) {
        call.answered(value);
    }

    @Override
    public void failure(long id, SynapClientException reason) {
        call.failed(reason);
    }

    @Override
    public void event(WireEvent event) {
        throw new IllegalStateException("unexpected event in a response");
    }
}
