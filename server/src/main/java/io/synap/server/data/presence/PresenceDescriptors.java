package io.synap.server.data.presence;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.RedisCommandFlag.LOADING;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;

/** The commands and fields of the members of a room. Immutable. */
public final class PresenceDescriptors {
    static final Field ROOM = string("room", "The name of the room.");
    static final Field MEMBER = string("member", "The name of the member.");
    static final Field INFO = any("info", "The metadata that the member has provided.");
    static final Field WATCH = flag("watch", "Whether to receive joins and leaves.");
    private static final FieldSchema PRESENT_MEMBER = type(
            "PresentMember",
            MEMBER,
            optional(INFO),
            integer("connections", "The number of its connections; 0 during its grace time."),
            integer("since", "When it joined.").withCanonicalName("joined_ms"));
    private static final FieldSchema PRESENCE_PAGE = type("PresencePage", CommonCommandFields.PAGE, ROOM);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.PRESENCE);

    static final CommandSpec PRESENCE_LIST = ofRoom("list", "Lists the members who are present in a room.")
            .takes(CommonCommandFields.PAGING)
            .returns(
                    array("data", PRESENT_MEMBER, "The members."),
                    field("metadata", PRESENCE_PAGE, "The position of this page."))
            .route(get("/api/v1/presence/{room}"));
    static final CommandSpec PRESENCE_JOIN = ofRoom("join", "Joins a room until the subscription ends.")
            .with(CommandTrait.ON_MEMBER)
            .takes(optional(MEMBER, INFO, WATCH, CommonCommandFields.SUBSCRIPTION, CommonCommandFields.CREDIT))
            .returns(
                    CommonCommandFields.SUBSCRIPTION,
                    ROOM,
                    optional(MEMBER, integer("members", "The number of members.")));
    static final CommandSpec PRESENCE_LEAVE = ofRoom("leave", "Leaves a room.")
            .with(CommandTrait.ON_MEMBER)
            .takes(CommonCommandFields.SUBSCRIPTION)
            .returns(CommonCommandFields.SUCCESS);

    private PresenceDescriptors() {}

    private static CommandSpec ofRoom(String verb, String summary) {
        return ALL.declare(Permission.READ, "presence." + verb, summary)
                .needs(Permission.WATCH)
                .onResource(ResourceKind.ROOM, ROOM)
                .flagged(LOADING);
    }
}
