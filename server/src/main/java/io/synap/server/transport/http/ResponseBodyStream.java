package io.synap.server.transport.http;

import io.synap.extension.command.ExtensionReply;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The body of a reply, for one thread that writes it while it is sent. That thread waits while the client is behind. The head is
 * sent with the first piece, so an earlier failure can still become an error reply. The {@link HttpResponseWriter} ends the response.
 */
public final class ResponseBodyStream extends OutputStream {
    private static final int PIECE_BYTES = 64 * 1024;
    private static final int UNSENT_PIECES_MAX = 8;

    /** After this time without progress, a reply gives its thread to a project that has none. */
    private static final long CONTENDED_STALL_MILLIS = 5_000;

    private final HttpServerExchange exchange;
    private final Runnable head;
    private final BooleanSupplier isContended;
    private final long stallMillis;
    private final Semaphore capacity = new Semaphore(UNSENT_PIECES_MAX);
    private final byte[] piece = new byte[PIECE_BYTES];
    private int size;
    private volatile @Nullable SynapException failure;

    /** @param head sets the status and the headers, on the event loop */
    public ResponseBodyStream(HttpServerExchange exchange, Runnable head, BooleanSupplier isContended) {
        this.isContended = isContended;
        this.exchange = exchange;
        this.head = head;
        long idle = exchange.dispatcher.limits().idleTimeoutMillis();
        // A thread must not wait for ever, even if connections may.
        this.stallMillis = idle > 0 ? idle : HttpLimits.DEFAULTS.idleTimeoutMillis();
    }

    /**
     * Runs a writer, and returns the end of the body, which was not sent.
     *
     * @throws SynapException if the client has left or stalls, whatever the writer has made of that
     */
    public byte[] fill(ExtensionReply.Writer writer) {
        try {
            writer.write(this);
        } catch (IOException failed) {
            throw Objects.requireNonNullElse(failure, new UncheckedIOException(failed));
        } catch (RuntimeException failed) {
            throw Objects.requireNonNullElse(failure, failed);
        }
        SynapException unnoticed = failure;
        if (unnoticed != null) {
            throw unnoticed;
        }
        return Arrays.copyOf(piece, size);
    }

    @Override
    public void write(int value) throws IOException {
        if (size == PIECE_BYTES) {
            flush();
        }
        piece[size++] = (byte) value;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        for (int done = 0; done < length; ) {
            if (size == PIECE_BYTES) {
                flush();
            }
            int count = Math.min(length - done, PIECE_BYTES - size);
            System.arraycopy(bytes, offset + done, piece, size, count);
            size += count;
            done += count;
        }
    }

    @Override
    public void flush() throws IOException {
        try {
            if (failure == null && !awaitClient()) {
                failure = new SynapException(ErrorCode.REQUEST_TIMEOUT, "the client does not read the answer");
            }
            if (failure == null) {
                Buffer next = Buffer.buffer(size).appendBytes(piece, 0, size);
                size = 0;
                exchange.connection.later(() -> send(next));
            }
        } catch (InterruptedException | RejectedExecutionException stopped) {
            // The status stays cleared, so that the writer can still store how far it has come.
            failure = new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        SynapException reason = failure;
        if (reason != null) {
            throw new IOException(reason.getMessage(), reason);
        }
    }

    private boolean awaitClient() throws InterruptedException {
        for (long left = stallMillis;
                !capacity.tryAcquire(Math.min(left, CONTENDED_STALL_MILLIS), TimeUnit.MILLISECONDS); ) {
            left -= CONTENDED_STALL_MILLIS;
            if (left <= 0 || isContended.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    /** On the event loop. */
    private void send(Buffer next) {
        if (exchange.isGone()) {
            sent(false);
            return;
        }
        if (exchange.streamedBytes < 0) {
            head.run();
        }
        var _ = exchange.dispatcher.replies().sendChunk(exchange, next).onComplete(result -> sent(result.succeeded()));
    }

    private void sent(boolean hasSucceeded) {
        if (!hasSucceeded && failure == null) {
            failure = new SynapException(ErrorCode.MALFORMED, "the client has disconnected");
        }
        capacity.release();
    }
}
