package io.synap.client.presence;

import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.live.LivePublisher;
import io.synap.client.live.PagePublisher;
import io.synap.client.live.PageReader;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Tracks which members are present in a room. The room does not need to exist as an event stream. Immutable and
 * thread-safe. A member is present from its first connection until a short time after its last connection closed, so a
 * quick reconnect is not reported as leaving.
 *
 * {@snippet :
 * try (Listening here = client.presence().join("lobby", "ann", "{\"name\":\"Ann\"}")) {
 *     client.presence().list("lobby").stream().forEach(member -> System.out.println(member.id()));
 * }
 * }
 */
public final class Presence {
    private static final Command LIST = Command.repeatable("presence.list");
    private static final Command JOIN = Command.repeatable("presence.join");
    private static final int LIST_LIMIT = 100;

    private final Caller caller;
    private final Executor executor;

    /** @param executor runs subscribers */
    public Presence(Caller caller, Executor executor) {
        this.caller = caller;
        this.executor = executor;
    }

    /** Joins the room as this member, until the returned object is closed. */
    public Listening join(String room, String member) {
        return Live.forEachInBackground(join(room, member, Optional.empty(), /* watch= */ false), item -> {});
    }

    /**
     * Joins the room with information for other members.
     *
     * @param info a JSON document of at most 1 KB
     */
    public Listening join(String room, String member, String info) {
        return Live.forEachInBackground(join(room, member, Optional.of(info), /* watch= */ false), item -> {});
    }

    /** Joins the room as this member while subscribed, and publishes the members that join and leave. */
    public Flow.Publisher<PresenceItem> watchAs(String room, String member, Optional<String> info) {
        return join(room, member, info, /* watch= */ true);
    }

    private Flow.Publisher<PresenceItem> join(String room, String member, Optional<String> info, boolean watch) {
        Arguments arguments = Arguments.none()
                .text("room", requireNonEmpty("room", room))
                .text("member", requireNonEmpty("member", member))
                .flag("watch", watch);
        info.ifPresent(json -> arguments.json("info", json));
        return new LivePublisher<>(
                caller.transport(), executor, JOIN, arguments, LivePublisher.BUFFER_EVENTS, new PresenceEventDecoder());
    }

    /** The members present in the room, ordered by id, read page by page. */
    public PagePublisher<Member> list(String room) {
        requireNonEmpty("room", room);
        return new PagePublisher<>(executor, from -> {
            Arguments arguments = Arguments.none().text("room", room).integer("limit", LIST_LIMIT);
            from.ifPresent(cursor -> arguments.text("cursor", cursor));
            return caller.call(LIST, arguments, payload -> {
                Value page = payload.tree();
                List<Member> members =
                        page.get("data").elements().stream().map(Member::read).toList();
                return new PageReader.Page<>(
                        members, page.get("metadata").get("cursor").textIfAny());
            });
        });
    }

    /** The number of members present in the room. */
    public CompletionStage<Long> count(String room) {
        return caller.call(
                LIST,
                Arguments.none().text("room", requireNonEmpty("room", room)).integer("limit", 1),
                payload -> payload.get("metadata").get("total").tree().integer());
    }

    private static String requireNonEmpty(String name, String text) {
        Objects.requireNonNull(text, name);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(name + " must not be empty");
        }
        return text;
    }
}
