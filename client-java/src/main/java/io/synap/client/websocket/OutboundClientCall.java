package io.synap.client.websocket;

import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A call with its transport state. Confined to its current owner: first the backlog's lock, then the wire
 * lock, then the lock of the calls in flight.
 */
final class OutboundClientCall {
    /** The maximum size of a request besides its command and arguments: tags, lengths, id and number. */
    private static final int FRAMING_BYTES_MAX = 48;

    /** The server forgets a session after ten idle minutes. A call that is repeated later could be executed twice. */
    private static final long REPEAT_NANOS_MAX = TimeUnit.MINUTES.toNanos(9);

    final Call<?> call;
    /** The only connection that it may be sent on; null for any. */
    final @Nullable WebSocketClientConnection only;
    /** The maximum size in a frame. */
    final int bytes;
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
        long size = (long) call.command().encoded().length
                + call.arguments().size()
                + call.traceparent().length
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

    boolean wasSent() {
        return id != 0;
    }

    /** Whether its deadline has passed or it was completed or cancelled. */
    boolean isOver(long now) {
        return call.isDone()
                || call.deadlineNanos() - now <= 0
                || (repeated && isNumbered() && now - firstSentNanos > REPEAT_NANOS_MAX);
    }
}
