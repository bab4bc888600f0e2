package io.synap.server.transport.http;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.ReplyScheduler;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.value.JsonHeapEstimate;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A command whose result is transformed into another reply format. Confined to its event loop, except for
 * {@link #rewrite}.
 *
 * <p>The command runs and waits like any other. A worker thread then turns its result into the reply, which is sent
 * when the result is as durable as required.
 */
public abstract class ResultTransformingCall extends HttpCommandCall {
    private static final RequestHeapBudget HEAP_BUDGET = RequestHeapBudget.GLOBAL;

    /** Results up to this size are not charged to the heap budget. */
    private static final int UNCOUNTED_BYTES = 2048;

    /**
     * Larger results of one event loop are transformed one at a time. Many parsed results at once would survive garbage
     * collections and cause long pauses.
     */
    private static final int PARALLEL_BYTES_MAX = 128 * 1024;

    private boolean failed;

    protected ResultTransformingCall(HttpServerExchange exchange) {
        super(exchange, 0);
    }

    /** Turns the command's result into the body of the reply. Called on a worker thread. */
    protected abstract byte[] rewrite(byte[] result);

    /** Writes the reply for an error into the exchange. */
    protected abstract void writeError(ErrorCode code, String detail);

    /** Routes the exchange's result and all its errors through this call from here on. */
    protected final void attachToExchange() {
        exchange.transformingCall = this;
    }

    /**
     * Reserves heap for the JSON embedded in the body's strings, until the response. A retried handler reserves nothing
     * more.
     *
     * @throws SynapException BODY_TOO_LARGE or OVERLOADED
     */
    protected final void reserveEmbeddedJson(long bytes) {
        exchange.body.reserveEmbedded(bytes);
    }

    final void fail(ErrorCode code, String detail) {
        failed = true;
        writeError(code, detail);
    }

    /** @param send runs on the event loop when the exchange has its reply */
    final void finish(Vertx vertx, Runnable send) {
        if (failed) {
            send.run();
            return;
        }
        byte[] result = exchange.out().toArray();
        // The result of a write is exempt from the budget. It can contain a dequeued message, so it must not be
        // replaced by an error.
        boolean isCounted = result.length > UNCOUNTED_BYTES
                && !CommandCatalogue.get(exchange.commandName()).writes();
        long reservedBytes = isCounted ? result.length : 0;
        if (reservedBytes > 0 && !HEAP_BUDGET.tryReserve(reservedBytes)) {
            ReplyScheduler.fail(exchange, HEAP_BUDGET.overloadedError());
            send.run();
            return;
        }
        exchange.out().clear();
        exchange.detachOutput();
        vertx.executeBlocking(
                        () -> reservedBytes == 0 ? rewrite(result) : rewriteLarge(result),
                        reservedBytes > PARALLEL_BYTES_MAX)
                .onComplete(body -> {
                    HEAP_BUDGET.release(reservedBytes);
                    if (body.succeeded()) {
                        exchange.out().raw(body.result());
                    } else {
                        ReplyScheduler.fail(exchange, body.cause());
                    }
                    send.run();
                });
    }

    /**
     * Reserves heap for the parsed result while transforming it, because a JSON tree can be many times larger than its
     * text.
     */
    private byte[] rewriteLarge(byte[] result) {
        long heap = JsonHeapEstimate.bytesOf(result);
        if (!HEAP_BUDGET.tryReserve(heap)) {
            throw heap > HEAP_BUDGET.bytesMax()
                    ? new SynapException(ErrorCode.REPLY_TOO_LARGE)
                    : HEAP_BUDGET.overloadedError();
        }
        try {
            return rewrite(result);
        } finally {
            HEAP_BUDGET.release(heap);
        }
    }

    @Override
    public final <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        exchange.await(stage, reply);
    }
}
