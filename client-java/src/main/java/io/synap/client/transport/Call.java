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
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of a command, and the future of its result. Thread-safe as a future; only the transport reads its arguments.
 *
 * <p>A long-polling or consuming call (such as a pop) is <em>abandoned</em> if the application cancels or completes its
 * future before the response arrives. The wait is then cancelled on the server, and any consumed items are restored
 * with an {@link Undo}.
 */
public final class Call<T> extends ResponseFuture<T> {
    /** Decodes a result from the response payload, which is valid only until the decoder returns. */
    @FunctionalInterface
    public interface Decoder<T> {
        T decode(WireValue payload);
    }

    /** A compensating action that restores the items that an abandoned call has consumed. */
    @FunctionalInterface
    public interface Undo<T> {
        /** Returns the stage of the compensating call, or a completed stage if the result is empty. */
        CompletionStage<?> giveBack(T result);
    }

    /**
     * Decides the race between the response or transport failure (SETTLED) and the application's cancellation
     * (ABANDONED).
     */
    private enum Outcome {
        OPEN,
        SETTLED,
        ABANDONED
    }

    /** The state of a call that can be abandoned. */
    private record Abandonment<T>(Transport transport, Undo<T> undo, AtomicReference<Outcome> outcome) {}

    private static final System.Logger LOG = System.getLogger(Call.class.getName());
    /** The threads that are in an undo. Every call checks it, and a ThreadLocal would allocate in each virtual thread. */
    private static final Set<Thread> IN_UNDO = ConcurrentHashMap.newKeySet();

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
    /** The undo state; null for an ordinary call, which cannot be abandoned. Set before the call is sent. */
    private @Nullable Abandonment<T> abandonment;
    /** An undo that receives the raw response instead of the decoded result. Set before the call is sent. */
    private @Nullable Undo<Value> rawUndo;
    /** Whether it is a step of a transaction that is not sent yet. Only the thread that builds one relies on it. */
    private boolean awaitsCommit;

    /**
     * Creates a call that does not long-poll.
     *
     * @param arguments must not be modified any more
     * @param deadlineNanos when the call fails at the latest, by {@link System#nanoTime}
     */
    public Call(Command command, Arguments arguments, Decoder<T> decoder, long deadlineNanos) {
        this(command, arguments, decoder, deadlineNanos, /* mayWait= */ false);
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

    /** Whether this is a long-polling call, which may block on the server. */
    public boolean mayWait() {
        return mayWait;
    }

    /** Whether the call counts towards a transport's limit of long polls in flight. */
    public boolean needsLongPollSlot() {
        return mayWait && !command.hasOwnWaitLimit();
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

    void setDurability(Durability required) {
        durability = required;
    }

    /** Set while the call is a step of a transaction that is not sent yet, so that waiting for it fails. */
    public void setAwaitsCommit(boolean awaits) {
        awaitsCommit = awaits;
    }

    boolean awaitsCommit() {
        return awaitsCommit;
    }

    void setUndo(Transport transport, Undo<T> undo) {
        abandonment = new Abandonment<>(transport, undo, new AtomicReference<>(Outcome.OPEN));
    }

    void setRawUndo(Transport transport, Undo<Value> undo) {
        // The no-op undo only makes the call abandonable; the raw undo takes precedence.
        setUndo(transport, ignored -> Caller.NOTHING_TAKEN);
        rawUndo = undo;
    }

    /** Whether the transport must deliver the response even if the future is already complete. */
    public boolean needsAnswer() {
        return abandonment != null;
    }

    public boolean isAbandoned() {
        return abandonment != null && abandonment.outcome().get() == Outcome.ABANDONED;
    }

    /** Whether this thread is in an {@link Undo}. A transport accepts its calls beyond its limits, and while it closes. */
    public static boolean isGivingBack() {
        return !IN_UNDO.isEmpty() && IN_UNDO.contains(Thread.currentThread());
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return tryAbandon() && super.cancel(mayInterruptIfRunning);
    }

    @Override
    public boolean complete(T value) {
        // A response arrives through answered(), so completing the future from outside abandons the call.
        return tryAbandon() && super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return tryAbandon() && super.completeExceptionally(failure);
    }

    /**
     * Marks the call as abandoned; returns false if the response arrived first. The cancel request is sent before the
     * future completes, so it precedes all later calls of the application.
     */
    private boolean tryAbandon() {
        if (abandonment == null) {
            return true;
        }
        Outcome before = abandonment.outcome().compareAndExchange(Outcome.OPEN, Outcome.ABANDONED);
        if (before == Outcome.OPEN && mayWait) {
            abandonment.transport().cancel(this);
        }
        return before != Outcome.SETTLED;
    }

    /** Marks the call as settled; returns false if it was abandoned first. */
    private boolean trySettle() {
        return abandonment == null
                || abandonment.outcome().compareAndExchange(Outcome.OPEN, Outcome.SETTLED) != Outcome.ABANDONED;
    }

    /**
     * Completes the call with the server's response. If the call was abandoned, restores the consumed items instead.
     */
    public void answered(WireValue payload) {
        T result;
        try {
            result = decoder.decode(payload);
        } catch (SynapClientException e) {
            onDecodeFailure(payload, e);
            return;
        } catch (BadFrameException e) {
            onDecodeFailure(
                    payload,
                    SynapClientException.of(
                            ClientFault.PROTOCOL_BROKEN,
                            command + " received an invalid response: " + e.getMessage(),
                            e));
            return;
        } catch (Throwable e) {
            // Every exception must complete the call, and the thread must continue.
            onDecodeFailure(payload, SynapClientException.of(ClientFault.CODEC_FAILED, e.toString(), e));
            return;
        }
        if (trySettle()) {
            super.complete(result);
        } else if (rawUndo != null) {
            undoRawResponse(rawUndo, payload);
        } else {
            runUndo(() -> Objects.requireNonNull(abandonment).undo().giveBack(result));
        }
    }

    private void undoRawResponse(Undo<Value> undo, WireValue payload) {
        runUndo(() -> undo.giveBack(payload.tree()));
    }

    private void runUndo(Supplier<CompletionStage<?>> undoAction) {
        boolean isOutermost = IN_UNDO.add(Thread.currentThread());
        try {
            var unused = undoAction.get().whenComplete((done, failure) -> {
                if (failure != null) {
                    logUnrestoredItems(failure);
                }
            });
        } catch (RuntimeException e) {
            logUnrestoredItems(e);
        } finally {
            if (isOutermost) {
                IN_UNDO.remove(Thread.currentThread());
            }
        }
    }

    private void onDecodeFailure(WireValue payload, SynapClientException reason) {
        if (trySettle()) {
            super.completeExceptionally(reason);
        } else if (rawUndo != null) {
            undoRawResponse(rawUndo, payload);
        } else {
            logUnrestoredItems(reason);
        }
    }

    /**
     * Fails the call. If it was abandoned, only logs a warning when items may be lost: the outcome is unknown, and the
     * command is not freely repeatable.
     */
    public void failed(SynapClientException reason) {
        if (trySettle()) {
            super.completeExceptionally(reason);
        } else if (reason.kind() == ErrorCode.Kind.INDETERMINATE && command.retry() != Command.Retry.FREELY) {
            logUnrestoredItems(reason);
        }
    }

    private void logUnrestoredItems(Throwable reason) {
        LOG.log(
                System.Logger.Level.WARNING,
                "{0} was cancelled or timed out; any items that it consumed were not restored: {1}",
                command,
                Caller.cause(reason).getMessage());
    }
}
