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
 * Reads the body of one request, within the limits for one body and for all. Confined to its event loop. After a
 * refusal the rest of the body is read and discarded, so that the client can read the refusal; then the connection
 * closes.
 */
final class RequestBodyReader {
    private static final byte[] NOTHING = new byte[0];

    /** The initial reservation for an announced body. The rest is reserved as it arrives. */
    private static final int PREALLOCATED_BYTES = 64 * 1024;

    /** The bodies that one event loop holds. Confined to it. */
    static final class Budget {
        private final long max;
        private final EventExecutor timers;
        private final Executor loop;
        private long used;

        Budget(long max, EventExecutor timers, Executor loop) {
            this.max = max;
            this.timers = timers;
            this.loop = loop;
        }

        private boolean take(long bytes) {
            if (used + bytes > max) {
                return false;
            }
            used += bytes;
            return true;
        }

        void give(long bytes) {
            used -= bytes;
        }
    }

    private final HttpServerExchange exchange;
    private final HttpServerRequest request;
    private final RequestHeapBudget memory = RequestHeapBudget.OF_PROCESS;
    private final Budget budget;
    private final int bytesMax;
    /** Null when the body is not JSON. */
    private final @Nullable JsonHeapEstimate meter;

    private final Consumer<byte[]> complete;
    private final Consumer<SynapException> refuse;
    /** The largest size that the body can have. */
    private int greatest;
    /** The reservation limit, as a multiple of the received bytes. */
    private long growth = 2;

    private byte[] content = NOTHING;
    private int size;
    private long taken;
    /** The memory that the parsed JSON takes. */
    private long parsed;

    /** The memory for JSON within its strings. */
    private long embedded;

    private boolean over;

    RequestBodyReader(
            HttpServerExchange exchange,
            Budget budget,
            int bytesMax,
            @Nullable JsonHeapEstimate meter,
            Consumer<byte[]> complete,
            Consumer<SynapException> refuse) {
        this.exchange = exchange;
        this.request = exchange.request();
        this.budget = budget;
        this.bytesMax = bytesMax;
        this.greatest = (int) Math.min(bytesMax, memory.bytesMax());
        this.meter = meter;
        this.complete = complete;
        this.refuse = refuse;
    }

    void start() {
        request.exceptionHandler(this::broken);
        request.endHandler(ended -> finish());
        request.handler(this::take);
        String declared = request.getHeader(HeaderNames.CONTENT_LENGTH);
        if (declared != null) {
            expect(declared);
        }
        if (!over) {
            HttpConnectionCloser.sendContinue(exchange);
        }
    }

    /** The client has disconnected, or has sent an invalid body. */
    private void broken(Throwable reason) {
        boolean disconnected = reason instanceof HttpClosedException || reason instanceof IOException;
        if (over || disconnected || request.version() == HttpVersion.HTTP_2) {
            release();
            HttpResponseWriter.endSpan(exchange);
        } else {
            refuse(new SynapException(ErrorCode.MALFORMED, "the chunks of the body are invalid"));
        }
    }

    private void expect(String declared) {
        long length;
        try {
            length = Long.parseLong(declared);
        } catch (NumberFormatException wrong) {
            refuse(new SynapException(ErrorCode.MALFORMED, "Content-Length is not a number"));
            return;
        }
        if (fits(length)) {
            greatest = (int) length;
            growth = 8;
            int begin = Math.min(greatest, PREALLOCATED_BYTES);
            if (reserve(begin)) {
                content = new byte[begin];
            }
        }
    }

    private boolean fits(long length) {
        if (length > greatest) {
            refuse(length > bytesMax ? tooLarge() : memory.tooLarge());
        }
        return !over;
    }

    private void take(Buffer part) {
        if (over) {
            return;
        }
        int needed = size + part.length();
        if (!fits(needed)) {
            return;
        }
        if (needed > content.length) {
            int grown = (int) Math.min(greatest, Math.max(needed, content.length * growth));
            if (!reserve(grown - (long) content.length)) {
                return;
            }
            content = Arrays.copyOf(content, grown);
        }
        part.getBytes(content, size);
        int from = size;
        size = needed;
        if (meter != null) {
            try {
                meter.scan(content, from, size);
                if (meter.bytes() > memory.bytesMax()) {
                    throw memory.tooLarge();
                }
            } catch (SynapException tooMuch) {
                refuse(tooMuch);
            }
        }
    }

    private boolean reserve(long bytes) {
        if (!budget.take(bytes)) {
            refuse(LimitHitCounter.ARRIVING_BODIES.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "too many request bodies at once; retry later")));
            return false;
        }
        taken += bytes;
        if (!memory.take(bytes)) {
            budget.give(bytes);
            taken -= bytes;
            refuse(memory.exhausted());
            return false;
        }
        return true;
    }

    private void refuse(SynapException reason) {
        release();
        refuse.accept(reason);
    }

    private void finish() {
        if (over) {
            exchange.closeConnection();
            return;
        }
        long needed = meter == null ? 0 : meter.bytes();
        if (memory.takeToRead(needed, taken)) {
            admitted(needed);
            return;
        }
        memory.await(needed, taken, budget.timers, budget.loop, refusal -> {
            if (refusal == null) {
                admitted(needed);
            } else if (!over) {
                refuse(refusal);
                exchange.closeConnection();
            }
        });
    }

    private void admitted(long bytes) {
        if (over) {
            memory.release(bytes);
            return;
        }
        parsed = bytes;
        complete.accept(size == content.length ? content : Arrays.copyOf(content, size));
    }

    /** See {@link ResultTransformingCall#reserveEmbeddedJson}. */
    void reserveEmbedded(long bytes) {
        if (bytes <= embedded) {
            return;
        }
        if (over) {
            throw new SynapException(ErrorCode.CANCELLED);
        }
        if (parsed + bytes > memory.bytesMax()) {
            throw memory.tooLarge();
        }
        if (!memory.takeToRead(bytes - embedded, taken)) {
            throw memory.exhausted();
        }
        embedded = bytes;
    }

    /** Returns the body's memory to the budget. Further calls do nothing. */
    void release() {
        over = true;
        content = NOTHING;
        budget.give(taken);
        memory.release(taken + parsed + embedded);
        taken = 0;
        parsed = 0;
        embedded = 0;
    }

    private SynapException tooLarge() {
        return LimitHitCounter.HTTP_BODY.refuses(new SynapException(
                ErrorCode.BODY_TOO_LARGE, "the request body exceeds " + bytesMax + " bytes (http.body_bytes_max)"));
    }
}
