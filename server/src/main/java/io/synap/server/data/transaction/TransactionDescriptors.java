package io.synap.server.data.transaction;

import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommonCommandFields.CLIENT_ID;
import static io.synap.protocol.command.CommonCommandFields.MESSAGE;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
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
import java.util.stream.Stream;

/** The named commands of transactions. Immutable. */
public final class TransactionDescriptors {
    private static final FieldSchema STEP = FieldSchema.of(
            string("command", "The name of the command, or transaction.require for a condition."),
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
    static final Field PROTOBUF_RESULTS = flag(
            "protobuf_results", "Each command's result is its protobuf encoding, as base64. For client libraries.");

    // The fields of a step transaction.require.
    static final Field KEY = string("key", "The key.");
    static final Field FIELD = string("field", "The condition is on this field of the key's hash.");
    static final Field ABSENT = flag("absent", "Whether the key or field must be absent, or must exist.");
    static final Field EQUALS = any("equals", "The value that the key or field must have.");
    static final Field AT_LEAST = number("at_least", "The minimum; a missing value counts as 0.");
    static final Field AT_MOST = number("at_most", "The maximum; a missing value counts as 0.");
    static final Field GROUP_ID = string("group_id", "The name of an exclusive group.");
    static final Field PARTITION_ID = integer("partition_id", "The number of the partition.");
    static final Field COMMITTED_OFFSET = integer("committed_offset", "The committed offset; null if there is none.")
            .orNull();
    static final FieldSchema VALUE_CONDITION = FieldSchema.of(KEY, optional(FIELD, ABSENT, EQUALS, AT_LEAST, AT_MOST));
    static final FieldSchema OFFSET_CONDITION = FieldSchema.of(GROUP_ID, PARTITION_ID, COMMITTED_OFFSET);

    private static final FieldSchema FAILED_CONDITION = type(
            "FailedCondition",
            string("type", "The argument that states the condition.")
                    .oneOf(Stream.of(
                                    WATCH,
                                    WATCH_ROOMS,
                                    WATCH_RECEIPTS,
                                    ABSENT,
                                    EQUALS,
                                    AT_LEAST,
                                    AT_MOST,
                                    COMMITTED_OFFSET)
                            .map(Field::name)
                            .toArray(String[]::new)),
            optional(
                    integer("step", "The index of the transaction.require in commands, from 0."),
                    KEY,
                    string("key_base64", "The key, if it is not UTF-8."),
                    string("field", "The field of the hash."),
                    string("field_base64", "The field, if it is not UTF-8."),
                    integer("version", "The current version of the watched key."),
                    string("room", "The watched room."),
                    integer("next_offset", "The current next offset of the watched room."),
                    string("queue", "The watched queue."),
                    string("receipt", "The receipt whose lease has ended; absent if the queue does not exist."),
                    GROUP_ID,
                    PARTITION_ID,
                    COMMITTED_OFFSET));

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.KEY);

    static final CommandSpec TRANSACTION_RUN = execution(
                    "run", "Executes all of its commands or none, if its conditions hold.", "The result of each step.")
            .takes(COMMANDS, optional(WATCH, WATCH_ROOMS, WATCH_RECEIPTS, PROTOBUF_RESULTS))
            .withRetrySafety(RetrySafety.IN_SESSION)
            .with(CommandTrait.NOT_IN_TRANSACTION, CommandTrait.AUTHORIZES_STEPS)
            .route(post("/api/v1/transactions"));
    static final CommandSpec TRANSACTION_MULTI =
            preparation("multi", "Begins to queue the writes that have a client_id.");
    static final CommandSpec TRANSACTION_EXEC = execution(
                    "exec",
                    "Executes the queued writes as one, if the watched keys are unchanged.",
                    "The result of each command, or an object with error and code.")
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

    private static CommandSpec execution(String verb, String summary, String results) {
        return ALL.write("transaction." + verb, summary)
                .returns(
                        SUCCESS,
                        optional(
                                array("results", ANY, results),
                                flag("aborted", "Present if a condition has failed. Then nothing has changed."),
                                field("failed_condition", FAILED_CONDITION, "The first condition that has failed."),
                                MESSAGE))
                .with(CommandTrait.RETURNS_DATA)
                .rateLimitedAs(RateLimitClass.GENERAL);
    }
}
