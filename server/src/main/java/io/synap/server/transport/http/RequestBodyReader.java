package io.synap.server.transport.http;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.value.JsonHeapEstimate;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the body of one request, within the size limit and the memory budgets. Confined to its event loop. After a
 * refusal the rest of the body is read and discarded, so that the client can read the error; then the connection
 * closes.
 */
final class RequestBodyReader {
    /** The buffer's growth factor if Content-Length is known, which caps the buffer at the body's exact size. */
    private static final int KNOWN_LENGTH_GROWTH_FACTOR = 8;

    private static final byte[] EMPTY = new byte[0];

    /** The initial reservation for a body with a Content-Length. The rest is reserved as it arrives. */
    private static final int PREALLOCATED_BYTES = 64 * 1024;

    /** The memory budget for the request bodies of one event loop. Confined to that loop. */
    static final class Budget {
        private final long max;
        private final EventExecutor timers;
        private final Executor loop;
        private long used;

        /** The heap that this loop's requests have reserved for parsed JSON, in addition to {@link #used}. */
        private long parsedBytes;

        Budget(long max, EventExecutor timers, Executor loop) {
            this.max = max;
            this.timers = timers;
            this.loop = loop;
            // Requests that still wait when the server stops are never completed, and the process-wide budget
            // outlives an in-process restart.
            var _ = timers.terminationFuture().addListener(_ -> RequestHeapBudget.GLOBAL.release(used + parsedBytes));
        }

        private boolean tryReserve(long bytes) {
            if (used + bytes > max) {
                return false;
            }
            used += bytes;
            return true;
        }

        void release(long bytes) {
            used -= bytes;
        }
    }

    private final HttpServerExchange exchange;
    private final HttpServerRequest request;
    private final RequestHeapBudget heapBudget = RequestHeapBudget.GLOBAL;
    private final Budget loopBudget;
    private final int bytesMax;
    /** Null when the body is not JSON. */
    private final @Nullable JsonHeapEstimate jsonEstimate;

    private final Consumer<byte[]> onComplete;
    private final Consumer<SynapException> onRefused;
    /** The largest size that the body can have. */
    private int sizeLimit;
    /** The factor by which the buffer grows. It bounds the reservation relative to the bytes received. */
    private long growthFactor = 2;

    private byte[] content = EMPTY;
    private int size;

    /** The size of the buffer, which is charged to both the event loop's and the process-wide budget. */
    private long reservedBytes;
    /** The memory that the parsed JSON takes. */
    private long parsedBytes;

    /** The memory reserved for JSON that is embedded in the body's strings. */
    private long embeddedBytes;

    /**
     * Set when the body's memory is returned, after a refusal, a disconnect or the response. Further chunks are
     * discarded.
     */
    private boolean released;

    RequestBodyReader(
            HttpServerExchange exchange,
            Budget loopBudget,
            int bytesMax,
            @Nullable JsonHeapEstimate jsonEstimate,
            Consumer<byte[]> onComplete,
            Consumer<SynapException> onRefused) {
        this.exchange = exchange;
        this.request = exchange.request();
        this.loopBudget = loopBudget;
        this.bytesMax = bytesMax;
        this.sizeLimit = (int) Math.min(bytesMax, heapBudget.bytesMax());
        this.jsonEstimate = jsonEstimate;
        this.onComplete = onComplete;
        this.onRefused = onRefused;
    }

    void start() {
        request.exceptionHandler(this::onFailure);
        request.endHandler(ended -> onBodyEnd());
        request.handler(this::onChunk);
        String contentLength = request.getHeader(HeaderNames.CONTENT_LENGTH);
        if (contentLength != null) {
            preallocate(contentLength);
        }
        if (!released) {
            HttpConnectionCloser.sendContinue(exchange);
        }
    }

    /** Called when the client has disconnected or has sent an invalid body. */
    private void onFailure(Throwable reason) {
        boolean disconnected = reason instanceof HttpClosedException || reason instanceof IOException;
        if (released || disconnected || request.version() == HttpVersion.HTTP_2) {
            release();
            HttpResponseWriter.endSpan(exchange);
        } else {
            refuse(new SynapException(ErrorCode.MALFORMED, "the chunks of the body are invalid"));
        }
    }

    private void preallocate(String contentLength) {
        long length;
        try {
            length = Long.parseLong(contentLength);
        } catch (NumberFormatException e) {
            refuse(new SynapException(ErrorCode.MALFORMED, "Content-Length is not a number"));
            return;
        }
        if (checkSize(length)) {
            sizeLimit = (int) length;
            growthFactor = KNOWN_LENGTH_GROWTH_FACTOR;
            int initialBytes = Math.min(sizeLimit, PREALLOCATED_BYTES);
            if (reserve(initialBytes)) {
                content = new byte[initialBytes];
            }
        }
    }

    /** Refuses the request if this length exceeds the limit. Returns whether reading may continue. */
    private boolean checkSize(long length) {
        if (length > sizeLimit) {
            refuse(length > bytesMax ? tooLarge() : heapBudget.tooLargeError());
        }
        return !released;
    }

    private void onChunk(Buffer chunk) {
        if (released) {
            return;
        }
        int needed = size + chunk.length();
        if (!checkSize(needed)) {
            return;
        }
        if (needed > content.length) {
            int grown = (int) Math.min(sizeLimit, Math.max(needed, content.length * growthFactor));
            if (!reserve(grown - (long) content.length)) {
                return;
            }
            content = Arrays.copyOf(content, grown);
        }
        chunk.getBytes(content, size);
        int from = size;
        size = needed;
        if (jsonEstimate != null) {
            try {
                jsonEstimate.scan(content, from, size);
                if (jsonEstimate.bytes() > heapBudget.bytesMax()) {
                    throw heapBudget.tooLargeError();
                }
            } catch (SynapException e) {
                refuse(e);
            }
        }
    }

    /** Reserves bytes in both budgets, or refuses the request and returns false. */
    private boolean reserve(long bytes) {
        if (!loopBudget.tryReserve(bytes)) {
            refuse(LimitHitCounter.ARRIVING_BODIES.recordRefusal(
                    new SynapException(ErrorCode.OVERLOADED, "too many request bodies at once; retry later")));
            return false;
        }
        reservedBytes += bytes;
        if (!heapBudget.tryReserve(bytes)) {
            loopBudget.release(bytes);
            reservedBytes -= bytes;
            refuse(heapBudget.overloadedError());
            return false;
        }
        return true;
    }

    private void refuse(SynapException reason) {
        release();
        onRefused.accept(reason);
    }

    /** Called at the end of the body. Reserves heap for parsing it, and waits if other requests hold that memory. */
    private void onBodyEnd() {
        if (released) {
            exchange.closeConnection();
            return;
        }
        long needed = jsonEstimate == null ? 0 : jsonEstimate.bytes();
        if (heapBudget.tryReserveForParsing(needed, reservedBytes)) {
            onParseMemoryReserved(needed);
            return;
        }
        heapBudget.await(needed, reservedBytes, loopBudget.timers, loopBudget.loop, refusal -> {
            if (refusal == null) {
                onParseMemoryReserved(needed);
            } else if (!released) {
                refuse(refusal);
                exchange.closeConnection();
            }
        });
    }

    private void onParseMemoryReserved(long bytes) {
        if (released) {
            heapBudget.release(bytes);
            return;
        }
        parsedBytes = bytes;
        loopBudget.parsedBytes += bytes;
        onComplete.accept(size == content.length ? content : Arrays.copyOf(content, size));
    }

    /**
     * Raises the heap reservation for parsing JSON that is embedded in the body's strings.
     *
     * @param bytes the total that is needed, not an increment
     * @throws SynapException if the request has ended or the heap budget does not suffice
     */
    void reserveEmbedded(long bytes) {
        if (bytes <= embeddedBytes) {
            return;
        }
        if (released) {
            throw new SynapException(ErrorCode.CANCELLED);
        }
        if (parsedBytes + bytes > heapBudget.bytesMax()) {
            throw heapBudget.tooLargeError();
        }
        if (!heapBudget.tryReserveForParsing(bytes - embeddedBytes, reservedBytes)) {
            throw heapBudget.overloadedError();
        }
        loopBudget.parsedBytes += bytes - embeddedBytes;
        embeddedBytes = bytes;
    }

    /** Returns the body's memory to the budget. Further calls do nothing. */
    void release() {
        released = true;
        content = EMPTY;
        loopBudget.release(reservedBytes);
        loopBudget.parsedBytes -= parsedBytes + embeddedBytes;
        heapBudget.release(reservedBytes + parsedBytes + embeddedBytes);
        reservedBytes = 0;
        parsedBytes = 0;
        embeddedBytes = 0;
    }

    private SynapException tooLarge() {
        return LimitHitCounter.HTTP_BODY.recordRefusal(new SynapException(
                ErrorCode.BODY_TOO_LARGE, "the request body exceeds " + bytesMax + " bytes (http.body_bytes_max)"));
    }
}
