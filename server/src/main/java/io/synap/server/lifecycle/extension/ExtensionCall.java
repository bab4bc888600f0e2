package io.synap.server.lifecycle.extension;

import io.synap.extension.command.AsyncCall;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.topology.RequestEffects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** One request to an extension, from its dispatch until its encoded reply. Thread-safe. */
final class ExtensionCall<T> implements AsyncCall {
    private final ExtensionRequest request;
    private final RequestEffects effects;
    private final ExtensionHeapReservation heap;
    private final BooleanSupplier isRevoked;
    private final long waitMillis;
    private final Function<ExtensionReply, T> encode;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final CompletableFuture<Boolean> waitEnd = new CompletableFuture<>();

    /** @param isRevoked whether the cluster member that forwarded the request has given up on it */
    ExtensionCall(
            ExtensionRequest request,
            RequestEffects effects,
            ExtensionHeapReservation heap,
            BooleanSupplier isRevoked,
            long waitMillis,
            Function<ExtensionReply, T> encode) {
        this.request = request;
        this.effects = effects;
        this.heap = heap;
        this.isRevoked = isRevoked;
        this.waitMillis = waitMillis;
        this.encode = encode;
    }

    CompletableFuture<T> result() {
        return result;
    }

    RequestEffects effects() {
        return effects;
    }

    @Override
    public ExtensionRequest request() {
        return request;
    }

    @Override
    public void ensureNotAbandoned() {
        if (isRevoked.getAsBoolean()) {
            throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the forwarding member has abandoned the request");
        }
    }

    @Override
    public void markChanged() {
        effects.markChanged();
    }

    @Override
    public <R> R callOnBehalf(Supplier<R> calls) {
        try (var _ = effects.bindToThread()) {
            return calls.get();
        }
    }

    @Override
    public CompletionStage<?> beginWait() {
        // A wait must not keep the share of the heap that log ingestion needs.
        releaseHeap();
        return waitEnd.completeOnTimeout(true, waitMillis, TimeUnit.MILLISECONDS);
    }

    /** Ends the wait, even if it has not begun yet. */
    void endWait() {
        waitEnd.complete(true);
    }

    /** Encodes the reply on the calling thread. */
    T encode(ExtensionReply reply) {
        return encode.apply(reply);
    }

    @Override
    public void complete(ExtensionReply reply) {
        try {
            completeEncoded(encode(reply));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    void completeEncoded(T reply) {
        releaseHeap();
        result.complete(reply);
        // This removes the timer of the wait.
        endWait();
    }

    @Override
    public void fail(Throwable failure) {
        releaseHeap();
        result.completeExceptionally(ExtensionThreadPools.mapStorageFailure(failure));
        endWait();
    }

    private synchronized void releaseHeap() {
        heap.close();
    }
}
