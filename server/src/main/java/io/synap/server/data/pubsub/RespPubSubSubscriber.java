package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.RespPushBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The subscriptions of one RESP connection. Confined to its event loop. */
final class RespPubSubSubscriber extends RespPushBuffer implements PubSubSubscriber {
    private final PubSubService hub;
    private final RespPushEncoder encoder;
    private final Map<ChannelPattern, PubSubSubscription> channels = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> patterns = new LinkedHashMap<>();
    private final Map<ChannelPattern, PubSubSubscription> shardChannels = new LinkedHashMap<>();

    RespPubSubSubscriber(RespConnection connection, PubSubService hub, RespPushEncoder encoder) {
        super(connection);
        this.hub = hub;
        this.encoder = encoder;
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
        int length =
                encoder.encode(message, through.pattern(), connection.client().isResp3());
        append(encoder.address(), length);
    }

    /** The protocol has no message for a gap. Clients expect one at a failover; otherwise only the end of the connection tells them. */
    @Override
    public void interrupted(boolean byFailover) {
        if (!byFailover) {
            connection.closeWhenSent();
        }
    }

    /** An error would be taken for the reply of a command. */
    @Override
    public void refusedByLeader() {
        if (!connection.isClosing()) {
            closeAtLimit("the heap limit of the leader");
        }
    }

    @Override
    protected void countSlowConsumer() {
        hub.slowConsumer();
    }
}
