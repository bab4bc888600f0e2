package io.synap.client.transport;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends calls over a transport with a deadline, and notifies the observers. The client APIs for keys, queues and
 * streams are built on this class. Immutable and thread-safe.
 *
 * <p>A consuming call, such as a pop, has an undo action. If the response arrives after the caller has given up, that
 * action returns the consumed items to the server.
 */
public final class Caller {
    /** The result of a {@link Call.Undo} that has nothing to restore. */
    public static final CompletionStage<?> NOTHING_TAKEN = CompletableFuture.completedStage(true);

    private final Transport transport;
    private final Duration deadline;
    private final List<CallObserver> observers;
    private final Durability durability;
    /** Shared by all copies. */
    private final Set<TransactionParticipant> participants;

    public Caller(Transport transport, Duration deadline, List<CallObserver> observers) {
        this(transport, deadline, GuardedObserver.all(observers), Durability.CONFIGURED, ConcurrentHashMap.newKeySet());
    }

    private Caller(
            Transport transport,
            Duration deadline,
            List<CallObserver> observers,
            Durability durability,
            Set<TransactionParticipant> participants) {
        this.participants = participants;
        this.transport = transport;
        this.deadline = deadline;
        this.observers = observers;
        this.durability = durability;
    }

    public Transport transport() {
        return transport;
    }

    /** Returns the call observers, wrapped so that their exceptions do not reach the caller. */
    public List<CallObserver> observers() {
        return observers;
    }

    /** The maximum time for a call. */
    public Duration deadline() {
        return deadline;
    }

    /** Returns a copy with a different deadline. */
    public Caller within(Duration newDeadline) {
        return new Caller(transport, newDeadline, observers, durability, participants);
    }

    /** Returns a copy with a different write durability. */
    public Caller durable(Durability newDurability) {
        return new Caller(transport, deadline, observers, newDurability, participants);
    }

    /** Lets a worker take part in the transactions of this client, until the result is run. */
    public Runnable enlist(TransactionParticipant worker) {
        participants.add(worker);
        return () -> participants.remove(worker);
    }

    public Collection<TransactionParticipant> participants() {
        return participants;
    }

    /** @throws IllegalStateException if the calls are steps of a transaction, for which nobody may wait */
    public void ensureNoTransaction(String what) {
        if (transport.defersCalls()) {
            throw new IllegalStateException(what + " cannot be part of a transaction");
        }
    }

    public <T> CompletionStage<T> call(Command command, Arguments arguments, Call.Decoder<T> decoder) {
        return call(command, arguments, Duration.ZERO, decoder);
    }

    /**
     * Sends a long-polling call.
     *
     * @param wait how long the server may block; it is added to the deadline
     */
    public <T> CompletionStage<T> call(Command command, Arguments arguments, Duration wait, Call.Decoder<T> decoder) {
        return wait.isZero()
                ? send(newCall(command, arguments, wait, decoder))
                : take(command, arguments, wait, decoder, ignored -> NOTHING_TAKEN);
    }

    /**
     * Sends a call that consumes items, such as messages.
     *
     * @param wait how long the server may block; it is added to the deadline
     * @param undo receives the result if it arrives after the call was cancelled or has timed out
     */
    public <T> CompletionStage<T> take(
            Command command, Arguments arguments, Duration wait, Call.Decoder<T> decoder, Call.Undo<T> undo) {
        Call<T> call = newCall(command, arguments, wait, decoder);
        call.setUndo(transport, undo);
        return send(call);
    }

    /**
     * Like {@link #take}, but {@code undo} receives the raw response, because decoding can fail or lose information.
     */
    public <T> CompletionStage<T> takeItems(
            Command command, Arguments arguments, Duration wait, Call.Decoder<T> decoder, Call.Undo<Value> undo) {
        Call<T> call = newCall(command, arguments, wait, decoder);
        call.setRawUndo(transport, undo);
        return send(call);
    }

    private <T> Call<T> newCall(Command command, Arguments arguments, Duration wait, Call.Decoder<T> decoder) {
        long timeoutNanos = deadline.plus(wait).plus(durability.timeout()).toNanos();
        return new Call<>(command, arguments, decoder, System.nanoTime() + timeoutNanos, !wait.isZero());
    }

    private <T> CompletionStage<T> send(Call<T> call) {
        call.setDurability(durability);
        for (CallObserver observer : observers) {
            CallObserver.Ending span = observer.began(call.command());
            span.traceparent().ifPresent(call::setTraceparent);
            var unused = call.whenComplete((result, failure) -> span.ended(Optional.ofNullable(failure)));
        }
        transport.send(call);
        return call;
    }

    /** Sends a call and decodes the whole response. */
    public CompletionStage<Value> call(Command command, Arguments arguments) {
        return call(command, arguments, WireValue::tree);
    }

    /** Recovers from the expected error with a fallback result. */
    public static <T> CompletionStage<T> recover(T fallback, ErrorCode expected, CompletionStage<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        var unused = call.whenComplete((response, failed) -> {
            if (failed == null) {
                result.complete(response);
            } else if (cause(failed) instanceof SynapClientException clientError && clientError.is(expected)) {
                result.complete(fallback);
            } else {
                result.completeExceptionally(cause(failed));
            }
        });
        return result;
    }

    /** Returns whether a call has created something: false if it has failed with the error {@code exists}. */
    public static CompletionStage<Boolean> created(ErrorCode exists, CompletionStage<?> creation) {
        return recover(/* fallback= */ false, exists, creation.thenApply(result -> true));
    }

    /** Creates the future of a result that takes several calls. Like a call, it refuses to block the client's thread. */
    public static <T> CompletableFuture<T> newFuture() {
        return new ResponseFuture<>();
    }

    /** The original exception of a failed stage, without the wrapper that dependent stages add. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /**
     * Like {@link #await(CompletionStage)}, for a result that must not be lost: if the thread is interrupted, a later
     * result is passed to {@code onLateResult}.
     */
    public static <T> T await(CompletionStage<T> stage, Consumer<? super T> onLateResult) {
        try {
            return await(stage.thenApply(Function.identity()));
        } catch (SynapClientException e) {
            if (e.is(ClientFault.INTERRUPTED)) {
                var unused = stage.thenAccept(onLateResult);
            }
            throw e;
        }
    }

    /**
     * Waits for a result. An interrupt cancels a long-polling or consuming call.
     *
     * @throws SynapClientException the failure, with the waiting thread's stack trace and the original as its
     *     cause; INTERRUPTED if the thread was interrupted, whose interrupt status stays set; WOULD_BLOCK on a thread
     *     that receives responses
     */
    public static <T> T await(CompletionStage<T> stage) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        ResponseFuture.ensureMayWait(future);
        try {
            return future.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SynapClientException clientError) {
                // again() copies the exception with the stack trace of this thread.
                throw clientError.again();
            }
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            // needsAnswer() is true for long polls and consuming calls. Cancelling fails if the response has already
            // arrived.
            if (future instanceof Call<T> call && call.needsAnswer() && !call.cancel(false)) {
                return settledResult(call);
            }
            throw SynapClientException.of(ClientFault.INTERRUPTED);
        }
    }

    /** Returns the result of a call whose response arrived before the interrupt, so that it is not lost. */
    private static <T> T settledResult(Call<T> call) {
        try {
            return call.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof SynapClientException clientError ? clientError.again() : e;
        }
    }
}
