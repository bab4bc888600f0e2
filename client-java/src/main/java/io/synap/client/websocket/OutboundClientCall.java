package io.synap.client.websocket;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A call with the state needed to send and retry it. The server recognizes a retried write by its session and sequence
 * number, or by its retry ID.
 *
 * <p>The call is guarded by the lock of its current stage: the send queue, the socket writer, or the table of in-flight
 * calls.
 */
final class OutboundClientCall {
    /** The maximum size of a request besides its command and arguments: tags, lengths, id, number and attempt. */
    private static final int FRAMING_BYTES_MAX = 56;

    private static final byte[] NO_RETRY_ID = {};
    private static final String WAIT_MS = "wait_ms";

    /**
     * The time limit for retries. The server forgets a deduplication session after ten idle minutes, so a later retry
     * could be executed twice.
     */
    private static final long RETRY_NANOS_MAX = TimeUnit.MINUTES.toNanos(9);

    private static final long BACKOFF_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);

    /** The backoff stays short, because later calls wait for it too. */
    private static final int BACKOFF_DOUBLINGS_MAX = 3;

    final Call<?> call;
    /** The only connection that this call may be sent on; null for any. */
    final @Nullable WebSocketClientConnection pinnedConnection;
    /** The maximum size in a frame. */
    final int bytes;
    /** The ID that all attempts of an idempotent write share; empty for other calls. */
    final byte[] retryId;

    private int attempts;

    /** Whether the call was parked to wait for a sequence number, which it gets before later calls. */
    boolean isParked;
    /** The submission order among all calls of the client. */
    long order;
    /** The session sequence number; 0 before it is assigned, and for calls that need none. */
    long sequence;
    /** The session that assigned the sequence number. */
    @Nullable
    ClientIdempotencySession session;
    /** Whether a cancel request for this call has been queued or sent. */
    boolean cancelled;
    /** The request ID on the current connection; 0 before the first send. */
    long id;
    /** The time of the first send, by {@link System#nanoTime}. */
    long firstSentNanos;
    /** Whether this is a retry, so that an earlier attempt may have been executed. */
    boolean isRetry;

    /** Whether the current connection has refused it because the login has ended. */
    boolean refused;

    /** The last temporary refusal after which it was queued again. */
    @Nullable
    SynapClientException lastRefusal;

    private int refusals;

    OutboundClientCall(Call<?> call, @Nullable WebSocketClientConnection pinnedConnection) {
        this.call = call;
        this.pinnedConnection = pinnedConnection;
        this.retryId = call.command().isFenced() ? ClientIdempotencySession.randomId() : NO_RETRY_ID;
        long size = (long) call.command().encoded().length
                + call.arguments().size()
                + call.traceparent().length
                + retryId.length
                + FRAMING_BYTES_MAX;
        this.bytes = (int) Math.min(size, Integer.MAX_VALUE);
    }

    Command.Retry retryPolicy() {
        return call.command().retry();
    }

    boolean needsSequence() {
        return retryPolicy() == Command.Retry.IN_SESSION;
    }

    /** Whether it is no long poll, and was submitted before the call with this index. */
    boolean isPromptAndBefore(long laterOrder) {
        return order < laterOrder && !call.mayWait();
    }

    /** Releases the sequence number when the call will no longer be retried. Must be called only once. */
    void releaseSequence() {
        if (session != null) {
            session.release(sequence);
        }
    }

    /**
     * Counts an attempt and returns its number, starting at 1. Returns 0 for a call that uses neither a sequence number
     * nor a retry ID.
     */
    int nextAttempt() {
        return needsSequence() || retryId.length > 0 ? ++attempts : 0;
    }

    /**
     * Returns the arguments for the next attempt. A retried long poll gets only its remaining wait time, but at least a
     * millisecond, so that it stays a blocking call.
     */
    Arguments nextArguments() {
        Arguments arguments = call.arguments();
        if ((isRetry || lastRefusal != null)
                && call.mayWait()
                && arguments.get(WAIT_MS) instanceof Value.Whole millis
                && millis.value() > 0) {
            long leftNanos = TimeUnit.MILLISECONDS.toNanos(millis.value()) - (System.nanoTime() - firstSentNanos);
            return arguments.without(WAIT_MS).integer(WAIT_MS, Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
        }
        return arguments;
    }

    /** Records that the server has not executed this attempt, and returns the nanoseconds until the next one. */
    long backOff(SynapClientException refusal) {
        lastRefusal = refusal;
        if (!isRetry) {
            // No attempt can have been executed, so the call counts as never sent.
            id = 0;
        }
        return BACKOFF_NANOS_MIN << Math.min(refusals++, BACKOFF_DOUBLINGS_MAX);
    }

    boolean wasSent() {
        return id != 0;
    }

    /** Whether its deadline has passed or it was completed or cancelled. */
    boolean isDoneOrExpired(long now) {
        return call.isDone()
                || call.deadlineNanos() - now <= 0
                || (isRetry && attempts > 0 && now - firstSentNanos > RETRY_NANOS_MAX);
    }
}
