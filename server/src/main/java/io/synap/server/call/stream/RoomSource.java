package io.synap.server.call.stream;

import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.server.call.CommandCall;
import io.synap.server.call.Door;
import io.synap.server.call.LivePath;
import io.synap.server.call.LiveSource;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.call.presence.Membership;
import io.synap.server.call.presence.PresenceFeeds;
import io.synap.server.call.presence.PresenceSubscription;
import io.synap.server.call.stream.EventJson.Data;
import io.synap.server.security.Namespace;
import io.synap.server.security.Permission;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to rooms. Confined to one event loop. */
final class RoomSource {
    private static final String FROM = "from?:string time?:string cursor?:string epoch?:integer offset?:integer";
    private static final String QUERY = FROM + " create?:boolean presence?:boolean member?:string";

    private final RoomStore store;
    private final RoomTails tails;
    private final LiveRooms live;
    private final PresenceFeeds presence;
    private final NativeText subscriber = new NativeText();

    RoomSource(RoomStore store, LiveRooms live, PresenceFeeds presence) {
        this.store = store;
        this.tails = new RoomTails(store.commands());
        this.live = live;
        this.presence = presence;
    }

    /** Subscriptions of {@code stream.subscribe} and of the paths of REST. */
    LiveSource natural() {
        return this::open;
    }

    /**
     * Subscriptions of the hivellm/synap-compatible API: payloads are arrays of bytes, and the default start is the
     * first event.
     */
    LiveSource published() {
        return this::openPublished;
    }

    List<LivePath> paths() {
        return List.of(
                LivePath.webSocket(
                        "stream.subscribe",
                        "/ws/streams/{room}",
                        QUERY,
                        "The events of a room as they arrive.",
                        natural()),
                LivePath.webSocket(
                                "stream.subscribe",
                                "",
                                "",
                                "The events of a room, in the form of the published protocol.",
                                published())
                        .published("/stream/{room}/ws/{subscriber}", "from_offset?:integer"),
                LivePath.events(
                        "stream.subscribe",
                        "/api/v1/streams/{room}/events",
                        QUERY,
                        "The events of a room as they arrive.",
                        natural()),
                LivePath.events(
                        "stream.subscribe",
                        "/api/v1/streams/{room}/events/live",
                        QUERY,
                        "The events of a room as they arrive.",
                        natural()));
    }

    private LiveSubscription open(CommandCall call, Outlet outlet) {
        Door.Terms terms = store.roomToRead(call);
        Parameters given = call.arguments();
        SubscribeStart start = start(terms, SubscribeStart.read(given, "from", store.access()));
        Attendance attendance = attendance(call, Membership.find(call), terms);
        Bytes name = Bytes.of(store.room.toArray());
        if (given.flag("create") && !store.exists()) {
            call.allowed().requireToo(Permission.CONFIGURE, store.room);
            var _ = store.configure(Mode.EITHER, live.newRooms().apply(name));
        }
        return open(name, start, Data.NATURAL, "", attendance, outlet);
    }

    private SubscribeStart start(Door.Terms terms, SubscribeStart asked) {
        return terms.from() == null ? asked : SubscribeStart.from(terms.from(), store.access());
    }

    /** @param watches whether the subscriber receives joins and leaves */
    private record Attendance(Membership membership, boolean watches) {}

    /** Null if the subscriber neither joins nor watches. */
    private @Nullable Attendance attendance(CommandCall call, @Nullable Membership asked, Door.Terms terms) {
        if (asked == null && terms.presence() != Namespace.Presence.AUTOMATIC) {
            return null;
        }
        Membership wanted = asked == null ? Membership.WATCHING : asked;
        return new Attendance(wanted.checked(call, store.room, terms), asked != null);
    }

    private LiveSubscription openPublished(CommandCall call, Outlet outlet) {
        Door.Terms terms = store.roomToRead(call);
        call.name(1, subscriber, "subscriber_id", "subscriber");
        Parameters given = call.arguments();
        PageStart first =
                given.has("from_offset") ? new PageStart.Offset(given.integer("from_offset")) : PageStart.FIRST;
        return open(
                Bytes.of(store.room.toArray()),
                start(terms, new SubscribeStart(null, first)),
                Data.OCTETS,
                RoomLabel.text(subscriber.toArray()),
                attendance(call, null, terms),
                outlet);
    }

    SubscribeStart.Place place(String room, Parameters arguments) {
        SubscribeStart start = SubscribeStart.read(arguments, "from", store.access());
        store.room.set(room);
        return store.with(start::in);
    }

    LiveSubscription openPart(String room, Parameters arguments, Outlet outlet) {
        return openPart(Bytes.utf8(room), SubscribeStart.read(arguments, "from", store.access()), outlet);
    }

    /** Opens a subscription to one room that is part of another subscription. */
    LiveSubscription openPart(Bytes room, SubscribeStart start, Outlet outlet) {
        store.room.set(room.toArray());
        return open(room, start, Data.NATURAL, "", null, outlet);
    }

    private LiveSubscription open(
            Bytes name,
            SubscribeStart start,
            Data form,
            String subscriberName,
            @Nullable Attendance attendance,
            Outlet outlet) {
        SubscribeStart.Place place = store.with(start::in);
        @Nullable
        PresenceSubscription presenceEvents = attendance == null
                ? null
                : PresenceSubscription.open(presence, name, attendance.membership(), attendance.watches(), outlet);
        boolean open = false;
        try {
            RoomTail tail = tails.of(name, place.label(), outlet.loop());
            RoomSubscription subscription = new RoomSubscription(
                    tail,
                    outlet,
                    live.audience(),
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
