package io.synap.server.data.collection.json;

import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommonCommandFields.CLIENT_ID;
import static io.synap.protocol.command.CommonCommandFields.MESSAGE;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.arrayOf;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;

/** The named commands of transactions. Immutable. */
public final class TransactionDescriptors {
    private static final FieldSchema STEP = FieldSchema.of(
            string("command", "The name of the command."),
            map("payload", ANY, "The arguments of the command.").optional());

    static final Field COMMANDS =
            array("commands", STEP, "Objects with command and payload; at most limits.command_batch_max.");
    static final Field WATCH =
            map("watch", INTEGER, "The version that each of these keys must have; 0 means that it is absent.");
    static final Field WATCH_ROOMS =
            map("watch_rooms", INTEGER, "The next offset that each of these rooms must have; 0 if it is absent.");
    static final Field WATCH_RECEIPTS =
            map("watch_receipts", arrayOf(STRING), "For each of these queues, the receipts that must be valid.");
    static final Field KEYS = array("keys", STRING, "The keys; at most limits.command_batch_max.");

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.KEY);

    static final CommandSpec TRANSACTION_RUN = execution(
                    "run", "Executes several commands atomically, if the watched keys are unchanged.")
            .takes(COMMANDS, optional(WATCH, WATCH_ROOMS, WATCH_RECEIPTS))
            .withRetrySafety(RetrySafety.IN_SESSION)
            .with(CommandTrait.NOT_IN_TRANSACTION)
            .route(post("/api/v1/transactions"));
    static final CommandSpec TRANSACTION_MULTI =
            preparation("multi", "Begins to queue the writes that have a client_id.");
    static final CommandSpec TRANSACTION_EXEC = execution(
                    "exec", "Executes the queued writes as one, if the watched keys are unchanged.")
            .takes(optional(CLIENT_ID))
            .route(post("/transaction/exec").compatible());
    static final CommandSpec TRANSACTION_DISCARD = preparation("discard", "Drops the queued writes.");
    static final CommandSpec TRANSACTION_UNWATCH = preparation("unwatch", "Unwatches all keys.");
    static final CommandSpec TRANSACTION_WATCH = ALL.read(
                    "transaction.watch", "Returns the versions of keys, and keeps them for a client_id.")
            .onResource(ResourceKind.KEY, KEYS)
            .takes(KEYS, optional(CLIENT_ID))
            .returns(SUCCESS, MESSAGE, map("versions", INTEGER, "The version of each key; 0 if it is absent."))
            .route(post("/transaction/watch").compatible())
            .with(CommandTrait.ON_LEADER, CommandTrait.NOT_IN_TRANSACTION);

    private TransactionDescriptors() {}

    /** Describes a command that manages a transaction and changes no data. */
    private static CommandSpec preparation(String verb, String summary) {
        return ALL.declare(Permission.WRITE, "transaction." + verb, summary)
                .takes(optional(CLIENT_ID))
                .returns(SUCCESS, MESSAGE)
                .route(post("/transaction/" + verb).compatible());
    }

    private static CommandSpec execution(String verb, String summary) {
        return ALL.write("transaction." + verb, summary)
                .returns(
                        SUCCESS,
                        optional(
                                array("results", ANY, "The result of each command, or an object with error and code."),
                                flag("aborted", "Present if a watched key has changed. Then nothing was executed."),
                                MESSAGE))
                .with(CommandTrait.RETURNS_DATA)
                .rateLimitedAs(RateLimitClass.GENERAL);
    }
}
