package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.RespPushBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The subscriptions of one RESP connection. Confined to its event loop. */
final class RespPubSubSubscriber extends RespPushBuffer implements PubSubSubscriber {
    private final PubSubService pubSub;
    private final RespPushEncoder encoder;
    private final Map<ChannelPattern, PubSubSubscription> channels = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> patterns = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> shardChannels = new LinkedHashMap<>();

    RespPubSubSubscriber(RespConnection connection, PubSubService pubSub, RespPushEncoder encoder) {
        super(connection);
        this.pubSub = pubSub;
        this.encoder = encoder;
    }

    // Subscriptions

    private Map<ChannelPattern, PubSubSubscription> subscriptionsOf(ChannelPattern.Kind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case SHARD_CHANNEL -> shardChannels;
            case GLOB, LEVELS -> patterns;
        };
    }

    /** Subscribes to the service for applications or to that for Sentinel events, unless the subscription exists. */
    void add(PubSubService service, ChannelPattern pattern) {
        Map<ChannelPattern, PubSubSubscription> subscriptions = subscriptionsOf(pattern.kind());
        if (!subscriptions.containsKey(pattern)) {
            PubSubSubscription subscription = service.subscribe(this, pattern, null);
            // All subscribers share this instance of the pattern.
            subscriptions.put(subscription.pattern(), subscription);
            updateClientCounts();
        }
    }

    /** Unsubscribes, if the subscription exists. */
    void remove(ChannelPattern pattern) {
        PubSubSubscription removed = subscriptionsOf(pattern.kind()).remove(pattern);
        if (removed != null) {
            unsubscribe(removed);
            updateClientCounts();
        }
    }

    /** The subscriptions of a kind, oldest first. */
    List<ChannelPattern> subscribedPatterns(ChannelPattern.Kind kind) {
        return List.copyOf(subscriptionsOf(kind).keySet());
    }

    /** The number of subscriptions of all kinds. */
    int size() {
        return channels.size() + patterns.size() + shardChannels.size();
    }

    /** The count in replies to SUBSCRIBE: channels and patterns together, shard channels separately. */
    int count(ChannelPattern.Kind kind) {
        return kind == ChannelPattern.Kind.SHARD_CHANNEL ? shardChannels.size() : channels.size() + patterns.size();
    }

    @Override
    public void clear() {
        for (Map<ChannelPattern, PubSubSubscription> subscriptions : List.of(channels, patterns, shardChannels)) {
            subscriptions.values().forEach(RespPubSubSubscriber::unsubscribe);
            subscriptions.clear();
        }
        updateClientCounts();
    }

    private static void unsubscribe(PubSubSubscription subscription) {
        subscription.subscriberState().dispatcher().service().unsubscribe(subscription);
    }

    private void updateClientCounts() {
        connection.client().setSubscriptionCounts(channels.size(), patterns.size(), shardChannels.size());
    }

    // Messages

    @Override
    public EventExecutor loop() {
        return connection.loop().eventLoop();
    }

    @Override
    public EffectivePermissions permissions() {
        return connection.client().identity().permissions();
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription subscription) {
        if (connection.isClosing()) {
            return;
        }
        int length = encoder.encode(
                message, subscription.pattern(), connection.client().isResp3());
        append(encoder.address(), length);
    }

    /**
     * Closes the connection to signal the gap, because RESP has no gap message. After a failover it stays open, since
     * Redis clients expect a gap then.
     */
    @Override
    public void onInterrupted(boolean byFailover) {
        if (!byFailover) {
            connection.closeWhenSent();
        }
    }

    /** Closes the connection without an error reply, which the client would mistake for the reply to a command. */
    @Override
    public void onRefusedByLeader() {
        if (!connection.isClosing()) {
            closeAtLimit("the heap limit of the leader");
        }
    }

    @Override
    protected void collectPending() {
        pubSub.dispatcher(loop()).catchUp(this);
    }

    @Override
    protected void countSlowConsumer() {
        pubSub.countSlowConsumer();
    }
}
