package io.synap.server.data.presence;

import static io.synap.protocol.command.CommonFields.PAGE;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The fields of the commands on the members of a room. Immutable. */
final class PresenceFields {
    static final Field ROOM = string("room", "The name of the room.");
    static final Field MEMBER = string("member", "The name of the member.");
    static final Field INFO = any("info", "What the member has said about itself.");
    static final Field WATCH = flag("watch", "Whether to receive joins and leaves.");
    static final Field SUBSCRIPTION = string("subscription", "The id of the subscription.");
    static final FieldSchema PRESENT_MEMBER = type(
            "PresentMember",
            MEMBER,
            optional(INFO),
            integer("connections", "The number of its connections."),
            integer("since", "When it joined."));
    static final FieldSchema PRESENCE_PAGE = type("PresencePage", PAGE, ROOM);

    private PresenceFields() {}
}
