package io.synap.client.room;

import io.synap.client.live.LivePublisher;
import io.synap.client.wire.Arguments;
import java.util.Optional;

/**
 * Options for following a room. Immutable.
 *
 * @param create whether a missing room is created
 * @param presence whether members that join and leave are reported
 * @param member joins the room as this member while it is followed
 * @param info a JSON document of at most 1 KB that other members see
 * @param buffer the maximum number of events buffered in this process
 */
public record FollowOptions(
        From from, boolean create, boolean presence, Optional<String> member, Optional<String> info, int buffer) {
    public FollowOptions {
        RoomArgumentChecks.positive("buffer", buffer);
    }

    public static FollowOptions from(From from) {
        return new FollowOptions(
                from,
                /* create= */ false,
                /* presence= */ false,
                Optional.empty(),
                Optional.empty(),
                LivePublisher.BUFFER_EVENTS);
    }

    public FollowOptions createRoom() {
        return new FollowOptions(from, /* create= */ true, presence, member, info, buffer);
    }

    /** Reports members that join and leave. */
    public FollowOptions withPresence() {
        return new FollowOptions(from, create, /* presence= */ true, member, info, buffer);
    }

    /** Joins the room as this member, and reports members that join and leave. */
    public FollowOptions as(String who) {
        return new FollowOptions(
                from,
                create,
                /* presence= */ true,
                Optional.of(RoomArgumentChecks.requireNonEmpty("who", who)),
                info,
                buffer);
    }

    /** Joins the room as this member with a JSON document that other members see. */
    public FollowOptions as(String who, String json) {
        return new FollowOptions(
                from,
                create,
                /* presence= */ true,
                Optional.of(RoomArgumentChecks.requireNonEmpty("who", who)),
                Optional.of(json),
                buffer);
    }

    public FollowOptions buffer(int events) {
        return new FollowOptions(from, create, presence, member, info, events);
    }

    Arguments arguments(String room) {
        Arguments arguments = Arguments.none().text("room", room);
        if (from.cursor().isEmpty()) {
            arguments.text("from", from.place());
        }
        if (create) {
            arguments.flag("create", true);
        }
        if (member.isPresent()) {
            Arguments presenceArguments = Arguments.none().text("member", member.get());
            info.ifPresent(json -> presenceArguments.json("info", json));
            arguments.object("presence", presenceArguments);
        } else if (presence) {
            arguments.flag("presence", true);
        }
        return arguments;
    }
}
