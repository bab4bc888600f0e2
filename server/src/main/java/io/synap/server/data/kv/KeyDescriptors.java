package io.synap.server.data.kv;

import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommonFields.COUNT;
import static io.synap.protocol.command.CommonFields.DELETED;
import static io.synap.protocol.command.CommonFields.NEXT_CURSOR;
import static io.synap.protocol.command.CommonFields.PAGING;
import static io.synap.protocol.command.CommonFields.PREFIX;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.server.data.kv.KvFields.APPLIED;
import static io.synap.server.data.kv.KvFields.AT_MS;
import static io.synap.server.data.kv.KvFields.CONFIRM;
import static io.synap.server.data.kv.KvFields.DEADLINE;
import static io.synap.server.data.kv.KvFields.DEL_IF_VERSION;
import static io.synap.server.data.kv.KvFields.DESTINATION;
import static io.synap.server.data.kv.KvFields.EXISTS;
import static io.synap.server.data.kv.KvFields.EXPIRES_AT;
import static io.synap.server.data.kv.KvFields.EXPIRES_AT_MS;
import static io.synap.server.data.kv.KvFields.EXPIRE_AT;
import static io.synap.server.data.kv.KvFields.EXPIRE_AT_MS;
import static io.synap.server.data.kv.KvFields.FLUSHED;
import static io.synap.server.data.kv.KvFields.GT;
import static io.synap.server.data.kv.KvFields.KEY;
import static io.synap.server.data.kv.KvFields.KEYS;
import static io.synap.server.data.kv.KvFields.KEY_INFO;
import static io.synap.server.data.kv.KvFields.KEY_STATS;
import static io.synap.server.data.kv.KvFields.LT;
import static io.synap.server.data.kv.KvFields.MOVED;
import static io.synap.server.data.kv.KvFields.NX;
import static io.synap.server.data.kv.KvFields.PATTERN;
import static io.synap.server.data.kv.KvFields.REMAINING_MS;
import static io.synap.server.data.kv.KvFields.REMAINING_SECONDS;
import static io.synap.server.data.kv.KvFields.REMAINING_TIME;
import static io.synap.server.data.kv.KvFields.RENAME_NX;
import static io.synap.server.data.kv.KvFields.REPLACE;
import static io.synap.server.data.kv.KvFields.RESULT;
import static io.synap.server.data.kv.KvFields.SCAN_KEYS;
import static io.synap.server.data.kv.KvFields.SOURCE;
import static io.synap.server.data.kv.KvFields.SOURCE_KEY;
import static io.synap.server.data.kv.KvFields.TTL;
import static io.synap.server.data.kv.KvFields.TTL_MS;
import static io.synap.server.data.kv.KvFields.VALUE_TYPE;
import static io.synap.server.data.kv.KvFields.XX;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Route;
import java.util.List;

/** The commands on keys, their expiry and the keyspace. Immutable. */
public final class KeyDescriptors {
    // These routes have handlers of their own.
    static final Route DELETE_ROUTE = delete("/api/v1/kv/{key}")
            .withPreconditions()
            .about("Delete a key: 204, or 404 if it is absent.")
            .query(FieldSchema.NONE)
            .answers(FieldSchema.NONE);

    static final Route RENAME_ROUTE = post("/api/v1/kv/{key}/rename")
            .about("Rename a key.")
            .reads(DESTINATION, optional(RENAME_NX))
            .answers(SUCCESS, optional(SOURCE_KEY), DESTINATION);

    static final Route TYPE_ROUTE = get("/api/v1/kv/{key}/type")
            .about("Return the type of a value, or none.")
            .answers(VALUE_TYPE);

    static final Route EXISTS_ROUTE =
            get("/api/v1/kv/{key}/exists").about("Return whether a key exists.").answers(EXISTS);

    static final Route EXPIRE_ROUTE = post("/api/v1/kv/{key}/expire")
            .about("Set the deadline of a key.")
            .reads(optional(
                    TTL_MS,
                    TTL,
                    AT_MS,
                    EXPIRE_AT,
                    EXPIRE_AT_MS,
                    NX.about("Only if the key has no expiry."),
                    XX.about("Only if the key has an expiry."),
                    GT,
                    LT))
            .answers(APPLIED);

    static final Route TTL_ROUTE = get("/api/v1/kv/{key}/ttl")
            .about("Return the remaining time to live of a key; null if it has no deadline.")
            .answers(REMAINING_SECONDS, REMAINING_MS, EXPIRES_AT, EXPIRES_AT_MS);

    static final Route PERSIST_ROUTE = post("/api/v1/kv/{key}/persist")
            .about("Remove the deadline of a key.")
            .answers(APPLIED);

    static final Route PAGE_ROUTE = get("/api/v1/kv")
            .about("List keys by prefix or glob in pages.")
            .answers(pageOf(KEY_INFO, "The keys. A page can be short or empty although more follow."));

    static final Route FLUSH_ROUTE =
            delete("/api/v1/kv").about("Delete all keys; requires confirm=all.").query(CONFIRM);

    public static final List<CommandSpec> ALL = List.of(
            write("del", "Removes keys.")
                    .takes(optional(DEL_IF_VERSION))
                    .answers(DELETED, KEY)
                    .redis("DEL", -2, KeySpec.ALL)
                    .countedAs("delete")
                    .at(DELETE_ROUTE)
                    .at(delete("/kv/del/{key}").compatible().about("Delete a key.")),
            write("unlink", "Removes keys.")
                    .takes(optional(DEL_IF_VERSION))
                    .answers(DELETED, KEY)
                    .redis("UNLINK", -2, KeySpec.ALL, FAST)
                    .countedAs("delete"),
            CommandSpec.write(CommandFamily.KV, "kv.mdel", "Removes several keys.")
                    .takes(KEYS)
                    .answers(integer("deleted", "The number of deleted keys."))
                    .of(ResourceKind.KEY, KEYS)
                    .retried(RetrySafety.IN_SESSION)
                    .at(post("/api/v1/kv/mdel")),
            read("exists", "Counts the keys that exist.").answers(KEY, EXISTS).redis("EXISTS", -2, KeySpec.ALL, FAST),
            read("touch", "Counts the keys that exist, and marks them as used.")
                    .takes(optional(KEY, KEYS))
                    .answers(COUNT)
                    .redis("TOUCH", -2, KeySpec.ALL, FAST)
                    .countedAs("exists"),
            move("rename", "Renames a key.")
                    .answers(MOVED)
                    .needs(Permission.READ, Permission.WRITE)
                    .redis("RENAME", 3, KeySpec.TWO)
                    .pathVariables(KEY)
                    .at(RENAME_ROUTE)
                    .at(post("/key/{key}/rename").compatible().reads(optional(SOURCE), DESTINATION)),
            move("renamenx", "Renames a key, if no key has the new name.")
                    .answers(MOVED)
                    .needs(Permission.READ, Permission.WRITE)
                    .redis("RENAMENX", 3, KeySpec.TWO, FAST)
                    .countedAs("rename")
                    .pathVariables(KEY)
                    .at(post("/key/{key}/renamenx").compatible().reads(optional(SOURCE), DESTINATION)),
            move("copy", "Copies a value to another key.")
                    .takes(optional(REPLACE))
                    .answers(MOVED)
                    .needs(Permission.READ, Permission.WRITE)
                    .redis("COPY", -3, KeySpec.TWO, DENYOOM)
                    .pathVariables(KEY)
                    .at(post("/api/v1/kv/{key}/copy")
                            .about("Copy a value to another key.")
                            .reads(DESTINATION, optional(REPLACE))
                            .answers(SUCCESS, optional(SOURCE_KEY), DESTINATION))
                    .at(post("/key/{key}/copy").compatible().reads(optional(SOURCE), DESTINATION, optional(REPLACE))),
            CommandSpec.read(CommandFamily.KEY, "key.type", "Returns the type of a value.")
                    .answers(KEY, VALUE_TYPE)
                    .of(ResourceKind.KEY, KEY)
                    .redis("TYPE", 2, KeySpec.ONE, FAST)
                    .at(TYPE_ROUTE)
                    .at(get("/key/{key}/type").compatible()),
            CommandSpec.read(CommandFamily.KEY, "key.exists", "Returns whether a key exists.")
                    .answers(KEY, EXISTS)
                    .of(ResourceKind.KEY, KEY)
                    .at(EXISTS_ROUTE)
                    .at(get("/key/{key}/exists").compatible()),
            CommandSpec.read(CommandFamily.KEY, "key.randomkey", "Returns a random key.")
                    .answers(string("key", "Some key; null if there is none.").orNull())
                    .with(CommandTrait.ON_ALL_NAMES)
                    .redis("RANDOMKEY", 1, KeySpec.NONE)
                    .at(get("/key/randomkey").compatible()),
            CommandSpec.other(CommandFamily.KEY, Permission.READ, "key.object", "Shows how a value is stored.")
                    .redis("OBJECT", -2, KeySpec.NONE)
                    .unnamed(),
            CommandSpec.read(CommandFamily.KEY, "memory.usage", "Returns how much memory a key takes.")
                    .answers(
                            KEY,
                            integer("bytes", "The memory of the key and its value."),
                            string("human", "The same with a unit."))
                    .of(ResourceKind.KEY, KEY)
                    .at(get("/memory/{key}/usage").compatible()),
            CommandSpec.read(CommandFamily.KEY, "key.dump", "Returns a value in the RDB format.")
                    .redis("DUMP", 2, KeySpec.ONE)
                    .unnamed(),
            CommandSpec.write(CommandFamily.KEY, "key.restore", "Creates a key from what DUMP has returned.")
                    .with(CommandTrait.DANGEROUS)
                    .redis("RESTORE", -4, KeySpec.ONE, DENYOOM)
                    .unnamed(),
            write("expire", "Lets a key expire after some seconds.")
                    .takes(DEADLINE)
                    .answers(RESULT)
                    .redis("EXPIRE", -3, KeySpec.ONE, FAST),
            write("pexpire", "Lets a key expire after some milliseconds.")
                    .takes(DEADLINE)
                    .answers(RESULT)
                    .redis("PEXPIRE", -3, KeySpec.ONE, FAST)
                    .countedAs("expire")
                    .at(EXPIRE_ROUTE),
            write("expireat", "Lets a key expire at a time in seconds.")
                    .takes(DEADLINE)
                    .answers(RESULT)
                    .redis("EXPIREAT", -3, KeySpec.ONE, FAST)
                    .countedAs("expire"),
            write("pexpireat", "Lets a key expire at a time in milliseconds.")
                    .takes(DEADLINE)
                    .answers(RESULT)
                    .redis("PEXPIREAT", -3, KeySpec.ONE, FAST)
                    .countedAs("expire"),
            read("expiretime", "Returns when a key expires, in seconds.")
                    .answers(REMAINING_TIME)
                    .redis("EXPIRETIME", 2, KeySpec.ONE, FAST)
                    .countedAs("ttl"),
            read("pexpiretime", "Returns when a key expires, in milliseconds.")
                    .answers(REMAINING_TIME)
                    .redis("PEXPIRETIME", 2, KeySpec.ONE, FAST)
                    .countedAs("ttl"),
            read("ttl", "Returns after how many seconds a key expires.")
                    .answers(REMAINING_TIME)
                    .redis("TTL", 2, KeySpec.ONE, FAST),
            read("pttl", "Returns after how many milliseconds a key expires.")
                    .answers(REMAINING_TIME)
                    .redis("PTTL", 2, KeySpec.ONE, FAST)
                    .countedAs("ttl")
                    .at(TTL_ROUTE),
            write("persist", "Removes the time at which a key expires.")
                    .answers(RESULT)
                    .redis("PERSIST", 2, KeySpec.ONE, FAST)
                    .at(PERSIST_ROUTE),
            all("scan", "Returns keys page by page.")
                    .takes(optional(PREFIX, PATTERN), PAGING)
                    .answers(SCAN_KEYS, COUNT, NEXT_CURSOR)
                    .redis("SCAN", -2, KeySpec.NONE)
                    .at(PAGE_ROUTE),
            all("keys", "Returns the keys that match a pattern.")
                    .takes(optional(PREFIX, PATTERN), PAGING)
                    .answers(SCAN_KEYS, COUNT, NEXT_CURSOR)
                    .with(CommandTrait.DANGEROUS)
                    .redis("KEYS", 2, KeySpec.NONE),
            all("dbsize", "Returns the number of keys.")
                    .answers(integer("size", "The number of keys."))
                    .with(CommandTrait.ON_ALL_NAMES)
                    .redis("DBSIZE", 1, KeySpec.NONE, FAST),
            all("stats", "Returns figures about all keys.")
                    .with(CommandTrait.ON_ALL_NAMES)
                    .answers(KEY_STATS)
                    .at(get("/api/v1/kv-stats"))
                    .at(get("/kv/stats").compatible()),
            CommandSpec.write(CommandFamily.KEY, "key.move", "Moves a key to another database.")
                    .needs(Permission.READ, Permission.WRITE)
                    .redis("MOVE", 3, KeySpec.ONE, FAST)
                    .unnamed(),
            CommandSpec.write(CommandFamily.KV, "kv.swapdb", "Exchanges two databases.")
                    .needs(Permission.READ, Permission.WRITE)
                    .with(CommandTrait.ON_ALL_NAMES)
                    .with(CommandTrait.DANGEROUS)
                    .redis("SWAPDB", 3, KeySpec.NONE, FAST)
                    .unnamed(),
            CommandSpec.write(CommandFamily.KV, "kv.flushall", "Removes all keys.")
                    .answers(FLUSHED)
                    .with(CommandTrait.ON_ALL_NAMES)
                    .with(CommandTrait.DANGEROUS)
                    .redis("FLUSHALL", -1, KeySpec.NONE)
                    .countedAs("flush")
                    .at(FLUSH_ROUTE),
            CommandSpec.write(CommandFamily.KV, "kv.flushdb", "Removes the keys of one database.")
                    .answers(FLUSHED)
                    .with(CommandTrait.ON_ALL_NAMES)
                    .with(CommandTrait.DANGEROUS)
                    .redis("FLUSHDB", -1, KeySpec.NONE)
                    .countedAs("flush"));

    private KeyDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.KV, "kv." + verb, summary)
                .of(ResourceKind.KEY, KEY)
                .retried(RetrySafety.IN_SESSION);
    }

    private static CommandSpec read(String verb, String summary) {
        return all(verb, summary).of(ResourceKind.KEY, KEY);
    }

    private static CommandSpec all(String verb, String summary) {
        return CommandSpec.read(CommandFamily.KV, "kv." + verb, summary);
    }

    private static CommandSpec move(String verb, String summary) {
        return CommandSpec.write(CommandFamily.KEY, "key." + verb, summary).of(ResourceKind.KEY, SOURCE, DESTINATION);
    }
}
