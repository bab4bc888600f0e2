package io.synap.server.call.stream;

import io.synap.engine.Engine;
import io.synap.engine.stream.Room;
import io.synap.server.call.CallLimits;
import io.synap.server.call.Closing;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.LivePath;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.NameList;
import io.synap.server.call.Outlet;
import io.synap.server.call.presence.PresenceFeeds;
import io.synap.server.completion.RedriveObserver;
import io.synap.server.stream.GroupCommands;
import io.synap.server.stream.StreamCommands;
import io.synap.server.stream.StreamLimits;
import io.synap.server.topic.TopicCommands;
import io.synap.server.value.Parameters;
import java.util.List;
import java.util.function.LongConsumer;

/** Registers the handlers for rooms, their events and their groups. Confined to one event loop. */
public final class StreamFamily {
    /** For a cluster with several groups. */
    public static final NameList ROOMS = new NameList(
            "list rooms",
            (shard, after, most) -> NameList.first(shard.streams().after(after), Room::name, most),
            NameList.Description.NONE);

    private final RoomCalls rooms;
    private final EventCalls events;
    private final RoomSource source;

    /**
     * Adds the commands to the registry.
     *
     * @param exclusive exclusive groups, to which some commands on groups also apply
     */
    public StreamFamily(
            StreamCommands commands,
            TopicCommands topics,
            ExclusiveRoomGroups exclusive,
            StreamLimits bounds,
            CallLimits limits,
            Engine engine,
            LiveRooms live,
            PresenceFeeds presence,
            RedriveObserver redrives,
            LongConsumer processing,
            CommandRegistry registry) {
        RoomStore store = new RoomStore(commands, topics, bounds, limits, engine);
        GroupCommands groups = new GroupCommands(commands.access(), bounds.groups());
        groups.deliveries().onProcessed(processing);
        GroupStore groupStore = new GroupStore(store, groups, exclusive);
        Publishing publishing = new Publishing(store, new EventInput(commands));
        CauseSearch causes = new CauseSearch(store);
        source = new RoomSource(store, live, presence);
        rooms = new RoomCalls(store);
        events = new EventCalls(store, publishing, causes);
        TopicSource partitions = new TopicSource(source, topics);
        registry.add("topic.subscribe", call -> call.live().subscribe(call, partitions))
                .add("topic.unsubscribe", Closing::leave);
        new StreamCalls(store, publishing, source, live.audience()).register(registry);
        rooms.register(registry);
        events.register(registry);
        new GroupCalls(groupStore).register(registry);
        new CauseCalls(store, causes).register(registry);
        new DeliveryCalls(groupStore).register(registry);
        new PendingCalls(groupStore, redrives).register(registry);
    }

    /** Creates a room or changes its settings, and writes its state. */
    public void configure(CommandCall call) {
        rooms.configure(call);
    }

    /** Appends one event, or several in {@code events}; rejects unknown fields. */
    public void publish(CommandCall call) {
        events.publish(call);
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
    public Start start(String room, Parameters arguments) {
        SubscribeStart.Place place = source.place(room, arguments);
        return new Start(place.label().epoch(), place.offset(), place.recovered());
    }

    /**
     * Subscribes to a room for another source. It checks no permission.
     *
     * @throws io.synap.protocol.error.SynapException ROOM_NOT_FOUND
     */
    public LiveSubscription follow(String room, Parameters arguments, Outlet outlet) {
        return source.openPart(room, arguments, outlet);
    }

    /** The paths at which clients subscribe to rooms without a command. */
    public List<LivePath> livePaths() {
        return source.paths();
    }
}
