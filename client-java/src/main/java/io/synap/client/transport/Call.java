package io.synap.client.transport;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of a command, and the future of its result. Thread-safe as a future; only the transport reads its arguments.
 *
 * <p>A call that waits at the server, or takes something, is <em>abandoned</em> if the application cancels or completes
 * its future before the answer arrives. The server is then told to end the wait, and what the call has taken in the
 * meantime is given back.
 */
public final class Call<T> extends ResponseFuture<T> {
    /** Decodes a result from the answer, which is valid only until the decoder returns. */
    @FunctionalInterface
    public interface Decoder<T> {
        T decode(WireValue payload);
    }

    /** Gives back what an abandoned call has taken. */
    @FunctionalInterface
    public interface Undo<T> {
        /** Returns the stage of the call that gives it back, or a completed one if the result is empty. */
        CompletionStage<?> giveBack(T result);
    }

    private enum Outcome {
        OPEN,
        SETTLED,
        ABANDONED
    }

    /** The state of a call that can be abandoned. */
    private record Abandonment<T>(Transport transport, Undo<T> undo, AtomicReference<Outcome> outcome) {}

    private static final System.Logger LOG = System.getLogger(Call.class.getName());
    private static final ScopedValue<Boolean> GIVING_BACK = ScopedValue.newInstance();
    private static final byte[] NO_TRACE = {};

    private final Command command;
    private final Arguments arguments;
    private final Decoder<T> decoder;
    private final long deadlineNanos;
    private final boolean mayWait;
    /** Set before the call is sent. */
    private byte[] traceparent = NO_TRACE;
    /** Set before the call is sent. */
    private Durability durability = Durability.CONFIGURED;
    /** Set before the call is sent. */
    private @Nullable Abandonment<T> abandonment;
    /** Set before the call is sent. It replaces the undo of the decoded result. */
    private @Nullable Undo<Value> undoOfAnswer;

    /**
     * @param arguments must not be modified any more
     * @param deadlineNanos when the call fails at the latest, by {@link System#nanoTime}
     */
    public Call(Command command, Arguments arguments, Decoder<T> decoder, long deadlineNanos) {
        this(command, arguments, decoder, deadlineNanos, false);
    }

    /**
     * @param arguments must not be modified any more
     * @param deadlineNanos when the call fails at the latest, by {@link System#nanoTime}
     * @param mayWait whether the server may delay the answer until something happens
     */
    public Call(Command command, Arguments arguments, Decoder<T> decoder, long deadlineNanos, boolean mayWait) {
        this.command = command;
        this.arguments = arguments;
        this.decoder = decoder;
        this.deadlineNanos = deadlineNanos;
        this.mayWait = mayWait;
    }

    public Command command() {
        return command;
    }

    public Arguments arguments() {
        return arguments;
    }

    public long deadlineNanos() {
        return deadlineNanos;
    }

    /**
     * Whether the server may delay the answer until something happens. A transport limits how many such calls are in
     * progress.
     */
    public boolean mayWait() {
        return mayWait;
    }

    /**
     * The trace that the call belongs to, as the ASCII value of a W3C {@code traceparent} header; empty for none. The
     * array must not be modified.
     */
    public byte[] traceparent() {
        return traceparent;
    }

    void setTraceparent(String trace) {
        traceparent = trace.getBytes(StandardCharsets.US_ASCII);
    }

    /** The durability required before the response, if the call writes. */
    public Durability durability() {
        return durability;
    }

    void setDurability(Durability wanted) {
        durability = wanted;
    }

    void setUndo(Transport transport, Undo<T> undo) {
        abandonment = new Abandonment<>(transport, undo, new AtomicReference<>(Outcome.OPEN));
    }

    void setUndoOfAnswer(Transport transport, Undo<Value> undo) {
        setUndo(transport, _ -> Caller.NOTHING_TAKEN);
        undoOfAnswer = undo;
    }

    /** Whether a transport must pass on its answer even if the future is already complete. */
    public boolean needsAnswer() {
        return abandonment != null;
    }

    public boolean isAbandoned() {
        return abandonment != null && abandonment.outcome().get() == Outcome.ABANDONED;
    }

    /** Whether this thread is in an {@link Undo}. A transport accepts its calls beyond its limits, and while it closes. */
    public static boolean isGivingBack() {
        return GIVING_BACK.isBound();
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return abandon() && super.cancel(mayInterruptIfRunning);
    }

    @Override
    public boolean complete(T value) {
        return abandon() && super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return abandon() && super.completeExceptionally(failure);
    }

    /**
     * Returns false if the answer came first. The cancel is sent before the future completes, so it precedes every call
     * that the application makes afterwards.
     */
    private boolean abandon() {
        if (abandonment == null) {
            return true;
        }
        Outcome before = abandonment.outcome().compareAndExchange(Outcome.OPEN, Outcome.ABANDONED);
        if (before == Outcome.OPEN && mayWait) {
            abandonment.transport().cancel(this);
        }
        return before != Outcome.SETTLED;
    }

    /** Returns false if the call was abandoned first. */
    private boolean settle() {
        return abandonment == null
                || abandonment.outcome().compareAndExchange(Outcome.OPEN, Outcome.SETTLED) != Outcome.ABANDONED;
    }

    /** Completes the call with the server's answer. */
    public void answered(WireValue payload) {
        T result;
        try {
            result = decoder.decode(payload);
        } catch (SynapClientException e) {
            undecodable(payload, e);
            return;
        } catch (BadFrameException e) {
            undecodable(
                    payload,
                    SynapClientException.of(
                            ClientFault.PROTOCOL_BROKEN,
                            command + " received the invalid answer: " + e.getMessage(),
                            e));
            return;
        } catch (Throwable e) {
            // Every exception must complete the call, and the thread must continue.
            undecodable(payload, SynapClientException.of(ClientFault.CODEC_FAILED, e.toString(), e));
            return;
        }
        if (settle()) {
            super.complete(result);
        } else if (undoOfAnswer != null) {
            giveBackAnswer(undoOfAnswer, payload);
        } else {
            giveBack(() -> Objects.requireNonNull(abandonment).undo().giveBack(result));
        }
    }

    private void giveBackAnswer(Undo<Value> undo, WireValue payload) {
        giveBack(() -> undo.giveBack(payload.tree()));
    }

    private void giveBack(Supplier<CompletionStage<?>> undo) {
        try {
            var _ = ScopedValue.where(GIVING_BACK, true).call(undo::get).whenComplete((done, failure) -> {
                if (failure != null) {
                    logLoss(failure);
                }
            });
        } catch (RuntimeException e) {
            logLoss(e);
        }
    }

    private void undecodable(WireValue payload, SynapClientException reason) {
        if (settle()) {
            super.completeExceptionally(reason);
        } else if (undoOfAnswer != null) {
            giveBackAnswer(undoOfAnswer, payload);
        } else {
            logLoss(reason);
        }
    }

    public void failed(SynapClientException reason) {
        if (settle()) {
            super.completeExceptionally(reason);
        } else if (reason.kind() == ErrorCode.Kind.INDETERMINATE && command.retry() != Command.Retry.FREELY) {
            logLoss(reason);
        }
    }

    private void logLoss(Throwable reason) {
        LOG.log(
                System.Logger.Level.WARNING,
                "{0} was cancelled or timed out; if it took something, that was not given back: {1}",
                command,
                Caller.cause(reason).getMessage());
    }
}
