package io.synap.server.data.stream.subscription;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.dispatch.NamespaceAuthorizer;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.presence.PresenceFanOutRegistry;
import io.synap.server.data.presence.PresenceJoinRequest;
import io.synap.server.data.presence.PresenceSubscription;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.event.StreamPageStart;
import io.synap.server.data.stream.event.StreamServiceAdapter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens subscriptions to rooms (event streams). A subscriber can also join or watch the room's presence, its list of
 * online members. The policy of the room's namespace can impose a start position or an automatic join. Confined to one
 * event loop.
 */
public final class RoomSubscriptionSource {

    private final StreamServiceAdapter adapter;
    private final RoomFanOutRegistry fanOuts;
    private final RoomSubscriptionContext context;
    private final PresenceFanOutRegistry presence;
    private final NativeByteString subscriber = new NativeByteString();

    public RoomSubscriptionSource(
            StreamServiceAdapter adapter, RoomSubscriptionContext context, PresenceFanOutRegistry presence) {
        this.adapter = adapter;
        this.fanOuts = new RoomFanOutRegistry(adapter.streamService());
        this.context = context;
        this.presence = presence;
    }

    /** Returns the source for {@code stream.subscribe} and the REST routes, which sends payloads as JSON values. */
    public SubscriptionSource standard() {
        return this::open;
    }

    /**
     * Subscriptions of the hivellm/synap-compatible API: payloads are arrays of bytes, and the default start is the
     * first event.
     */
    SubscriptionSource compat() {
        return this::openCompat;
    }

    public List<SubscriptionRoute> routes() {
        return List.of(
                SubscriptionRoute.webSocket(
                        StreamDescriptors.SUBSCRIBE,
                        "/ws/streams/{room}",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        standard()),
                SubscriptionRoute.webSocket(
                                StreamDescriptors.SUBSCRIBE,
                                "",
                                FieldSchema.NONE,
                                "The events of a room, in the form of the hivellm/synap-compatible API.",
                                compat())
                        .compatibleAlias(
                                "/stream/{room}/ws/{subscriber}", FieldSchema.optional(StreamDescriptors.FROM_OFFSET)),
                SubscriptionRoute.events(
                        StreamDescriptors.SUBSCRIBE,
                        "/api/v1/streams/{room}/events",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        standard()),
                SubscriptionRoute.events(
                        StreamDescriptors.SUBSCRIBE,
                        "/api/v1/streams/{room}/events/live",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        standard()));
    }

    private SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        NamespaceAuthorizer.NamespacePolicy policy = adapter.selectRoomToRead(call);
        RequestParameters arguments = call.arguments();
        SubscriptionStartPosition start = effectiveStart(
                policy, SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), adapter.access()));
        PresenceOptions presenceOptions = presenceOptions(call, PresenceJoinRequest.find(call), policy);
        Bytes name = Bytes.of(adapter.room.toArray());
        if (arguments.flag(StreamDescriptors.CREATE_IF_MISSING) && !adapter.exists()) {
            // The access filter would require this permission of every renewed token too.
            call.identity().permissions().require(PermissionDomain.STREAM, Permission.CONFIGURE, adapter.room);
            create(name);
        }
        return open(name, start, Data.NATURAL, "", presenceOptions, sink);
    }

    /** Creates the room. A follower asks the leader to create it. */
    private void create(Bytes name) {
        try {
            var _ = adapter.configure(Mode.EITHER, context.newRooms().apply(name));
        } catch (SynapException e) {
            throw e.code() == ErrorCode.READ_ONLY
                    ? new LeaderRequiredException(e, link -> link.send(MemberLink.Kind.CREATE_ROOM, name.toArray()))
                    : e;
        }
    }

    /** Returns the start position that the namespace policy imposes, or else the requested one. */
    private SubscriptionStartPosition effectiveStart(
            NamespaceAuthorizer.NamespacePolicy policy, SubscriptionStartPosition requested) {
        return policy.from() == null ? requested : SubscriptionStartPosition.from(policy.from(), adapter.access());
    }

    /**
     * The presence options of a subscription.
     *
     * @param watches whether the subscriber receives joins and leaves
     */
    private record PresenceOptions(PresenceJoinRequest joinRequest, boolean watches) {}

    /** Returns null if the subscriber neither joins the room's presence nor watches it. */
    private @Nullable PresenceOptions presenceOptions(
            CommandCall call, @Nullable PresenceJoinRequest requested, NamespaceAuthorizer.NamespacePolicy policy) {
        if (requested == null && policy.presence() != Namespace.Presence.AUTOMATIC) {
            return null;
        }
        PresenceJoinRequest joinRequest = requested == null ? PresenceJoinRequest.WATCHING : requested;
        return new PresenceOptions(joinRequest.authorize(call, adapter.room, policy), requested != null);
    }

    private SubscriptionHandle openCompat(CommandCall call, SubscriptionSink sink) {
        NamespaceAuthorizer.NamespacePolicy policy = adapter.selectRoomToRead(call);
        call.name(1, subscriber, "subscriber_id", StreamDescriptors.SUBSCRIBER.name());
        RequestParameters arguments = call.arguments();
        StreamPageStart first = arguments.has(StreamDescriptors.FROM_OFFSET)
                ? new StreamPageStart.Offset(arguments.integer(StreamDescriptors.FROM_OFFSET))
                : StreamPageStart.FIRST;
        return open(
                Bytes.of(adapter.room.toArray()),
                effectiveStart(policy, new SubscriptionStartPosition(null, first)),
                Data.OCTETS,
                RoomIdentity.text(subscriber.toArray()),
                presenceOptions(call, null, policy),
                sink);
    }

    public SubscriptionStartPosition.ResolvedStart resolveStart(String room, RequestParameters arguments) {
        SubscriptionStartPosition start =
                SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), adapter.access());
        adapter.room.set(room);
        return adapter.withRoom(start::resolve);
    }

    public SubscriptionHandle openPart(String room, RequestParameters arguments, SubscriptionSink sink) {
        return openPart(
                Bytes.utf8(room),
                SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), adapter.access()),
                sink);
    }

    /** Opens a subscription to one room that is part of another subscription. */
    SubscriptionHandle openPart(Bytes room, SubscriptionStartPosition start, SubscriptionSink sink) {
        adapter.room.set(room.toArray());
        return open(room, start, Data.NATURAL, "", null, sink);
    }

    private SubscriptionHandle open(
            Bytes name,
            SubscriptionStartPosition start,
            Data form,
            String subscriberName,
            @Nullable PresenceOptions presenceOptions,
            SubscriptionSink sink) {
        SubscriptionStartPosition.ResolvedStart resolved = adapter.withRoom(start::resolve);
        @Nullable
        PresenceSubscription presenceEvents = presenceOptions == null
                ? null
                : PresenceSubscription.open(
                        presence, name, presenceOptions.joinRequest(), presenceOptions.watches(), sink);
        boolean succeeded = false;
        try {
            RoomFanOut fanOut = fanOuts.getOrCreate(name, resolved.identity(), sink.loop());
            RoomSubscription subscription = new RoomSubscription(
                    fanOut,
                    sink,
                    context.subscriberCounts(),
                    new RoomSubscription.Options(form, subscriberName, resolved.recovered(), presenceEvents),
                    resolved.offset());
            succeeded = true;
            return subscription;
        } finally {
            if (!succeeded && presenceEvents != null) {
                presenceEvents.close();
            }
        }
    }
}
