package io.synap.server.transport.sse;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.transport.http.HttpServerExchange;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's stream of events: a response that stays open. Confined to its event loop.
 *
 * <p>Events are collected until {@link #flush}, which sends them, or keeps them in {@link #held} until the log is
 * synced. All bytes that the client has not read count towards one limit. At the limit the source must wait, so a slow
 * client uses a bounded amount of memory.
 */
final class SseStream implements SubscriptionSink {
    private static final Logger LOG = LoggerFactory.getLogger(SseStream.class);
    /** The estimated size of an event, to calculate how many there is capacity for. */
    private static final int EVENT_BYTES = 4096;
    /** Events that need no credit may exceed the limit by this factor. */
    private static final int EXCESS_FACTOR = 2;

    private static final byte[] RETRY = ascii("retry: 2000\n\n");
    private static final byte[] PING = ascii(": ping\n\n");
    private static final byte[] ID = ascii("id: ");
    private static final byte[] TYPE = ascii("event: ");
    private static final byte[] DATA = ascii("\ndata: {");
    private static final byte[] END = ascii("}\n\n");

    private final SseStreamRegistry streams;
    private final HttpServerExchange exchange;
    private final ArrayDeque<Buffer> held = new ArrayDeque<>();
    private @Nullable HttpServerResponse response;
    private @Nullable SubscriptionHandle subscription;
    private @Nullable HookSession hookSession;
    private @Nullable Buffer gathered;
    private long heldBytes;
    private long accountedBytes;
    /** Bytes written to the socket that it has not sent yet. */
    private long unsent;
    /** Whether the source waits for capacity. */
    private boolean full;

    private boolean ending;
    private boolean closed;
    private long progressNanos;
    private long writtenNanos;

    SseStream(SseStreamRegistry streams, HttpServerExchange exchange) {
        this.streams = streams;
        this.exchange = exchange;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Lets the request's hook session last until the stream closes. */
    void keepHookSession() {
        hookSession = exchange.hookSession();
        exchange.hookSession(null);
    }

    /** Confirms the connection to the client and starts the source. */
    void begin(HttpServerResponse to, SubscriptionHandle opened) {
        response = to;
        subscription = opened;
        progressNanos = System.nanoTime();
        to.closeHandler(gone -> close());
        to.exceptionHandler(broken -> close());
        streams.add(this);
        writtenNanos = progressNanos;
        CompletionStage<?> ready = opened.ready();
        if (ready == null) {
            confirm(to, opened);
            return;
        }
        var _ = ready.whenCompleteAsync(
                (_, failure) -> {
                    if (failure == null) {
                        confirm(to, opened);
                    } else {
                        Throwable reason = failure instanceof CompletionException ? failure.getCause() : failure;
                        end(reason instanceof SynapException known ? known : new SynapException(ErrorCode.INTERNAL));
                    }
                },
                loop());
    }

    boolean needsLeader() {
        return Objects.requireNonNull(exchange.command()).has(CommandTrait.LEADER_SUBSCRIPTION) && !allowsStaleReads();
    }

    boolean allowsStaleReads() {
        return exchange.allowsStaleReads();
    }

    private void confirm(HttpServerResponse to, SubscriptionHandle opened) {
        gathered().appendBytes(RETRY);
        JsonResultEncoder out = new JsonResultEncoder(256);
        out.name("type").text("connected");
        opened.describe(out);
        append("connected", opened.cursor(), out.toArray());
        flush(streams.endBatch());
        if (to.closed()) {
            // The client left while its request waited for log capacity.
            close();
        } else {
            resume();
        }
    }

    private Buffer gathered() {
        Buffer buffer = gathered;
        if (buffer == null) {
            buffer = Buffer.buffer(512);
            gathered = buffer;
        }
        return buffer;
    }

    @Override
    public EventExecutor loop() {
        return streams.loop();
    }

    @Override
    public int capacity() {
        if (closed || ending || response == null) {
            return 0;
        }
        long left = streams.limits().streamBytesMax(streams.budget()) - used();
        if (left <= 0) {
            full = true;
            return 0;
        }
        return (int) (1 + left / EVENT_BYTES);
    }

    /** Updates what this stream contributes to the bytes of all streams. */
    private void account() {
        long now = closed ? 0 : unsent + heldBytes;
        streams.budget().changed(now - accountedBytes);
        accountedBytes = now;
    }

    private long used() {
        Buffer buffer = gathered;
        return unsent + heldBytes + (buffer == null ? 0 : buffer.length());
    }

    @Override
    public void send(SubscriptionEvent event) {
        if (closed || ending) {
            return;
        }
        append(event.type(), event.cursor(), event.json());
        streams.metrics().sent(1);
        if (used() > (long) EXCESS_FACTOR * streams.limits().outputBytesMax() && event.credit() == 0) {
            end(new SynapException(ErrorCode.SLOW_CONSUMER));
        }
    }

    /** Appends an event. Line breaks in stored JSON become spaces, because a line break would end the data. */
    private void append(String type, @Nullable String cursor, byte[] members) {
        Buffer buffer = gathered();
        if (cursor != null) {
            buffer.appendBytes(ID).appendString(cursor).appendByte((byte) '\n');
        }
        buffer.appendBytes(TYPE).appendString(type).appendBytes(DATA);
        int from = 0;
        for (int i = 0; i < members.length; i++) {
            if (members[i] == '\n' || members[i] == '\r') {
                buffer.appendBytes(members, from, i - from).appendByte((byte) ' ');
                from = i + 1;
            }
        }
        buffer.appendBytes(members, from, members.length - from).appendBytes(END);
    }

    @Override
    public void flush(long awaited) {
        Buffer bytes = gathered;
        if (bytes == null || closed) {
            return;
        }
        gathered = null;
        if (awaited == 0 && held.isEmpty()) {
            write(bytes);
            return;
        }
        heldBytes += bytes.length();
        if (awaited == 0) {
            held.getLast().appendBuffer(bytes);
        } else {
            held.add(bytes);
            streams.gate().await(awaited, this::release);
        }
        account();
    }

    /** Sends the oldest waiting events, because the log is synced. */
    private void release() {
        if (closed) {
            return;
        }
        Buffer bytes = held.remove();
        heldBytes -= bytes.length();
        write(bytes);
        finishIfEnding();
    }

    private void write(Buffer bytes) {
        HttpServerResponse to = response;
        if (to == null) {
            return;
        }
        long now = System.nanoTime();
        if (unsent == 0) {
            progressNanos = now;
        }
        writtenNanos = now;
        int length = bytes.length();
        unsent += length;
        account();
        to.write(bytes).onComplete(done -> taken(length));
    }

    private void taken(int bytes) {
        unsent -= bytes;
        account();
        progressNanos = System.nanoTime();
        if (full && !closed && used() <= streams.limits().streamBytesMax(streams.budget()) / 2) {
            full = false;
            // In a separate task, because the source may be the caller.
            loop().execute(this::resume);
        }
    }

    private void resume() {
        SubscriptionHandle own = subscription;
        if (closed || ending || own == null) {
            return;
        }
        try {
            own.resume();
        } catch (SynapException reason) {
            end(reason);
        } catch (RuntimeException fault) {
            LOG.error("a live subscription failed", fault);
            end(new SynapException(ErrorCode.INTERNAL));
        }
    }

    @Override
    public void end(SynapException reason) {
        if (closed || ending) {
            return;
        }
        boolean failsOver = reason.code() == ErrorCode.NO_LEADER || (streams.isBehindLeader() && needsLeader());
        if (!failsOver && reason.code() != ErrorCode.SHUTTING_DOWN && !(reason instanceof ShardNotServedException)) {
            // Clients reconnect after the server has stopped, or the shard has moved. An end event would prevent that.
            append("end", null, reason(reason));
            flush(0);
        } else if (failsOver) {
            gathered()
                    .appendBytes(comment(
                            reason.code() == ErrorCode.NO_LEADER ? ErrorCode.NO_LEADER : ErrorCode.LEADER_LOST));
            flush(0);
        }
        ending = true;
        if (reason.code() == ErrorCode.SLOW_CONSUMER) {
            streams.metrics().slow();
        }
        finishIfEnding();
    }

    /** Says why a stream ends whose client should reconnect. Clients could take an event for data. */
    private static byte[] comment(ErrorCode code) {
        return ascii(": " + code.name() + "\n\n");
    }

    private static byte[] reason(SynapException reason) {
        JsonResultEncoder out = new JsonResultEncoder(128);
        out.name("type").text("end").name("code").text(reason.code().name());
        out.name("error").text(String.valueOf(reason.getMessage()));
        return out.toArray();
    }

    private void finishIfEnding() {
        if (ending && held.isEmpty()) {
            finish();
        }
    }

    private void finish() {
        HttpServerResponse to = response;
        if (to != null && !to.ended() && !to.closed()) {
            to.end();
            exchange.released();
        }
        close();
    }

    void sweep(long now) {
        HttpServerResponse to = response;
        long stallMillis = streams.limits().stallMillis();
        if (to != null && unsent > 0 && stallMillis > 0 && now - progressNanos > stallMillis * 1_000_000) {
            LOG.warn("a client of server-sent events read nothing for {} ms and is disconnected", stallMillis);
            streams.metrics().slow();
            exchange.closeConnection();
            close();
        } else if (unsent == 0
                && held.isEmpty()
                && gathered == null
                && now - writtenNanos > streams.limits().pingMillis() * 1_000_000) {
            write(Buffer.buffer(PING));
        }
    }

    /** Ends the stream so that its client reconnects. */
    void stop(ErrorCode reason) {
        held.clear();
        gathered = null;
        if (!closed && reason != ErrorCode.SHUTTING_DOWN) {
            write(Buffer.buffer(comment(reason)));
        }
        finish();
    }

    private void close() {
        if (closed) {
            return;
        }
        closed = true;
        held.clear();
        heldBytes = 0;
        gathered = null;
        account();
        streams.remove(this);
        if (hookSession != null) {
            hookSession.end();
        }
        SubscriptionHandle own = subscription;
        if (own != null) {
            own.close();
        }
    }
}
