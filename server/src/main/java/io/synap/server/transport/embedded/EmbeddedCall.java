package io.synap.server.transport.embedded;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireEvent;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.ConnectionCommandCall;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeProtoWriter;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.ProtoResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** One call of an embedded client. Confined to its loop, except where noted. */
class EmbeddedCall extends ConnectionCommandCall implements Frames.Receiver {
    /** Thrown by a command about subscriptions that runs on another loop than its client's subscriptions. */
    private static final class WrongLoop extends RuntimeException {
        WrongLoop() {
            super("it belongs to another loop", null, false, false);
        }
    }

    /** The next call in the loop's list of finished calls. */
    @Nullable
    EmbeddedCall next;

    private final EmbeddedTransport transport;
    private final Call<?> call;
    private final JsonObjectReader payload;
    private final DurabilityRequirement durability;
    private final AtomicBoolean counted = new AtomicBoolean();

    private @Nullable EmbeddedEventLoop loop;
    private @Nullable ProtoResultEncoder out;
    private @Nullable LargeProtoWriter parts;
    private @Nullable SynapClientException failure;
    private boolean onHelper;
    private boolean moves;
    private boolean executed;
    private boolean over;

    EmbeddedCall(EmbeddedTransport transport, Call<?> call, JsonObjectReader payload) {
        this.transport = transport;
        this.call = call;
        this.payload = payload;
        this.durability = durability(call.durability());
    }

    private static DurabilityRequirement durability(io.synap.client.transport.Durability wanted) {
        return wanted.encoded().length == 0
                ? DurabilityRequirement.DEFAULT
                : new DurabilityRequirement(
                        wanted.isDisk(), wanted.replicas(), wanted.timeout().toMillis());
    }

    EmbeddedTransport transport() {
        return transport;
    }

    boolean isFor(Call<?> sent) {
        return call.equals(sent);
    }

    long deadlineNanos() {
        return call.deadlineNanos();
    }

    /** Sets the loop that executes the call. */
    void executeOn(EmbeddedEventLoop executing) {
        loop = executing;
    }

    EmbeddedEventLoop loop() {
        EmbeddedEventLoop own = loop;
        if (own == null) {
            throw new IllegalStateException("it is not being executed");
        }
        return own;
    }

    /** Counts the call as pending. Thread-safe. */
    void countPending() {
        if (counted.compareAndSet(false, true)) {
            transport.countIn();
        }
    }

    private void countOut() {
        if (counted.compareAndSet(true, false)) {
            transport.countOut();
        }
    }

    /** Whether the call needs no further work. */
    boolean isOver() {
        return over || isUnwanted() || transport.isClosed();
    }

    /** A call that has taken something needs its result even after it was cancelled, in order to give that back. */
    private boolean isUnwanted() {
        return (call.isDone() || call.isAbandoned()) && !(call.needsAnswer() && (executed || parts != null));
    }

    // Execution.

    @Override
    public final ClientIdentity identity() {
        return transport.identity;
    }

    @Override
    public final ConnectionAuthState who() {
        return transport.connection().client();
    }

    @Override
    public long clientId() {
        return 0;
    }

    @Override
    protected void handle() {
        String command = call.command().name();
        try {
            var _ = out().begin(0);
            loop().commands().execute(this, command, null, this);
        } catch (WrongLoop elsewhere) {
            moves = true;
            loop().answered(this);
        }
    }

    @Override
    public ProtoResultEncoder out() {
        ProtoResultEncoder own = out;
        if (own == null) {
            own = loop().takeOutput();
            out = own;
        }
        return own;
    }

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    @Override
    public OperationRequester requester() {
        return CommandEnvelope.requester(payload.textOrNull("request_id"), payload, OperationRequester.NOBODY);
    }

    @Override
    public SubscriberSession live() {
        if (loop != transport.home()) {
            throw new WrongLoop();
        }
        return transport.connection().subscriptions();
    }

    @Override
    protected CommandExecutor commandLoop() {
        return loop().commands();
    }

    @Override
    protected void deferring() {
        loop().register(this);
    }

    @Override
    protected boolean isDeferred() {
        return moves || super.isDeferred();
    }

    @Override
    public String requestId() {
        return "";
    }

    @Override
    protected @Nullable String sentTraceparent() {
        byte[] trace = call.traceparent();
        return trace.length == 0 ? null : new String(trace, StandardCharsets.US_ASCII);
    }

    @Override
    protected DurabilityRequirement durability() {
        return durability;
    }

    @Override
    protected void reset() {
        closeLarge();
        ProtoResultEncoder written = out;
        if (written != null) {
            written.clear();
        }
        resetStatus();
        failure = null;
    }

    @Override
    protected void awaitsHook(boolean waits) {
        if (waits) {
            loop().register(this);
        }
    }

    @Override
    protected void awaitsOwnWrite(boolean waits) {
        awaitsLogCapacity(waits);
    }

    /** Later calls go on, because they can be those of other clients. */
    @Override
    protected void awaitsHistory(boolean waits) {
        if (waits) {
            loop().register(this);
        }
    }

    @Override
    protected void awaitsLogCapacity(boolean waits) {
        if (waits) {
            loop().register(this);
        }
        loop().awaitsLogCapacity(waits);
    }

    @Override
    protected void fail(ErrorCode code, String detail) {
        reset();
        withdrawSubscription();
        failed(code);
        failure = SynapClientException.ofServer(code.name(), detail);
    }

    // Completion.

    @Override
    protected void send(long position) {
        count(System.nanoTime() - startNanos());
        executed = true;
        if (position == 0) {
            release();
        } else {
            loop().register(this);
            loop().commands().gate().await(position, this::release);
        }
    }

    /** The log is synced up to the position that the reply depends on. */
    private void release() {
        LargeValueBody body = large();
        if (over || body == null) {
            answer();
        } else {
            loop().register(this);
            out().clear();
            parts = new LargeProtoWriter(0, body);
            copyPart();
        }
    }

    private void copyPart() {
        LargeProtoWriter value = parts;
        if (value == null || isOver()) {
            abandon();
        } else if (value.next(out())) {
            closeLarge();
            answer();
        } else {
            loop().executor().execute(this::copyPart);
        }
    }

    private void answer() {
        if (!over) {
            over = true;
            answered();
            startSubscription();
        }
    }

    /** The call has a result or an error. */
    void answered() {
        loop().answered(this);
    }

    @Override
    protected boolean isGone() {
        return isOver();
    }

    /** The client no longer waits for the reply. */
    @Override
    protected void abandon() {
        if (!over) {
            end(transport.closedReason());
        }
    }

    /** Fails the call and cancels its work. */
    void end(SynapClientException reason) {
        if (over) {
            return;
        }
        over = true;
        closeLarge();
        withdrawSubscription();
        failure = executed && reason.is(ErrorCode.SHUTTING_DOWN)
                ? SynapClientException.of(ClientFault.CONNECTION_LOST)
                : reason;
        clientDisconnected();
        answered();
    }

    /** Fails the call after an unexpected exception. */
    void failUnexpectedly(Throwable fault) {
        end(SynapClientException.ofServer(ErrorCode.INTERNAL.name(), "an unexpected error: " + fault));
    }

    /** Fails the call because the loop has ended. Thread-safe. */
    void refused() {
        countOut();
        call.failed(transport.closedReason());
    }

    void sweep(long now) {
        if (isUnwanted()) {
            end(SynapClientException.of(ClientFault.CLIENT_CLOSED));
        } else if (call.deadlineNanos() - now <= 0) {
            end(
                    call.command().retry() == Command.Retry.FREELY
                            ? SynapClientException.unsent(
                                    ClientFault.DEADLINE_PASSED, ClientFault.DEADLINE_PASSED.message())
                            : SynapClientException.of(ClientFault.DEADLINE_PASSED));
        }
    }

    /** Makes the helper thread complete the call. Must be called before the call is submitted. */
    final void completeOnHelper() {
        onHelper = true;
    }

    final boolean completesOnHelper() {
        return onHelper;
    }

    /** Completes the call, or submits it to the loop that must execute it. The caller must have left the loop. */
    void deliver() {
        if (moves) {
            moves = false;
            dropOutput();
            transport.home().submit(this);
        } else {
            complete();
        }
    }

    final void complete() {
        countOut();
        SynapClientException wrong = failure;
        ProtoResultEncoder written = out;
        if (wrong != null) {
            call.failed(wrong);
        } else if (written == null) {
            call.answered(WireValue.NULL);
        } else if (parts == null) {
            call.answered(Frames.payload(written.array(), written.size()));
        } else {
            Frames.read(written.array(), 0, written.size(), this);
        }
        dropOutput();
    }

    private void dropOutput() {
        ProtoResultEncoder written = out;
        out = null;
        // A cancelled command may still write into its output.
        if (written != null && failure == null && loop != null) {
            loop.returnOutput(written);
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
        throw new IllegalStateException("an event within an answer");
    }
}
