package io.synap.server.data.stream.room;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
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
    /** For a cluster with several groups. */
    public static final ScatterGatherListing ROOMS = new ScatterGatherListing(
            "list rooms",
            (shard, after, most) -> ScatterGatherListing.first(shard.streams().after(after), StreamRoom::name, most),
            ScatterGatherListing.Description.NONE);

    private final RoomSubscriptionSource source;

    /**
     * Adds the commands to the registry.
     *
     * @param exclusive exclusive groups, to which some commands on groups also apply
     */
    public StreamHandlerRegistry(
            StreamService commands,
            TopicService topics,
            ExclusiveGroupDelegate exclusive,
            StreamLimits bounds,
            CommandLimits limits,
            StorageEngine engine,
            RoomSubscriptionContext live,
            PresenceFanOutRegistry presence,
            RedriveStartListener redrives,
            LongConsumer processing,
            CommandRegistry registry) {
        StreamServiceAdapter store = new StreamServiceAdapter(commands, topics, bounds, limits, engine);
        SharedGroupService groups = new SharedGroupService(commands.access(), bounds.groups());
        groups.deliveries().onProcessed(processing);
        SharedGroupServiceAdapter groupStore = new SharedGroupServiceAdapter(store, groups, exclusive);
        JsonEventAppender publishing = new JsonEventAppender(store, new EventJsonParser(commands));
        CorrelationIdSearch causes = new CorrelationIdSearch(store);
        source = new RoomSubscriptionSource(store, live, presence);
        RoomAdminHandlers rooms = new RoomAdminHandlers(store);
        StreamEventHandlers events = new StreamEventHandlers(store, publishing, causes);
        TopicSubscriptionSource partitions = new TopicSubscriptionSource(source, topics);
        registry.add(TopicDescriptors.TOPIC_SUBSCRIBE, call -> call.live().subscribe(call, partitions))
                .add(TopicDescriptors.TOPIC_UNSUBSCRIBE, UnsubscribeHandlers::leave);
        new CompatStreamHandlers(store, publishing, source, live.subscriberCounts()).register(registry);
        rooms.register(registry);
        events.register(registry);
        new ConsumerGroupAdminHandlers(groupStore).register(registry);
        new EventCorrelationHandlers(store, causes).register(registry);
        new SharedGroupDeliveryHandlers(groupStore).register(registry);
        new PendingEntryHandlers(groupStore, redrives).register(registry);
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
        SubscriptionStartPosition.ResolvedStart place = source.resolveStart(room, arguments);
        return new Start(place.label().epoch(), place.offset(), place.recovered());
    }

    /**
     * Subscribes to a room for another source. It checks no permission.
     *
     * @throws io.synap.protocol.error.SynapException ROOM_NOT_FOUND
     */
    public SubscriptionHandle follow(String room, RequestParameters arguments, SubscriptionSink sink) {
        return source.openPart(room, arguments, sink);
    }

    /** The paths at which clients subscribe to rooms without a command. */
    public List<SubscriptionRoute> livePaths() {
        return source.paths();
    }
}
