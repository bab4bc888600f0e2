package io.synap.server.data.audit;

import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.security.AuditLog;

/** Declares the command that reads the audit log. Immutable. */
public final class AuditDescriptors {
    static final Field TYPE = string("type", "The type of the event, such as kv.flushall or login.failed.");
    static final Field USER = string("user", "The client's user; empty if it has none.");
    static final Field DESTRUCTIVE = flag(AuditLog.DESTRUCTIVE, "Whether the act has removed data.");

    private static final FieldSchema EVENT = type(
            "AuditEvent",
            integer(AuditLog.TIME_MS, "The time of the event, or of the first of several merged acts."),
            TYPE,
            USER,
            string(AuditEvent.ADDRESS, "The client's IP address; empty for a client in the server's process."),
            integer(AuditEvent.COUNT, "The number of occurrences that the event represents."),
            DESTRUCTIVE,
            optional(integer(
                    AuditLog.RESTORE_UNTIL_MS,
                    "The latest time until which a restore excludes the command's effects.")),
            map("details", JsonType.ANY, "Further fields, such as the name of a queue. They contain no secrets."));

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);

    static final CommandSpec LIST = ALL.admin("audit.list", "Lists the events of the audit log, newest first.")
            .flagged(RedisCommandFlag.READONLY)
            .with(CommandTrait.ON_LEADER)
            .takes(
                    optional(
                            TYPE.about("Only events of this type."),
                            USER.about("Only events of this user."),
                            DESTRUCTIVE.about("Only the events that are destructive, or only the others.")),
                    CommonCommandFields.PAGING)
            .returns(CommonCommandFields.pageOf(EVENT, "The events, newest first."))
            .withRetrySafety(RetrySafety.FREELY)
            .route(CommandRoute.get("/api/v1/audit"));

    private AuditDescriptors() {}
}
