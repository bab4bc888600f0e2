package io.synap.client.websocket;

import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A call with its transport state. Confined to its current owner: first the backlog's lock, then the wire
 * lock, then the lock of the calls in flight.
 */
final class OutboundClientCall {
    /** The maximum size of a request besides its command and arguments: tags, lengths, id, number and attempt. */
    private static final int FRAMING_BYTES_MAX = 56;

    private static final byte[] NO_RETRY_ID = {};
    private static final String WAIT_MS = "wait_ms";

    /** The server forgets a session after ten idle minutes. A call that is repeated later could be executed twice. */
    private static final long REPEAT_NANOS_MAX = TimeUnit.MINUTES.toNanos(9);

    final Call<?> call;
    /** The only connection that it may be sent on; null for any. */
    final @Nullable WebSocketClientConnection only;
    /** The maximum size in a frame. */
    final int bytes;
    /** The ID that all attempts of an idempotent write share; empty for other calls. */
    final byte[] retryId;

    private int attempts;

    /** Whether it stepped aside and gets its number before later calls. */
    boolean stoodAside;
    /** Its position among all calls of the client. */
    long order;
    /** Its number in the session; 0 before it was first sent, and for calls without a number. */
    long number;
    /** The session of its number. */
    @Nullable
    ClientIdempotencySession session;
    /** Whether the server has been told, or is about to be told, to end its wait. */
    boolean cancelled;
    /** Its id on the current connection; 0 before it was first sent. */
    long id;
    /** When it was first sent, by {@link System#nanoTime}. */
    long firstSentNanos;
    /** Whether it was in flight on a connection that was lost. */
    boolean repeated;

    /** Whether the current connection has refused it because the login has ended. */
    boolean refused;

    OutboundClientCall(Call<?> call, @Nullable WebSocketClientConnection only) {
        this.call = call;
        this.only = only;
        this.retryId = call.command().isFenced() ? ClientIdempotencySession.randomId() : NO_RETRY_ID;
        long size = (long) call.command().encoded().length
                + call.arguments().size()
                + call.traceparent().length
                + retryId.length
                + FRAMING_BYTES_MAX;
        this.bytes = (int) Math.min(size, Integer.MAX_VALUE);
    }

    boolean isNumbered() {
        return call.command().retry() == Command.Retry.IN_SESSION;
    }

    /** It will not be repeated, so its session may forget its result. Call this once. */
    void releaseNumber() {
        if (session != null) {
            session.done(number);
        }
    }

    /** Counts an attempt and returns its number; 0 if the server has no use for it. */
    int nextAttempt() {
        return isNumbered() || retryId.length > 0 ? ++attempts : 0;
    }

    /** A retry waits only for the remaining time. That is at least a millisecond, so that it stays a blocking call. */
    Arguments nextArguments() {
        Arguments arguments = call.arguments();
        if (repeated && call.mayWait() && arguments.get(WAIT_MS) instanceof Value.Whole(long millis) && millis > 0) {
            long leftNanos = TimeUnit.MILLISECONDS.toNanos(millis) - (System.nanoTime() - firstSentNanos);
            return arguments.without(WAIT_MS).integer(WAIT_MS, Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
        }
        return arguments;
    }

    boolean wasSent() {
        return id != 0;
    }

    /** Whether its deadline has passed or it was completed or cancelled. */
    boolean isOver(long now) {
        return call.isDone()
                || call.deadlineNanos() - now <= 0
                || (repeated && attempts > 0 && now - firstSentNanos > REPEAT_NANOS_MAX);
    }
}
