package io.synap.server.data.presence;

import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommonFields.PAGING;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.get;
import static io.synap.server.data.presence.PresenceFields.INFO;
import static io.synap.server.data.presence.PresenceFields.MEMBER;
import static io.synap.server.data.presence.PresenceFields.PRESENCE_PAGE;
import static io.synap.server.data.presence.PresenceFields.PRESENT_MEMBER;
import static io.synap.server.data.presence.PresenceFields.ROOM;
import static io.synap.server.data.presence.PresenceFields.SUBSCRIPTION;
import static io.synap.server.data.presence.PresenceFields.WATCH;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonFields;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import java.util.List;

/** The commands on the members of a room. Immutable. */
public final class PresenceDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            ofRoom("list", "Lists the members who are present in a room.")
                    .takes(PAGING)
                    .answers(
                            array("data", PRESENT_MEMBER, "The members."),
                            field("metadata", PRESENCE_PAGE, "The position of this page."))
                    .at(get("/api/v1/presence/{room}")),
            ofRoom("join", "Joins a room until the subscription ends.")
                    .takes(optional(MEMBER, INFO, WATCH, SUBSCRIPTION, CommonFields.CREDIT))
                    .answers(SUBSCRIPTION, ROOM, optional(MEMBER, integer("members", "The number of members."))),
            ofRoom("leave", "Leaves a room.").takes(SUBSCRIPTION).answers(SUCCESS));

    private PresenceDescriptors() {}

    private static CommandSpec ofRoom(String verb, String summary) {
        return CommandSpec.other(CommandFamily.PRESENCE, Permission.READ, "presence." + verb, summary)
                .of(ResourceKind.ROOM, ROOM)
                .flagged(LOADING);
    }
}
