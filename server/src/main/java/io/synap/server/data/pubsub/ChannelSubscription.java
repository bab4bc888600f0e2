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
import org.jspecify.annotations.Nullable;

/**
 * A client's subscription to channels and patterns. Confined to its event loop, except {@link #isFull}.
 *
 * <p>Messages go to the client directly while it reads them; otherwise they wait here. Above a limit the subscription ends,
 * or the oldest messages are dropped and replaced by an event with their number.
 */
final class ChannelSubscription implements SubscriptionHandle, PubSubSubscriber {
    /**
     * The arguments of the subscription.
     *
     * @param id the subscription's ID for the client
     * @param group the queue group, in which one member receives each message; empty for none
     * @param messagesMax maximum number of waiting messages
     * @param dropOldest whether the oldest messages are dropped above the limits
     */
    record Options(
            String id, List<String> topics, String group, int messagesMax, boolean dropOldest, boolean published) {}

    private final ChannelSubscriptionSource source;
    private final Options options;
    private final SubscriptionSink sink;
    private final ClientIdentity client;
    private final Map<String, PubSubSubscription> topics = new LinkedHashMap<>();
    private final ArrayDeque<PubSubMessage> waiting = new ArrayDeque<>();
    private long waitingBytes;
    /** The number of the first waiting message: all messages before it were sent or dropped. */
    private long gone;
    /** Dropped messages before the message with number {@link #gapBefore}. */
    private long dropped;

    private long gapBefore;

    /** The number of the message before which the last unreported interruption was; negative for none. */
    private long interruptedBefore = -1;

    private long lastId;
    private boolean resumed;
    private boolean closed;

    /** Whether the leader has refused it. The client learns that after its confirmation. */
    private boolean refused;

    private volatile boolean full;

    ChannelSubscription(
            ChannelSubscriptionSource source, Options options, SubscriptionSink sink, ClientIdentity client) {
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
                            source.hub()
                                    .subscribe(
                                            this,
                                            ChannelPattern.levels(topic),
                                            options.group.isEmpty() ? null : options.group));
                }
            }
        } catch (SynapException refused) {
            close();
            throw refused;
        }
    }

    String id() {
        return options.id;
    }

    @Override
    public boolean follows(PermissionDomain domain, byte[] name) {
        return domain == PermissionDomain.PUBSUB && topics.containsKey(new String(name, StandardCharsets.UTF_8));
    }

    /** Removes topics and returns how many the subscription had. */
    int drop(List<String> names) {
        int found = 0;
        for (String name : names) {
            PubSubSubscription subscription = topics.remove(name);
            if (subscription != null) {
                source.hub().unsubscribe(subscription);
                found++;
            }
        }
        return found;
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
    public EffectivePermissions rights() {
        return client.rights();
    }

    @Override
    public boolean isFull() {
        return full;
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription through) {
        // A message that matches several topics arrives several times in a row.
        if (closed || message.id() == lastId) {
            return;
        }
        lastId = message.id();
        if (resumed && waiting.isEmpty() && sink.capacity() > 0) {
            sendGap();
            sink.send(source.event(message, options.published));
        } else {
            enqueue(message);
        }
    }

    private void enqueue(PubSubMessage message) {
        waiting.add(message);
        setFull(true);
        account(message.size());
        while (waiting.size() > options.messagesMax
                || (waitingBytes > source.limits().bytesMax() && (options.dropOldest || waiting.size() > 1))
                || source.isFull()) {
            if (!options.dropOldest) {
                tooSlow("more than it may leave waiting has been published");
                return;
            }
            if (waiting.isEmpty()) {
                return;
            }
            if (dropped == 0) {
                source.hub().slowConsumer();
            }
            take();
            source.hub().dropped(MessageDropReason.SUBSCRIBER_BUFFER, 1);
            dropped++;
            gapBefore = gone;
        }
    }

    private void setFull(boolean hasWaiting) {
        if (full != hasWaiting && !options.group.isEmpty()) {
            topics.values().forEach(each -> source.hub().reportFull(each, hasWaiting));
        }
        full = hasWaiting;
    }

    private void account(long bytes) {
        waitingBytes += bytes;
        source.account(bytes);
    }

    private PubSubMessage take() {
        PubSubMessage message = waiting.remove();
        gone++;
        account(-message.size());
        return message;
    }

    private void tooSlow(String why) {
        source.hub().slowConsumer();
        source.hub().dropped(MessageDropReason.SUBSCRIBER_BUFFER, waiting.size());
        close();
        sink.end(new SynapException(ErrorCode.SLOW_CONSUMER, ErrorCode.SLOW_CONSUMER.message() + ": " + why));
    }

    @Override
    public void missed() {
        if (closed) {
            return;
        }
        if (!options.dropOldest) {
            tooSlow("messages were dropped on their way to it");
            return;
        }
        if (dropped == 0) {
            gapBefore = gone + waiting.size();
        }
        // The number of dropped messages is unknown.
        dropped++;
        if (resumed && waiting.isEmpty()) {
            sendGap();
            flush();
        }
    }

    @Override
    public void interrupted(boolean byFailover) {
        if (resumed && !closed) {
            interruptedBefore = gone + waiting.size();
            if (waiting.isEmpty()) {
                sendGap();
                flush();
            }
        }
    }

    @Override
    public void refusedByLeader() {
        if (!closed) {
            close();
            refused = true;
            if (resumed) {
                resume();
            }
        }
    }

    @Override
    public @Nullable CompletionStage<Void> ready() {
        return source.hub().acceptedByLeader();
    }

    /** Sends the number of dropped messages if they precede the next message. */
    private void sendGap() {
        if (dropped > 0 && gapBefore <= gone) {
            sink.send(new DroppedMessagesEvent(dropped, false));
            dropped = 0;
        }
        if (interruptedBefore >= 0 && interruptedBefore <= gone) {
            interruptedBefore = -1;
            sink.send(new DroppedMessagesEvent(0, true));
        }
    }

    @Override
    public void flush() {
        if (!closed) {
            sink.flush(0);
        }
    }

    @Override
    public void resume() {
        resumed = true;
        if (refused) {
            sink.end(RetainedHeapLimit.refusal());
            return;
        }
        setFull(!waiting.isEmpty());
        if (closed || (waiting.isEmpty() && dropped == 0)) {
            return;
        }
        while (!closed && !waiting.isEmpty() && sink.capacity() > 0) {
            sendGap();
            sink.send(source.event(take(), options.published));
        }
        if (!closed && waiting.isEmpty()) {
            sendGap();
        }
        setFull(!waiting.isEmpty());
        flush();
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        topics.values().forEach(source.hub()::unsubscribe);
        topics.clear();
        account(-waitingBytes);
        waiting.clear();
        source.closed(this);
    }
}
