package io.synap.server.data.stream.room;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
import io.synap.server.control.listing.ListingRpcs;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.completion.RedriveStartListener;
import io.synap.server.data.presence.PresenceFanOutRegistry;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.CorrelationIdSearch;
import io.synap.server.data.stream.event.EventCorrelationHandlers;
import io.synap.server.data.stream.event.EventJsonParser;
import io.synap.server.data.stream.event.JsonEventAppender;
import io.synap.server.data.stream.event.StreamEventHandlers;
import io.synap.server.data.stream.event.StreamServiceAdapter;
import io.synap.server.data.stream.group.ConsumerGroupAdminHandlers;
import io.synap.server.data.stream.group.ExclusiveGroupDelegate;
import io.synap.server.data.stream.group.PendingEntryHandlers;
import io.synap.server.data.stream.group.SharedGroupDeliveryHandlers;
import io.synap.server.data.stream.group.SharedGroupServiceAdapter;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import io.synap.server.data.stream.subscription.RoomSubscriptionSource;
import io.synap.server.data.stream.subscription.SubscriptionStartPosition;
import io.synap.server.data.stream.subscription.TopicSubscriptionSource;
import io.synap.server.data.topic.TopicDescriptors;
import io.synap.server.data.topic.TopicService;
import java.util.List;
import java.util.function.LongConsumer;

/** Registers the handlers for rooms, their events and their groups. Confined to one event loop. */
public final class StreamHandlerRegistry {
    /** Lists rooms across all shard groups of a cluster. */
    public static final ScatterGatherListing ROOMS = new ScatterGatherListing(
            ListingRpcs.ROOMS,
            (shard, after, countMax) ->
                    ScatterGatherListing.first(shard.streams().roomsAfter(after), StreamRoom::name, countMax),
            ScatterGatherListing.Description.NONE);

    private final RoomSubscriptionSource source;

    /**
     * Adds the commands to the registry.
     *
     * @param exclusive exclusive groups, to which some commands on groups also apply
     */
    public StreamHandlerRegistry(
            StreamService streamService,
            TopicService topics,
            ExclusiveGroupDelegate exclusive,
            StreamLimits streamLimits,
            CommandLimits limits,
            StorageEngine engine,
            RoomSubscriptionContext subscriptionContext,
            PresenceFanOutRegistry presence,
            RedriveStartListener redriveListener,
            LongConsumer processingTimeListener,
            CommandRegistry registry) {
        StreamServiceAdapter adapter = new StreamServiceAdapter(streamService, topics, streamLimits, limits, engine);
        SharedGroupService groups = new SharedGroupService(streamService.access(), streamLimits.groups());
        groups.deliveries().setAckLatencyListener(processingTimeListener);
        SharedGroupServiceAdapter groupAdapter = new SharedGroupServiceAdapter(adapter, groups, exclusive);
        JsonEventAppender appender = new JsonEventAppender(adapter, new EventJsonParser(streamService));
        CorrelationIdSearch correlationSearch = new CorrelationIdSearch(adapter);
        source = new RoomSubscriptionSource(adapter, subscriptionContext, presence);
        RoomAdminHandlers rooms = new RoomAdminHandlers(adapter);
        StreamEventHandlers events = new StreamEventHandlers(adapter, appender, correlationSearch);
        TopicSubscriptionSource partitions = new TopicSubscriptionSource(source, topics);
        registry.add(
                        TopicDescriptors.TOPIC_SUBSCRIBE,
                        call -> call.subscriberSession().subscribe(call, partitions))
                .add(TopicDescriptors.TOPIC_UNSUBSCRIBE, UnsubscribeHandlers::leave);
        new CompatStreamHandlers(adapter, appender, source, subscriptionContext.subscriberCounts()).register(registry);
        rooms.register(registry);
        events.register(registry);
        new ConsumerGroupAdminHandlers(groupAdapter).register(registry);
        new EventCorrelationHandlers(adapter, correlationSearch).register(registry);
        new SharedGroupDeliveryHandlers(groupAdapter).register(registry);
        new PendingEntryHandlers(groupAdapter, redriveListener).register(registry);
    }

    /**
     * The position at which a subscription to a room begins.
     *
     * @param recovered whether the room still has all requested events
     */
    public record Start(long epoch, long offset, boolean recovered) {}

    /**
     * Where {@code stream.subscribe} would begin with these arguments. It checks no permission.
     *
     * @throws io.synap.protocol.error.SynapException ROOM_NOT_FOUND
     */
    public Start start(String room, RequestParameters arguments) {
        SubscriptionStartPosition.ResolvedStart resolved = source.resolveStart(room, arguments);
        return new Start(resolved.identity().epoch(), resolved.offset(), resolved.recovered());
    }

    /**
     * Subscribes to a room on behalf of another subscription source. Checks no permission.
     *
     * @throws io.synap.protocol.error.SynapException ROOM_NOT_FOUND
     */
    public SubscriptionHandle follow(String room, RequestParameters arguments, SubscriptionSink sink) {
        return source.openPart(room, arguments, sink);
    }

    /** Returns the SSE and WebSocket routes that subscribe to a room on connect, without a command. */
    public List<SubscriptionRoute> subscriptionRoutes() {
        return source.routes();
    }
}
