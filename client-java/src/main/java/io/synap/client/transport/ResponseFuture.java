package io.synap.client.transport;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The future of a response, or of a value derived from it. Thread-safe. Blocking on a thread that receives responses
 * fails with WOULD_BLOCK, because the response could then never arrive.
 */
class ResponseFuture<T> extends CompletableFuture<T> {
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new ResponseFuture<>();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        ensureMayWait(this);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        ensureMayWait(this);
        return super.get(timeout, unit);
    }

    @Override
    public T join() {
        ensureMayWait(this);
        return super.join();
    }

    static void ensureMayWait(CompletableFuture<?> awaited) {
        if (awaited instanceof Call<?> call && call.awaitsCommit()) {
            throw new IllegalStateException("a step has its result only after the commit of its transaction");
        }
        if (Thread.currentThread() instanceof AnswerThread && !awaited.isDone()) {
            throw SynapClientException.of(ClientFault.WOULD_BLOCK);
        }
    }
}
