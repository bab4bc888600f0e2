package io.synap.server.data.stream.subscription;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamOperation.Mode;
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

/** Opens subscriptions to rooms. Confined to one event loop. */
public final class RoomSubscriptionSource {

    private final StreamServiceAdapter store;
    private final RoomFanOutRegistry tails;
    private final RoomSubscriptionContext live;
    private final PresenceFanOutRegistry presence;
    private final NativeByteString subscriber = new NativeByteString();

    public RoomSubscriptionSource(
            StreamServiceAdapter store, RoomSubscriptionContext live, PresenceFanOutRegistry presence) {
        this.store = store;
        this.tails = new RoomFanOutRegistry(store.commands());
        this.live = live;
        this.presence = presence;
    }

    /** Subscriptions of {@code stream.subscribe} and of the paths of REST. */
    public SubscriptionSource natural() {
        return this::open;
    }

    /**
     * Subscriptions of the hivellm/synap-compatible API: payloads are arrays of bytes, and the default start is the
     * first event.
     */
    SubscriptionSource compat() {
        return this::openCompat;
    }

    public List<SubscriptionRoute> paths() {
        return List.of(
                SubscriptionRoute.webSocket(
                        StreamDescriptors.SUBSCRIBE,
                        "/ws/streams/{room}",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        natural()),
                SubscriptionRoute.webSocket(
                                StreamDescriptors.SUBSCRIBE,
                                "",
                                FieldSchema.NONE,
                                "The events of a room, in the form of the published protocol.",
                                compat())
                        .published(
                                "/stream/{room}/ws/{subscriber}", FieldSchema.optional(StreamDescriptors.FROM_OFFSET)),
                SubscriptionRoute.events(
                        StreamDescriptors.SUBSCRIBE,
                        "/api/v1/streams/{room}/events",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        natural()),
                SubscriptionRoute.events(
                        StreamDescriptors.SUBSCRIBE,
                        "/api/v1/streams/{room}/events/live",
                        StreamDescriptors.ROOM_QUERY,
                        "The events of a room as they arrive.",
                        natural()));
    }

    private SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        NamespaceAuthorizer.NamespacePolicy terms = store.roomToRead(call);
        RequestParameters given = call.arguments();
        SubscriptionStartPosition start =
                start(terms, SubscriptionStartPosition.read(given, StreamDescriptors.FROM.name(), store.access()));
        PresenceOptions attendance = presenceOptions(call, PresenceJoinRequest.find(call), terms);
        Bytes name = Bytes.of(store.room.toArray());
        if (given.flag(StreamDescriptors.CREATE) && !store.exists()) {
            call.allowed().requireToo(Permission.CONFIGURE, store.room);
            create(name);
        }
        return open(name, start, Data.NATURAL, "", attendance, sink);
    }

    private void create(Bytes name) {
        try {
            var _ = store.configure(Mode.EITHER, live.newRooms().apply(name));
        } catch (SynapException refused) {
            throw refused.code() == ErrorCode.READ_ONLY
                    ? new LeaderRequiredException(
                            refused, link -> link.send(MemberLink.Kind.CREATE_ROOM, name.toArray()))
                    : refused;
        }
    }

    private SubscriptionStartPosition start(
            NamespaceAuthorizer.NamespacePolicy terms, SubscriptionStartPosition asked) {
        return terms.from() == null ? asked : SubscriptionStartPosition.from(terms.from(), store.access());
    }

    /** @param watches whether the subscriber receives joins and leaves */
    private record PresenceOptions(PresenceJoinRequest membership, boolean watches) {}

    /** Null if the subscriber neither joins nor watches. */
    private @Nullable PresenceOptions presenceOptions(
            CommandCall call, @Nullable PresenceJoinRequest asked, NamespaceAuthorizer.NamespacePolicy terms) {
        if (asked == null && terms.presence() != Namespace.Presence.AUTOMATIC) {
            return null;
        }
        PresenceJoinRequest wanted = asked == null ? PresenceJoinRequest.WATCHING : asked;
        return new PresenceOptions(wanted.checked(call, store.room, terms), asked != null);
    }

    private SubscriptionHandle openCompat(CommandCall call, SubscriptionSink sink) {
        NamespaceAuthorizer.NamespacePolicy terms = store.roomToRead(call);
        call.name(1, subscriber, "subscriber_id", StreamDescriptors.SUBSCRIBER.name());
        RequestParameters given = call.arguments();
        StreamPageStart first = given.has(StreamDescriptors.FROM_OFFSET)
                ? new StreamPageStart.Offset(given.integer(StreamDescriptors.FROM_OFFSET))
                : StreamPageStart.FIRST;
        return open(
                Bytes.of(store.room.toArray()),
                start(terms, new SubscriptionStartPosition(null, first)),
                Data.OCTETS,
                RoomIdentity.text(subscriber.toArray()),
                presenceOptions(call, null, terms),
                sink);
    }

    public SubscriptionStartPosition.ResolvedStart resolveStart(String room, RequestParameters arguments) {
        SubscriptionStartPosition start =
                SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), store.access());
        store.room.set(room);
        return store.with(start::in);
    }

    public SubscriptionHandle openPart(String room, RequestParameters arguments, SubscriptionSink sink) {
        return openPart(
                Bytes.utf8(room),
                SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), store.access()),
                sink);
    }

    /** Opens a subscription to one room that is part of another subscription. */
    SubscriptionHandle openPart(Bytes room, SubscriptionStartPosition start, SubscriptionSink sink) {
        store.room.set(room.toArray());
        return open(room, start, Data.NATURAL, "", null, sink);
    }

    private SubscriptionHandle open(
            Bytes name,
            SubscriptionStartPosition start,
            Data form,
            String subscriberName,
            @Nullable PresenceOptions attendance,
            SubscriptionSink sink) {
        SubscriptionStartPosition.ResolvedStart place = store.with(start::in);
        @Nullable
        PresenceSubscription presenceEvents = attendance == null
                ? null
                : PresenceSubscription.open(presence, name, attendance.membership(), attendance.watches(), sink);
        boolean open = false;
        try {
            RoomFanOut tail = tails.of(name, place.label(), sink.loop());
            RoomSubscription subscription = new RoomSubscription(
                    tail,
                    sink,
                    live.subscriberCounts(),
                    new RoomSubscription.Options(form, subscriberName, place.recovered(), presenceEvents),
                    place.offset());
            open = true;
            return subscription;
        } finally {
            if (!open && presenceEvents != null) {
                presenceEvents.close();
            }
        }
    }
}
