package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.data.pubsub.ChannelPattern;
import io.synap.server.data.pubsub.PubSubMessage;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.PubSubSubscriber;
import io.synap.server.data.pubsub.PubSubSubscription;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one connection, and messages that are not written yet. Confined to its event loop.
 *
 * <p>Messages are collected until the end of their batch. During a command of this connection they wait, and follow its
 * reply, so that no message is inside a reply.
 */
final class RespPubSubSubscriber implements PubSubSubscriber {
    /** The minimum size of a buffer for messages. */
    private static final int GATHERED_BYTES_MIN = 512;

    /** At this size messages are written before the end of the batch. */
    private static final int GATHERED_BYTES = 64 * 1024;

    /** The maximum time that a quarter of the limit may be unread. */
    private static final long LAGGING_MILLIS_MAX = 60_000;

    private final RespConnection connection;
    private final PubSubService hub;
    private final ByteBufAllocator allocator;
    private final Map<ChannelPattern, PubSubSubscription> channels = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> patterns = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> shardChannels = new LinkedHashMap<>();

    private @Nullable ByteBuf buffered;
    /** The address of the buffer, and its used size. */
    private long start;

    private int used;
    private int capacity;
    /** The size of the last batch. */
    private int lastBatchBytes = GATHERED_BYTES_MIN;

    private long laggingSinceMillis;
    /** Whether the connection is being closed for that. Some transports continue for a moment. */
    private boolean tooSlow;

    RespPubSubSubscriber(RespConnection connection, PubSubService hub, ByteBufAllocator allocator) {
        this.connection = connection;
        this.hub = hub;
        this.allocator = allocator;
    }

    // Subscriptions

    private Map<ChannelPattern, PubSubSubscription> of(ChannelPattern.Kind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case SHARD_CHANNEL -> shardChannels;
            case GLOB, LEVELS -> patterns;
        };
    }

    /** Subscribes, unless the subscription exists. */
    void add(ChannelPattern pattern) {
        Map<ChannelPattern, PubSubSubscription> kind = of(pattern.kind());
        if (!kind.containsKey(pattern)) {
            PubSubSubscription made = hub.subscribe(this, pattern, null);
            // All subscribers share this instance of the pattern.
            kind.put(made.pattern(), made);
            counted();
        }
    }

    /** Unsubscribes, if the subscription exists. */
    void remove(ChannelPattern pattern) {
        PubSubSubscription ended = of(pattern.kind()).remove(pattern);
        if (ended != null) {
            hub.unsubscribe(ended);
            counted();
        }
    }

    /** The subscriptions of a kind, oldest first. */
    List<ChannelPattern> all(ChannelPattern.Kind kind) {
        return List.copyOf(of(kind).keySet());
    }

    /** The count in replies to SUBSCRIBE: channels and patterns together, shard channels separately. */
    int count(ChannelPattern.Kind kind) {
        return kind == ChannelPattern.Kind.SHARD_CHANNEL ? shardChannels.size() : channels.size() + patterns.size();
    }

    /** Ends all subscriptions. */
    void clear() {
        for (Map<ChannelPattern, PubSubSubscription> each : List.of(channels, patterns, shardChannels)) {
            endAll(each.values());
            each.clear();
        }
        counted();
    }

    private void endAll(Collection<PubSubSubscription> ended) {
        ended.forEach(hub::unsubscribe);
    }

    private void counted() {
        connection.client().subscribed(channels.size(), patterns.size(), shardChannels.size());
    }

    // Messages

    @Override
    public EventExecutor loop() {
        return connection.loop().eventLoop();
    }

    @Override
    public EffectivePermissions rights() {
        return connection.client().identity().rights();
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription through) {
        if (connection.isClosing()) {
            return;
        }
        RespPushEncoder encoder = connection.loop().pushes();
        int length =
                encoder.encode(message, through.pattern(), connection.client().isResp3());
        if (capacity - used < length) {
            grow(length);
        }
        RawMemory.copy(encoder.address(), start + used, length);
        used += length;
        if (used >= GATHERED_BYTES) {
            flush();
        }
    }

    /** Sends a line of MONITOR, within the limits of messages. */
    void send(byte[] line) {
        if (!connection.isClosing()) {
            if (capacity - used < line.length) {
                grow(line.length);
            }
            RawMemory.copy(line, 0, start + used, line.length);
            used += line.length;
            flush();
        }
    }

    private void grow(int more) {
        ByteBuf small = buffered;
        long wanted = Math.max((long) used + more, Math.max(lastBatchBytes, 2L * used));
        ByteBuf large = allocator.directBuffer(Math.toIntExact(wanted));
        long target = DirectBufferAddresses.of(large);
        if (small != null) {
            RawMemory.copy(start, target, used);
            small.release();
        }
        buffered = large;
        start = target;
        capacity = large.capacity();
    }

    private @Nullable ByteBuf take() {
        ByteBuf full = buffered;
        if (full != null) {
            full.writerIndex(used);
            lastBatchBytes = Math.clamp(used, GATHERED_BYTES_MIN, GATHERED_BYTES);
            buffered = null;
            used = 0;
            capacity = 0;
        }
        return full;
    }

    /** Writes the collected messages. During a command they follow its reply instead. */
    @Override
    public void flush() {
        if (!connection.isInBatch()) {
            connection.push(this);
        }
    }

    /** Moves the collected messages to the output, after all earlier output. */
    void writeTo(ConnectionOutput output) {
        ByteBuf full = take();
        if (full != null) {
            output.push(full);
        }
    }

    /** Moves the collected messages to a reply, which keeps them even if it is dropped. */
    void writeTo(RespReplyEncoder reply) {
        if (buffered == null) {
            return;
        }
        reply.push(start, used);
        release();
    }

    @Override
    public void missed() {
        if (!tooSlow) {
            tooSlow = true;
            hub.slowConsumer();
            connection.exceeded(
                    new BufferLimitException("the number of messages that can wait for another event loop"));
        }
    }

    /**
     * Checks the size of the unread output.
     *
     * @throws BufferLimitException if it exceeds the limit, or a quarter of it for too long
     */
    void checkUnread(long bytes, long nowMillis) {
        long most = connection.loop().settings().pushBytesMax();
        if (tooSlow) {
            return;
        }
        if (bytes <= most / 4) {
            laggingSinceMillis = 0;
            return;
        }
        if (laggingSinceMillis == 0) {
            laggingSinceMillis = nowMillis;
        }
        if (bytes > most || nowMillis - laggingSinceMillis > LAGGING_MILLIS_MAX) {
            tooSlow = true;
            hub.slowConsumer();
            throw new BufferLimitException("resp.pubsub_buffer_bytes_max");
        }
    }

    /** The connection is closed. */
    void end() {
        clear();
        release();
    }

    private void release() {
        ByteBuf dropped = take();
        if (dropped != null) {
            dropped.release();
        }
    }
}
