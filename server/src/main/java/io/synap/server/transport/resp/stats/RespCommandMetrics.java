package io.synap.server.transport.resp.stats;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.Tracing;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of one event loop. Confined to that loop, so plain counters are enough. It is called for each command and
 * each batch, so it must be very cheap.
 */
public interface RespCommandMetrics {
    /** Traces batches. */
    default Tracing tracing() {
        return Tracing.OFF;
    }

    /** Sets the queue or room that the next counted command is about. The memory is only valid during the call. */
    default void about(long name, int length) {}

    /** Counts the events of an encoded ROOM_APPEND that was applied. The memory is only valid during the call. */
    default void appended(long operation) {}

    /** Records the time from the delivery of an event of a room to its acknowledgement. */
    default void processed(long millis) {}

    /** Counts a successful command, by its index in the catalogue. */
    void done(int commandIndex);

    /** Counts a command that read a key that does not exist. */
    void missed(int commandIndex);

    /** Counts a command that was answered with an error. */
    void failed(int commandIndex);

    /**
     * Counts a batch: the commands of one read of a socket.
     *
     * @param span null if the batch is not traced
     */
    void batch(int commands, long nanos, @Nullable RequestSpan span);

    /** Counts an error reply by its code. */
    default void refused(ErrorCode code) {}

    /** Counts an invalid request or an unknown command. */
    default void invalid() {}

    default void received(long bytes) {}

    default void sent(long bytes) {}

    default void connectionOpened() {}

    default void connectionClosed() {}

    /** Counts a connection that was refused because there were too many. */
    default void connectionRejected() {}

    /** Counts a connection that was closed because its requests or unread replies exceeded a limit. */
    default void bufferLimitExceeded() {}

    /** Counts a connection that was closed because it sent HTTP or TLS. */
    default void wrongProtocol() {}
}
