package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.protocol.resp.RespParser;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.RespRequestBuffer;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import java.util.Collection;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The buffered input of one connection that has not been executed yet, and the parser state and progress of its first
 * request. Confined to the connection's event loop. Holds no buffer while it is empty.
 */
final class RespConnectionInput {
    private static final int READ_AHEAD_BYTES = 16 * 1024;

    private final RespConnection connection;
    private final RespRequestBuffer pending;
    /** The parser that has read a part of the first pending request; null if parsing has not started. */
    private @Nullable RespParser parser;
    /** The progress of the first pending request, if it is executed in slices. */
    private @Nullable SlicedCommandProgress progress;

    /** Whether input has arrived since the last attempt to execute. */
    private boolean hasNewInput;

    private boolean ended;

    RespConnectionInput(RespConnection connection, RespRequestBuffer pending) {
        this.connection = connection;
        this.pending = pending;
    }

    @Nullable
    RespParser parser() {
        return parser;
    }

    void parser(@Nullable RespParser assigned) {
        parser = assigned;
    }

    /** The progress of the command that is executed in slices; null if there is none. */
    @Nullable
    SlicedCommandProgress progress() {
        return progress;
    }

    /** Saves the progress of an unfinished command, which is called again later. */
    void postpone(SlicedCommandProgress unfinished) {
        unfinished.endSlice();
        progress = unfinished;
        connection.buffers().setPartialReplyBytes(unfinished.partialReplyBytes());
    }

    /** Releases the progress of a postponed command that has ended. */
    void endProgress(SlicedCommandProgress ended) {
        progress = null;
        connection.buffers().setPartialReplyBytes(0);
        ended.end();
    }

    /** Makes the reply of the postponed command, if any, wait until this log position is synced. */
    void requireSync(long position) {
        SlicedCommandProgress unfinished = progress;
        if (unfinished != null) {
            unfinished.requireSync(position);
        }
    }

    /** Records that the client has closed its side of the connection. */
    void end() {
        ended = true;
    }

    boolean isEnded() {
        return ended;
    }

    /**
     * Returns whether to read input that cannot be executed yet. Some Netty transports notice a disconnect only by
     * reading.
     */
    boolean shouldReadAhead() {
        return !ended && pending.length() < READ_AHEAD_BYTES;
    }

    /** Whether a complete request may be waiting. */
    boolean hasRequests() {
        return !pending.isEmpty() && (parser == null || hasNewInput);
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    int length() {
        return pending.length();
    }

    /** The size of the buffer outside the heap. */
    int capacity() {
        return pending.capacity();
    }

    long heapBytes() {
        RespParser current = parser;
        return current == null ? 0 : current.arguments().oversizedRangeArrayBytes();
    }

    /** Adds input that must wait. */
    void append(ByteBuf in) {
        pending.append(in, parser);
        hasNewInput = true;
    }

    /** Executes requests directly from the buffer of a read, and keeps the rest. */
    void executeOrBuffer(ByteBuf in) {
        long start = DirectBufferAddresses.of(in) + in.readerIndex();
        long end = start + in.readableBytes();
        long unexecutedAddress = connection.executeBatch(start, end);
        if (unexecutedAddress < end && !connection.isClosing()) {
            pending.copyFrom(unexecutedAddress, (int) (end - unexecutedAddress), parser);
        }
    }

    void executePending() {
        int length = pending.length();
        RespParser current = parser;
        if (length == 0 || connection.isBlocked()) {
            return;
        }
        hasNewInput = false;
        if (current != null && current.bytesNeeded() > length) {
            return;
        }
        long start = pending.address();
        long unexecutedAddress = connection.executeBatch(start, start + length);
        pending.skip((int) (unexecutedAddress - start), parser);
    }

    /**
     * Returns whether the postponed command must finish even if its client disconnects, so that it leaves no partial
     * change.
     */
    boolean mustComplete() {
        SlicedCommandProgress unfinished = progress;
        return unfinished != null && unfinished.mustFinishWithoutClient();
    }

    /**
     * Executes the next slice of a command that {@link #mustComplete}, if there is one. Returns whether this slice has
     * ended it.
     */
    boolean continueWithoutClient() {
        if (!mustComplete()) {
            return false;
        }
        long start = pending.address();
        connection.loop().continueWithoutClient(connection, start, start + pending.length());
        return !mustComplete();
    }

    /** Inserts copies of requests before the pending ones. Must not be called during a batch. */
    void prepend(Collection<ByteBuf> requests) {
        ByteBuf rest = take();
        requests.forEach(request -> append(request.duplicate()));
        if (rest != null) {
            append(rest);
            rest.release();
        }
    }

    /** Removes and returns all unexecuted input; null if there is none. The caller owns the buffer. */
    private @Nullable ByteBuf take() {
        RespParser currentParser = parser;
        long start = pending.address();
        parser = null;
        if (currentParser == null
                || pending.isEmpty()
                || !currentParser.isInline()
                || !currentParser.isAtLastArgument()) {
            return pending.take();
        }
        // An inline command that was already parsed cannot be parsed again from the buffer, so it is re-encoded as a
        // RESP array.
        int length = (int) (currentParser.parse(start, start + pending.length()) - start);
        ByteBuf first = Unpooled.wrappedBuffer(RespRequestEncoder.encode(currentParser.arguments()));
        return Unpooled.wrappedBuffer(
                first, Objects.requireNonNull(pending.take()).skipBytes(length));
    }

    void release() {
        parser = null;
        pending.release();
        SlicedCommandProgress unfinished = progress;
        if (unfinished != null) {
            progress = null;
            unfinished.end();
        }
    }
}
