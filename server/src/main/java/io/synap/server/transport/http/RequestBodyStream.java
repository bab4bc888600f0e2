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
 * The body of a request, for one thread that reads it while it arrives. The event loop stops reading from the client while
 * that thread is behind. A client that waits for 100 Continue gets it at the first read. Thread-safe.
 */
final class RequestBodyStream extends InputStream {
    private static final int QUEUED_BYTES_MAX = 512 * 1024;
    /** The heap of a part beside its content, so that tiny chunks count too. */
    private static final int PART_BYTES = 128;
    /** The interval at which a blocked reader checks for a half-closed connection. */
    private static final long POLL_MILLIS = 250;

    private final HttpServerExchange exchange;
    private final HttpServerRequest request;
    private final long stallMillis;

    // Guarded by this.
    private final Queue<Buffer> parts = new ArrayDeque<>();
    private int position;
    private long queued;
    private long arrived;
    private boolean paused = true;
    private boolean ended;
    private boolean released;
    private @Nullable String failure;

    /**
     * Pauses the request. On the event loop.
     *
     * @param stallMillis how long a read waits for the next bytes
     */
    RequestBodyStream(HttpServerExchange exchange, long stallMillis) {
        this.exchange = exchange;
        this.request = exchange.request().pause();
        this.stallMillis = stallMillis;
    }

    /** This server reads the body itself. On the event loop. */
    void open() {
        request.exceptionHandler(_ -> fail("the client has disconnected, or has sent invalid chunks"));
        request.endHandler(_ -> end());
        request.handler(this::take);
    }

    private synchronized void take(Buffer part) {
        arrived += part.length();
        if (!released && part.length() > 0) {
            parts.add(part);
            queued += part.length() + PART_BYTES;
            notifyAll();
            if (queued > QUEUED_BYTES_MAX) {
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

    /** On the event loop. */
    private void demand() {
        long before;
        synchronized (this) {
            if (ended || released || paused) {
                return;
            }
            before = arrived;
        }
        if (!exchange.continued) {
            HttpConnectionCloser.sendContinue(exchange);
        }
        request.resume();
        if (exchange.connection.isInputEnded() || exchange.isGone()) {
            // What had arrived before is delivered first.
            exchange.connection.later(() -> {
                if (arrived() == before) {
                    fail("the client has disconnected before its end");
                }
            });
        }
    }

    /** The bytes received from the client. */
    synchronized long arrived() {
        return arrived;
    }

    /** Whether the client has more to send. On the event loop. */
    synchronized boolean isArriving() {
        return !ended && !request.isEnded();
    }

    /** There is a reply. The rest of the body is read and discarded, so that the client can read it. On the event loop. */
    void release() {
        synchronized (this) {
            if (released) {
                return;
            }
            released = true;
            parts.clear();
            notifyAll();
        }
        if (isArriving() && !exchange.isGone()) {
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
        Buffer part = awaitPart();
        if (part == null) {
            return -1;
        }
        int count = Math.min(length, part.length() - position);
        part.getBytes(position, position + count, target, offset);
        position += count;
        if (position == part.length()) {
            queued -= parts.remove().length() + PART_BYTES;
            position = 0;
        }
        return count;
    }

    /** Null at the end of the body. */
    private synchronized @Nullable Buffer awaitPart() throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(stallMillis);
        boolean hasWaited = false;
        while (true) {
            if (released || failure != null) {
                throw new IOException(Objects.requireNonNullElse(failure, "the request has ended"));
            }
            if ((paused && queued < QUEUED_BYTES_MAX / 2) || (hasWaited && parts.isEmpty())) {
                paused = false;
                exchange.connection.later(this::demand);
            }
            if (ended || !parts.isEmpty()) {
                return parts.peek();
            }
            if (System.nanoTime() - deadline > 0) {
                throw new SocketTimeoutException("no part of the body has arrived for " + stallMillis + " ms");
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException stopped) {
                // The status stays cleared, so that the handler can still store how far it has come.
                fail("the server stops");
            }
            hasWaited = true;
        }
    }
}
