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
 * The input of one connection that is not executed, and the state of its first request. Confined to the connection's
 * event loop. It holds no buffer while it is empty.
 */
final class RespConnectionInput {
    private static final int AHEAD_BYTES = 16 * 1024;

    private final RespConnection connection;
    private final RespRequestBuffer pending;
    /** Has parsed a part of the first pending request; null if nothing of it is parsed. */
    private @Nullable RespParser parser;
    /** The progress of that request, if it is executed in slices. */
    private @Nullable SlicedCommandProgress progress;

    /** Whether input has arrived since the last attempt to execute. */
    private boolean unseen;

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

    /** A command has returned before its end, and is called again. */
    void postpone(SlicedCommandProgress unfinished) {
        unfinished.endSlice();
        progress = unfinished;
        connection.buffers().gathered(unfinished.gatheredBytes());
    }

    /** A postponed command has ended. */
    void endProgress(SlicedCommandProgress ended) {
        progress = null;
        connection.buffers().gathered(0);
        ended.end();
    }

    /** The reply of that command must wait until this log position is synced. */
    void awaits(long position) {
        SlicedCommandProgress unfinished = progress;
        if (unfinished != null) {
            unfinished.awaits(position);
        }
    }

    /** The client sends nothing more. */
    void end() {
        ended = true;
    }

    boolean isEnded() {
        return ended;
    }

    /**
     * Whether to read input that cannot be executed yet. Some transports only notice by reading that a client has
     * disconnected.
     */
    boolean takesMore() {
        return !ended && pending.length() < AHEAD_BYTES;
    }

    /** Whether a complete request may be waiting. */
    boolean hasRequests() {
        return !pending.isEmpty() && (parser == null || unseen);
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
        return current == null ? 0 : current.arguments().heapBytes();
    }

    /** Adds input that must wait. */
    void append(ByteBuf in) {
        pending.append(in, parser);
        unseen = true;
    }

    /** Executes requests directly from the buffer of a read, and keeps the rest. */
    void executeOrKeep(ByteBuf in) {
        long start = DirectBufferAddresses.of(in) + in.readerIndex();
        long end = start + in.readableBytes();
        long stop = connection.execute(start, end);
        if (stop < end && !connection.isClosing()) {
            pending.keep(stop, (int) (end - stop), parser);
        }
    }

    void executePending() {
        int length = pending.length();
        RespParser current = parser;
        if (length == 0 || connection.isBlocked()) {
            return;
        }
        unseen = false;
        if (current != null && current.bytesNeeded() > length) {
            return;
        }
        long start = pending.address();
        long stop = connection.execute(start, start + length);
        pending.skip((int) (stop - start), parser);
    }

    /** Whether a command must be completed although its client has disconnected, so that its change is complete. */
    boolean mustComplete() {
        SlicedCommandProgress unfinished = progress;
        return unfinished != null && unfinished.isWorthFinishing();
    }

    /** Executes a slice of that command, if there is one; returns whether the command has ended. */
    boolean continueWithoutClient() {
        if (!mustComplete()) {
            return false;
        }
        long start = pending.address();
        connection.loop().continueWithoutClient(connection, start, start + pending.length());
        return !mustComplete();
    }

    /** Puts copies of requests before the pending ones. Not during a batch. */
    void prepend(Collection<ByteBuf> requests) {
        ByteBuf rest = take();
        requests.forEach(each -> append(each.duplicate()));
        if (rest != null) {
            append(rest);
            rest.release();
        }
    }

    /** Returns everything that is not executed, which belongs to the caller from then on; null if there is nothing. */
    @Nullable
    ByteBuf take() {
        RespParser started = parser;
        long start = pending.address();
        parser = null;
        if (started == null || pending.isEmpty() || !started.isInline() || !started.isAtLastArgument()) {
            return pending.take();
        }
        int length = (int) (started.parse(start, start + pending.length()) - start);
        ByteBuf first = Unpooled.wrappedBuffer(RespRequestEncoder.encode(started.arguments()));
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
