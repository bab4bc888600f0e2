package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's subscription to channels and patterns. Confined to its event loop, except {@link #isFull}.
 *
 * <p>Messages are sent directly while the client keeps up; otherwise they are buffered here. When the buffer exceeds a
 * limit, the subscription ends, or the oldest messages are dropped and a gap event reports how many.
 */
final class ChannelSubscription implements SubscriptionHandle, PubSubSubscriber {
    /**
     * The arguments of the subscription.
     *
     * @param id the subscription ID that the client sees
     * @param group the queue group, in which one member receives each message; empty for none
     * @param messagesMax maximum number of buffered messages
     * @param dropOldest whether an overflow drops the oldest messages instead of ending the subscription
     * @param compatibleApi whether the client uses the hivellm/synap-compatible API
     */
    record Options(
            String id, List<String> topics, String group, int messagesMax, boolean dropOldest, boolean compatibleApi) {}

    private final ChannelSubscriptionSource source;
    private final Options options;
    private final SubscriptionSink sink;
    private final Supplier<ClientIdentity> client;
    private final Map<String, PubSubSubscription> topics = new LinkedHashMap<>();
    private final ArrayDeque<PubSubMessage> buffer = new ArrayDeque<>();
    private long bufferedBytes;
    /** The sequence number of the first buffered message. All earlier messages were sent or dropped. */
    private long headSequence;
    /** The number of unreported dropped messages, which precede the message at {@link #gapSequence}. */
    private long unreportedDrops;

    private long gapSequence;

    /**
     * The sequence number of the first message after an unreported {@linkplain #onInterrupted interruption}; negative
     * for none.
     */
    private long interruptionSequence = -1;

    private long lastMessageId;
    /** Whether {@link #resume} has been called. No message is sent before that. */
    private boolean deliveryStarted;

    private boolean closed;

    /** Whether the leader has refused the subscription. The client gets the error after the subscribe confirmation. */
    private boolean refusedByLeader;

    /** Whether messages are buffered. A queue group then prefers its other subscribers. */
    private volatile boolean isBacklogged;

    ChannelSubscription(
            ChannelSubscriptionSource source, Options options, SubscriptionSink sink, Supplier<ClientIdentity> client) {
        this.client = client;
        this.source = source;
        this.options = options;
        this.sink = sink;
    }

    /**
     * Subscribes to all topics or to none.
     *
     * @throws SynapException INVALID_ARGUMENT, CHANNEL_TOO_LONG, OVERLOADED
     */
    void subscribe() {
        try {
            for (String topic : options.topics) {
                if (!topics.containsKey(topic)) {
                    topics.put(
                            topic,
                            source.pubSub()
                                    .subscribe(
                                            this,
                                            ChannelPattern.levels(topic),
                                            options.group.isEmpty() ? null : options.group));
                }
            }
        } catch (SynapException e) {
            close();
            throw e;
        }
    }

    String id() {
        return options.id;
    }

    @Override
    public boolean isSubscribedTo(PermissionDomain domain, byte[] name) {
        return domain == PermissionDomain.PUBSUB && topics.containsKey(new String(name, StandardCharsets.UTF_8));
    }

    /** Unsubscribes from the given topics, and returns how many of them were subscribed. */
    int removeTopics(List<String> names) {
        sendPendingBroadcasts();
        int removed = 0;
        for (String name : names) {
            PubSubSubscription subscription = topics.remove(name);
            if (subscription != null) {
                source.pubSub().unsubscribe(subscription);
                removed++;
            }
        }
        return removed;
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("subscriber_id").text(options.id).name("topics").beginArray();
        topics.keySet().forEach(out::text);
        out.endArray().name("subscription_count").number(topics.size());
        if (!options.group.isEmpty()) {
            out.name("group").text(options.group);
        }
    }

    @Override
    public EventExecutor loop() {
        return sink.loop();
    }

    @Override
    public EffectivePermissions permissions() {
        return client.get().permissions();
    }

    @Override
    public boolean isFull() {
        return isBacklogged;
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription subscription) {
        sendOrBuffer(message, null);
    }

    /** @param broadcast caches the encoded message, if it is a broadcast */
    void sendOrBuffer(PubSubMessage message, @Nullable BroadcastMessage broadcast) {
        // A message that matches several topics arrives several times in a row.
        if (closed || message.id() == lastMessageId) {
            return;
        }
        lastMessageId = message.id();
        if (deliveryStarted && buffer.isEmpty() && sink.capacity() > 0) {
            sendGapIfDue();
            sink.send(
                    broadcast == null
                            ? source.event(message, options.compatibleApi)
                            : broadcast.event(source, options.compatibleApi));
        } else {
            bufferAndEnforceLimits(message);
        }
    }

    private void bufferAndEnforceLimits(PubSubMessage message) {
        buffer.add(message);
        updateBacklogState(true);
        addBufferedBytes(message.size());
        // Enforce the message limit, the byte limit and the event loop's total limit. A single oversized message does
        // not end the subscription.
        while (buffer.size() > options.messagesMax
                || (bufferedBytes > source.limits().bytesMax() && (options.dropOldest || buffer.size() > 1))
                || source.isFull()) {
            if (!options.dropOldest) {
                endAsSlowConsumer("the subscription's buffer is full");
                return;
            }
            if (buffer.isEmpty()) {
                return;
            }
            if (unreportedDrops == 0) {
                source.pubSub().countSlowConsumer();
            }
            dequeue();
            source.pubSub().countDropped(MessageDropReason.SUBSCRIBER_BUFFER, 1);
            unreportedDrops++;
            gapSequence = headSequence;
        }
    }

    /** Updates {@link #isBacklogged}. In a queue group it also reports a change, which affects the choice of receivers. */
    private void updateBacklogState(boolean hasBacklog) {
        if (isBacklogged != hasBacklog && !options.group.isEmpty()) {
            topics.values().forEach(subscription -> source.pubSub().reportBacklogToLeader(subscription, hasBacklog));
        }
        isBacklogged = hasBacklog;
    }

    private void addBufferedBytes(long bytes) {
        bufferedBytes += bytes;
        source.addBufferedBytes(bytes);
    }

    private PubSubMessage dequeue() {
        PubSubMessage message = buffer.remove();
        headSequence++;
        addBufferedBytes(-message.size());
        return message;
    }

    private void endAsSlowConsumer(String reason) {
        source.pubSub().countSlowConsumer();
        source.pubSub().countDropped(MessageDropReason.SUBSCRIBER_BUFFER, buffer.size());
        close();
        sink.end(new SynapException(ErrorCode.SLOW_CONSUMER, ErrorCode.SLOW_CONSUMER.message() + ": " + reason));
    }

    @Override
    public void onMessagesDropped() {
        if (closed) {
            return;
        }
        if (!options.dropOldest) {
            endAsSlowConsumer("messages were dropped before delivery");
            return;
        }
        if (unreportedDrops == 0) {
            gapSequence = headSequence + buffer.size();
        }
        // The real number of dropped messages is unknown, so count one.
        unreportedDrops++;
        if (deliveryStarted && buffer.isEmpty()) {
            sendGapIfDue();
            flush();
        }
    }

    @Override
    public void onInterrupted(boolean byFailover) {
        if (deliveryStarted && !closed) {
            interruptionSequence = headSequence + buffer.size();
            if (buffer.isEmpty()) {
                sendGapIfDue();
                flush();
            }
        }
    }

    @Override
    public void onRefusedByLeader() {
        if (!closed) {
            close();
            refusedByLeader = true;
            if (deliveryStarted) {
                resume();
            }
        }
    }

    @Override
    public @Nullable CompletionStage<Void> ready() {
        return source.pubSub().whenAcceptedByLeader();
    }

    /** Sends a gap event if dropped messages or an interruption precede the next message. */
    private void sendGapIfDue() {
        if (unreportedDrops > 0 && gapSequence <= headSequence) {
            sink.send(new DroppedMessagesEvent(unreportedDrops, /* unknown= */ false));
            unreportedDrops = 0;
        }
        if (interruptionSequence >= 0 && interruptionSequence <= headSequence) {
            interruptionSequence = -1;
            sink.send(new DroppedMessagesEvent(0, /* unknown= */ true));
        }
    }

    @Override
    public void flush() {
        if (!closed) {
            sink.flush(0);
        }
    }

    /** Starts delivery after the subscribe confirmation, or continues it when the client has capacity again. */
    @Override
    public void resume() {
        deliveryStarted = true;
        if (refusedByLeader) {
            sink.end(RetainedHeapLimit.refusal());
            return;
        }
        updateBacklogState(!buffer.isEmpty());
        if (closed || (buffer.isEmpty() && unreportedDrops == 0)) {
            return;
        }
        while (!closed && !buffer.isEmpty() && sink.capacity() > 0) {
            sendGapIfDue();
            sink.send(source.event(dequeue(), options.compatibleApi));
        }
        if (!closed && buffer.isEmpty()) {
            sendGapIfDue();
        }
        updateBacklogState(!buffer.isEmpty());
        flush();
    }

    @Override
    public void sendPendingBroadcasts() {
        source.pubSub().dispatcher(loop()).catchUp(this);
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        topics.values().forEach(source.pubSub()::unsubscribe);
        topics.clear();
        addBufferedBytes(-bufferedBytes);
        buffer.clear();
        source.onClosed(this);
    }
}
