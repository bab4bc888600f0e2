package io.synap.server.transport.http;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A request body as a blocking stream, for one worker thread that reads it while it arrives. The event loop applies
 * backpressure to the client while that thread lags. A client that expects 100 Continue gets it at the first read.
 * Thread-safe.
 */
final class RequestBodyStream extends InputStream {
    private static final int QUEUED_BYTES_MAX = 512 * 1024;
    /** The heap overhead of a chunk, so that tiny chunks count too. */
    private static final int CHUNK_OVERHEAD_BYTES = 128;
    /** The interval at which a blocked reader checks for a half-closed connection. */
    private static final long POLL_MILLIS = 250;

    private final HttpServerExchange exchange;
    private final HttpServerRequest request;
    private final long stallMillis;

    // The chunks that the reader has not consumed. Guarded by this, like the following fields.
    private final Queue<Buffer> chunks = new ArrayDeque<>();

    /** The read position in the first chunk. */
    private int position;

    private long queuedBytes;
    private long receivedBytes;

    /** Whether reading from the client is paused: before the first read, and while the queue is too full. */
    private boolean paused = true;

    private boolean ended;
    private boolean released;

    /** The reason why the body cannot be read; null if there is none. */
    private @Nullable String failure;

    /**
     * Pauses the request. Called on the event loop.
     *
     * @param stallMillis how long a read waits for the next bytes
     */
    RequestBodyStream(HttpServerExchange exchange, long stallMillis) {
        this.exchange = exchange;
        this.request = exchange.request().pause();
        this.stallMillis = stallMillis;
    }

    /** Starts consuming the body on this node, after which it cannot be forwarded. Called on the event loop. */
    void open() {
        request.exceptionHandler(_ -> fail("the client has disconnected, or has sent invalid chunks"));
        request.endHandler(_ -> end());
        request.handler(this::onChunk);
    }

    private synchronized void onChunk(Buffer chunk) {
        receivedBytes += chunk.length();
        if (!released && chunk.length() > 0) {
            chunks.add(chunk);
            queuedBytes += chunk.length() + CHUNK_OVERHEAD_BYTES;
            notifyAll();
            if (queuedBytes > QUEUED_BYTES_MAX) {
                paused = true;
                request.pause();
            }
        }
    }

    private synchronized void end() {
        ended = true;
        notifyAll();
        if (exchange.connection.isClosing() && request.response().ended()) {
            exchange.closeConnection();
        }
    }

    private synchronized void fail(String reason) {
        if (!ended && failure == null) {
            failure = reason;
            notifyAll();
        }
    }

    /** Resumes reading from the client, and detects a disconnect. Called on the event loop. */
    private void requestMore() {
        long before;
        synchronized (this) {
            if (ended || released || paused) {
                return;
            }
            before = receivedBytes;
        }
        if (!exchange.continueSent) {
            HttpConnectionCloser.sendContinue(exchange);
        }
        request.resume();
        if (exchange.connection.isInputEnded() || exchange.isClientDisconnected()) {
            // Checks in a later task, so that buffered chunks are delivered first.
            exchange.connection.runLater(() -> {
                if (receivedBytes() == before) {
                    fail("the client has disconnected before its end");
                }
            });
        }
    }

    /** The bytes received from the client. */
    synchronized long receivedBytes() {
        return receivedBytes;
    }

    /** Whether the client has more to send. On the event loop. */
    synchronized boolean isArriving() {
        return !ended && !request.isEnded();
    }

    /**
     * Called on the event loop when there is a response. The rest of the body is read and discarded, so that the client
     * can read the response.
     */
    void release() {
        synchronized (this) {
            if (released) {
                return;
            }
            released = true;
            chunks.clear();
            notifyAll();
        }
        if (isArriving() && !exchange.isClientDisconnected()) {
            open();
            request.resume();
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public synchronized int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (length == 0) {
            return 0;
        }
        Buffer chunk = awaitChunk();
        if (chunk == null) {
            return -1;
        }
        int count = Math.min(length, chunk.length() - position);
        chunk.getBytes(position, position + count, target, offset);
        position += count;
        if (position == chunk.length()) {
            queuedBytes -= chunks.remove().length() + CHUNK_OVERHEAD_BYTES;
            position = 0;
        }
        return count;
    }

    /** Blocks until a chunk is available. Returns null at the end of the body. */
    private synchronized @Nullable Buffer awaitChunk() throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(stallMillis);
        boolean hasWaited = false;
        while (true) {
            if (released || failure != null) {
                throw new IOException(Objects.requireNonNullElse(failure, "the request has ended"));
            }
            // Resumes once the queue has drained to half its limit. After a wait without data, the same task checks for
            // a disconnect.
            if ((paused && queuedBytes < QUEUED_BYTES_MAX / 2) || (hasWaited && chunks.isEmpty())) {
                paused = false;
                exchange.connection.runLater(this::requestMore);
            }
            if (ended || !chunks.isEmpty()) {
                return chunks.peek();
            }
            if (System.nanoTime() - deadline > 0) {
                throw new SocketTimeoutException("no part of the body has arrived for " + stallMillis + " ms");
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                // The interrupt status stays cleared, so that the handler can still store its progress.
                fail("the server is stopping");
            }
            hasWaited = true;
        }
    }
}
