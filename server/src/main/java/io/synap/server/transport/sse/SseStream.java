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
 * One client's stream of server-sent events: an HTTP response that stays open. Confined to its event loop.
 *
 * <p>The source (the subscription) asks for the {@link #capacity}, and then sends events. They are collected until
 * the turn that {@link #flush} schedules, which writes them, or keeps them in {@link #batchesAwaitingSync} until the
 * write-ahead log is synced. All bytes that the client has not read count towards one limit. At the limit the source
 * must wait, so a slow client uses a bounded amount of memory.
 */
final class SseStream implements SubscriptionSink {
    private static final Logger LOG = LoggerFactory.getLogger(SseStream.class);
    /** The estimated size of an event, used to convert free bytes into a number of events. */
    private static final int ESTIMATED_EVENT_BYTES = 4096;

    /**
     * Events that bypass flow control (their credit cost is 0) may fill the buffer to this multiple of the limit. Above
     * it, the stream ends with SLOW_CONSUMER.
     */
    private static final int EXCESS_FACTOR = 2;

    private static final byte[] RETRY = ascii("retry: 2000\n\n");
    private static final byte[] PING = ascii(": ping\n\n");
    private static final byte[] ID_PREFIX = ascii("id: ");
    private static final byte[] TYPE_PREFIX = ascii("event: ");
    private static final byte[] DATA_PREFIX = ascii("\ndata: {");
    private static final byte[] EVENT_TERMINATOR = ascii("}\n\n");

    private final SseStreamRegistry streams;
    private final HttpServerExchange exchange;
    private final ArrayDeque<Buffer> batchesAwaitingSync = new ArrayDeque<>();
    private @Nullable HttpServerResponse response;
    private @Nullable SubscriptionHandle subscription;
    private @Nullable HookSession hookSession;
    private @Nullable Buffer batch;
    private long heldBytes;

    /** The log position that must be synced before {@link #batch} is sent; 0 for none. */
    private long batchAwaitedPosition;

    private boolean flushScheduled;

    /** The bytes that this stream last reported to the shared budget. */
    private long accountedBytes;
    /** Bytes written to the socket that it has not sent yet. */
    private long unsentBytes;
    /** Whether the source waits for capacity. */
    private boolean sourcePaused;

    /** Set by {@link #end}: no further events are accepted, and the response ends once the held events are sent. */
    private boolean ending;

    private boolean closed;
    private long lastProgressNanos;
    private long lastWriteNanos;

    SseStream(SseStreamRegistry streams, HttpServerExchange exchange) {
        this.streams = streams;
        this.exchange = exchange;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Takes over the request's hook session (its state for the callbacks to the application's backend), so that the
     * session ends with the stream.
     */
    void adoptHookSession() {
        hookSession = exchange.hookSession();
        exchange.setHookSession(null);
    }

    /** Confirms the connection to the client and starts the source. */
    void begin(HttpServerResponse httpResponse, SubscriptionHandle handle) {
        response = httpResponse;
        subscription = handle;
        lastProgressNanos = System.nanoTime();
        httpResponse.closeHandler(ignored -> releaseResources());
        httpResponse.exceptionHandler(cause -> releaseResources());
        streams.add(this);
        lastWriteNanos = lastProgressNanos;
        CompletionStage<?> ready = handle.ready();
        if (ready == null) {
            sendConnectedAndStartSource(httpResponse, handle);
            return;
        }
        var _ = ready.whenCompleteAsync(
                (_, failure) -> {
                    if (failure == null) {
                        sendConnectedAndStartSource(httpResponse, handle);
                    } else {
                        Throwable reason = failure instanceof CompletionException ? failure.getCause() : failure;
                        end(
                                reason instanceof SynapException synapException
                                        ? synapException
                                        : new SynapException(ErrorCode.INTERNAL));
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

    /** Sends the reconnect delay and the {@code connected} event, and starts the source. */
    private void sendConnectedAndStartSource(HttpServerResponse httpResponse, SubscriptionHandle handle) {
        getOrCreateBatch().appendBytes(RETRY);
        JsonResultEncoder out = new JsonResultEncoder(256);
        out.name("type").text("connected");
        handle.describe(out);
        appendEvent("connected", handle.cursor(), out.toArray());
        // endBatch() returns the log position that must be synced before the confirmation is sent.
        flush(streams.endBatch());
        if (httpResponse.closed()) {
            // The client disconnected while its request waited for log capacity.
            releaseResources();
        } else {
            resumeSource();
        }
    }

    private Buffer getOrCreateBatch() {
        Buffer buffer = batch;
        if (buffer == null) {
            buffer = Buffer.buffer(512);
            batch = buffer;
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
        long freeBytes = streams.limits().streamBytesMax(streams.budget()) - usedBytes();
        if (freeBytes <= 0) {
            sourcePaused = true;
            return 0;
        }
        return (int) (1 + freeBytes / ESTIMATED_EVENT_BYTES);
    }

    /** Reports this stream's buffered bytes to the budget that all streams of the event loop share. */
    private void updateBudget() {
        long bytes = closed ? 0 : usedBytes();
        streams.budget().adjust(bytes - accountedBytes);
        accountedBytes = bytes;
    }

    private long usedBytes() {
        Buffer buffer = batch;
        return unsentBytes + heldBytes + (buffer == null ? 0 : buffer.length());
    }

    @Override
    public void send(SubscriptionEvent event) {
        if (closed || ending) {
            return;
        }
        appendEvent(event.type(), event.cursor(), event.json());
        streams.metrics().recordSent(1);
        if (usedBytes() > (long) EXCESS_FACTOR * streams.limits().outputBytesMax() && event.credit() == 0) {
            end(new SynapException(ErrorCode.SLOW_CONSUMER));
        }
    }

    /** Appends an event. Line breaks in stored JSON become spaces, because a line break would end the data. */
    private void appendEvent(String type, @Nullable String cursor, byte[] jsonFields) {
        Buffer buffer = getOrCreateBatch();
        if (cursor != null) {
            buffer.appendBytes(ID_PREFIX).appendString(cursor).appendByte((byte) '\n');
        }
        buffer.appendBytes(TYPE_PREFIX).appendString(type).appendBytes(DATA_PREFIX);
        int from = 0;
        for (int i = 0; i < jsonFields.length; i++) {
            if (jsonFields[i] == '\n' || jsonFields[i] == '\r') {
                buffer.appendBytes(jsonFields, from, i - from).appendByte((byte) ' ');
                from = i + 1;
            }
        }
        buffer.appendBytes(jsonFields, from, jsonFields.length - from).appendBytes(EVENT_TERMINATOR);
    }

    @Override
    public void flush(long awaitedPosition) {
        if (batch == null || closed) {
            return;
        }
        batchAwaitedPosition = Math.max(batchAwaitedPosition, awaitedPosition);
        updateBudget();
        // Waiting for the turn must not use up the capacity of a client that reads.
        if (usedBytes() >= SseLimits.LOW_MEMORY_BYTES_MAX || streams.budget().isOverHalfFull()) {
            flushNow();
        } else if (!flushScheduled) {
            flushScheduled = true;
            streams.scheduleWrite(() -> {
                flushScheduled = false;
                flushNow();
            });
        }
    }

    private void flushNow() {
        long awaitedPosition = batchAwaitedPosition;
        batchAwaitedPosition = 0;
        Buffer bytes = batch;
        if (bytes == null || closed) {
            return;
        }
        batch = null;
        if (awaitedPosition == 0 && batchesAwaitingSync.isEmpty()) {
            write(bytes);
            return;
        }
        heldBytes += bytes.length();
        if (awaitedPosition == 0) {
            // These events need no sync, but must not overtake the held ones.
            batchesAwaitingSync.getLast().appendBuffer(bytes);
        } else {
            batchesAwaitingSync.add(bytes);
            streams.commitBarrier().await(awaitedPosition, () -> streams.scheduleWrite(this::sendOldestHeld));
        }
        updateBudget();
    }

    /** Sends the oldest waiting events, because the log is synced. */
    private void sendOldestHeld() {
        if (closed) {
            return;
        }
        Buffer bytes = batchesAwaitingSync.remove();
        heldBytes -= bytes.length();
        write(bytes);
        finishIfEnding();
    }

    private void write(Buffer bytes) {
        HttpServerResponse httpResponse = response;
        if (httpResponse == null) {
            return;
        }
        long now = System.nanoTime();
        if (unsentBytes == 0) {
            lastProgressNanos = now;
        }
        lastWriteNanos = now;
        int length = bytes.length();
        unsentBytes += length;
        updateBudget();
        httpResponse.write(bytes).onComplete(done -> onWritten(length));
    }

    private void onWritten(int bytes) {
        unsentBytes -= bytes;
        updateBudget();
        lastProgressNanos = System.nanoTime();
        if (sourcePaused && !closed && usedBytes() <= streams.limits().streamBytesMax(streams.budget()) / 2) {
            sourcePaused = false;
            // Resume in a separate task, because the source itself may be on the call stack.
            loop().execute(this::resumeSource);
        }
    }

    private void resumeSource() {
        SubscriptionHandle handle = subscription;
        if (closed || ending || handle == null) {
            return;
        }
        try {
            handle.resume();
        } catch (SynapException e) {
            end(e);
        } catch (RuntimeException e) {
            LOG.error("a live subscription failed", e);
            end(new SynapException(ErrorCode.INTERNAL));
        }
    }

    @Override
    public void end(SynapException reason) {
        if (closed || ending) {
            return;
        }
        boolean failsOver = reason.code() == ErrorCode.NO_LEADER || (streams.isNonLeaderMember() && needsLeader());
        if (!failsOver && reason.code() != ErrorCode.SHUTTING_DOWN && !(reason instanceof ShardNotServedException)) {
            // The end event stops the client from reconnecting, so it is not sent after a shutdown, a failover or a
            // shard migration.
            appendEvent("end", null, endEventJson(reason));
        } else if (failsOver) {
            getOrCreateBatch()
                    .appendBytes(encodeReasonComment(
                            reason.code() == ErrorCode.NO_LEADER ? ErrorCode.NO_LEADER : ErrorCode.LEADER_LOST));
        }
        flushNow();
        ending = true;
        if (reason.code() == ErrorCode.SLOW_CONSUMER) {
            streams.metrics().recordSlowConsumer();
        }
        finishIfEnding();
    }

    /**
     * Encodes the reason for ending a stream whose client should reconnect. It is an SSE comment, because clients could
     * mistake an event for data.
     */
    private static byte[] encodeReasonComment(ErrorCode code) {
        return ascii(": " + code.name() + "\n\n");
    }

    private static byte[] endEventJson(SynapException reason) {
        JsonResultEncoder out = new JsonResultEncoder(128);
        out.name("type").text("end").name("code").text(reason.code().name());
        out.name("error").text(String.valueOf(reason.getMessage()));
        return out.toArray();
    }

    private void finishIfEnding() {
        if (ending && batchesAwaitingSync.isEmpty()) {
            endResponseAndClose();
        }
    }

    private void endResponseAndClose() {
        HttpServerResponse httpResponse = response;
        if (httpResponse != null && !httpResponse.ended() && !httpResponse.closed()) {
            httpResponse.end();
            exchange.endEventStream();
        }
        releaseResources();
    }

    /**
     * Disconnects a stalled client, or sends a ping on an idle stream. Called periodically with
     * {@link System#nanoTime}.
     */
    void checkStallAndPing(long now) {
        if (closed) {
            return;
        }
        HttpServerResponse httpResponse = response;
        long stallMillis = streams.limits().stallMillis();
        if (httpResponse != null
                && unsentBytes > 0
                && stallMillis > 0
                && now - lastProgressNanos > stallMillis * 1_000_000) {
            LOG.warn("a client of server-sent events read nothing for {} ms and is disconnected", stallMillis);
            streams.metrics().recordSlowConsumer();
            exchange.closeConnection();
            releaseResources();
        } else if (unsentBytes == 0
                && batchesAwaitingSync.isEmpty()
                && batch == null
                && now - lastWriteNanos > streams.limits().pingMillis() * 1_000_000) {
            write(Buffer.buffer(PING));
        }
    }

    /** Ends the stream so that its client reconnects. */
    void endForReconnect(ErrorCode reason) {
        if (reason == ErrorCode.SHUTTING_DOWN && subscription != null) {
            subscription.sendPendingBroadcasts();
        }
        flushNow();
        batchesAwaitingSync.clear();
        batch = null;
        if (!closed && reason != ErrorCode.SHUTTING_DOWN) {
            write(Buffer.buffer(encodeReasonComment(reason)));
        }
        endResponseAndClose();
    }

    private void releaseResources() {
        if (closed) {
            return;
        }
        closed = true;
        batchesAwaitingSync.clear();
        heldBytes = 0;
        batch = null;
        updateBudget();
        streams.remove(this);
        if (hookSession != null) {
            hookSession.end();
        }
        SubscriptionHandle handle = subscription;
        if (handle != null) {
            handle.close();
        }
    }
}
