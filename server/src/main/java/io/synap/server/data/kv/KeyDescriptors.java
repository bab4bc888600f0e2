package io.synap.server.data.kv;

import static io.synap.protocol.command.CommonCommandFields.pageOf;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;
import static io.synap.server.data.kv.KvFields.DESTINATION;
import static io.synap.server.data.kv.KvFields.KEY;
import static io.synap.server.data.kv.KvFields.REPLACE;
import static io.synap.server.data.kv.KvFields.SOURCE;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.value.DatabaseParameter;

/**
 * Declares the commands on keys, their expiry and the keyspace. Immutable.
 *
 * <p>{@code redis} gives the Redis name, arity (negative for a minimum), key positions and flags. {@code at} adds an
 * HTTP route, and {@code compatible} marks a route of the hivellm/synap-compatible API. {@code countedAs} sets the
 * operation label in metrics. {@code variantOf} reuses the arguments and result of another command. ON_ALL_NAMES
 * requires the permission on all keys.
 */
public final class KeyDescriptors {
    // These routes have handlers of their own.
    static final CommandRoute DELETE_ROUTE = CommandRoute.delete("/api/v1/kv/{key}")
            .withPreconditions()
            .withSummary("Delete a key: 204, or 404 if it is absent.")
            .query(FieldSchema.NONE)
            .returns(FieldSchema.NONE);

    static final CommandRoute RENAME_ROUTE = CommandRoute.post("/api/v1/kv/{key}/rename")
            .withSummary("Rename a key.")
            .requestBody(DESTINATION, optional(KvFields.RENAME_NX))
            .returns(CommonCommandFields.SUCCESS, optional(KvFields.SOURCE_KEY), DESTINATION);

    static final CommandRoute TYPE_ROUTE = CommandRoute.get("/api/v1/kv/{key}/type")
            .withSummary("Return the type of a value, or none.")
            .returns(KvFields.VALUE_TYPE);

    static final CommandRoute EXISTS_ROUTE = CommandRoute.get("/api/v1/kv/{key}/exists")
            .withSummary("Return whether a key exists.")
            .returns(KvFields.EXISTS);

    static final CommandRoute EXPIRE_ROUTE = CommandRoute.post("/api/v1/kv/{key}/expire")
            .withSummary("Set the expiry of a key.")
            .requestBody(optional(
                    KvFields.TTL_MS,
                    KvFields.TTL,
                    KvFields.AT_MS,
                    KvFields.EXPIRE_AT,
                    KvFields.EXPIRE_AT_MS,
                    KvFields.NX.about("Only if the key has no expiry."),
                    KvFields.XX.about("Only if the key has an expiry."),
                    KvFields.GT,
                    KvFields.LT))
            .returns(KvFields.APPLIED);

    static final CommandRoute TTL_ROUTE = CommandRoute.get("/api/v1/kv/{key}/ttl")
            .withSummary("Return the remaining time to live of a key; null if it has no expiry.")
            .returns(KvFields.EXPIRY_TIMES);

    static final CommandRoute PERSIST_ROUTE = CommandRoute.post("/api/v1/kv/{key}/persist")
            .withSummary("Remove the expiry of a key.")
            .returns(KvFields.APPLIED);

    static final CommandRoute LIST_KEYS_ROUTE = CommandRoute.get("/api/v1/kv")
            .withSummary("List keys by prefix or glob in pages.")
            .query(
                    optional(CommonCommandFields.PREFIX, KvFields.PATTERN),
                    CommonCommandFields.PAGING,
                    optional(KvFields.TYPE_FILTER, DatabaseParameter.FIELD, KvFields.WITH_MEMORY))
            .returns(pageOf(KvFields.KEY_INFO, "The keys. A page can be short or empty although more follow."));

    static final CommandRoute FLUSH_ROUTE = CommandRoute.delete("/api/v1/kv")
            .withSummary("Delete all keys; requires confirm=all.")
            .query(KvFields.CONFIRM);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.KV);
    private static final CommandGroup SINGLE_KEY = ALL.onResource(ResourceKind.KEY, KEY);

    /** Single-key commands whose retries are deduplicated within a client session. */
    private static final CommandGroup DEDUPLICATED =
            SINGLE_KEY.withDefaults(command -> command.withRetrySafety(RetrySafety.IN_SESSION));

    /** Commands that apply to keys of any value type. */
    private static final CommandGroup GENERIC = ALL.withFamily(CommandFamily.KEY);

    private static final CommandGroup TWO_KEYS = GENERIC.onResource(ResourceKind.KEY, SOURCE, DESTINATION)
            .withDefaults(
                    command -> command.returns(KvFields.RENAME_OR_COPY_RESULT).pathVariables(KEY));

    static final CommandSpec DEL = DEDUPLICATED
            .write("kv.del", "Removes keys.")
            .takes(optional(KvFields.DEL_IF_VERSION))
            .returns(CommonCommandFields.DELETED, KEY)
            .redis("DEL", -2, KeySpec.ALL)
            .withMetricLabel("delete")
            .route(DELETE_ROUTE)
            .route(CommandRoute.delete("/kv/del/{key}").compatible().withSummary("Delete a key."))
            .audited(AuditRule.KEY_DELETION);
    static final CommandSpec UNLINK = DEDUPLICATED
            .write("kv.unlink", "Removes keys.")
            .variantOf(DEL)
            .redis("UNLINK", -2, KeySpec.ALL, FAST)
            .audited(AuditRule.KEY_DELETION);
    static final CommandSpec MDEL = ALL.write("kv.mdel", "Removes several keys.")
            .takes(KvFields.KEYS)
            .returns(integer("deleted", "The number of deleted keys."))
            .onResource(ResourceKind.KEY, KvFields.KEYS)
            .withRetrySafety(RetrySafety.IN_SESSION)
            .route(CommandRoute.post("/api/v1/kv/mdel"))
            .audited(AuditRule.KEY_DELETION);
    static final CommandSpec EXISTS = SINGLE_KEY
            .read("kv.exists", "Counts the keys that exist.")
            .returns(KEY, KvFields.EXISTS)
            .redis("EXISTS", -2, KeySpec.ALL, FAST);
    static final CommandSpec TOUCH = ALL.read("kv.touch", "Counts the keys that exist, and marks them as used.")
            .onResource(ResourceKind.KEY, KEY.optional(), KvFields.KEYS.optional())
            .returns(CommonCommandFields.COUNT)
            .redis("TOUCH", -2, KeySpec.ALL, FAST)
            .with(CommandTrait.ON_LEADER)
            .withMetricLabel("exists");
    static final CommandSpec KEY_RENAME = TWO_KEYS.readWrite("key.rename", "Renames a key.")
            .redis("RENAME", 3, KeySpec.TWO)
            .with(CommandTrait.NEEDS_DISK)
            .route(RENAME_ROUTE)
            .route(CommandRoute.post("/key/{key}/rename").compatible().requestBody(optional(SOURCE), DESTINATION));
    static final CommandSpec KEY_RENAMENX = TWO_KEYS.readWrite(
                    "key.renamenx", "Renames a key, if no key has the new name.")
            .redis("RENAMENX", 3, KeySpec.TWO, FAST)
            .with(CommandTrait.NEEDS_DISK)
            .withMetricLabel("rename")
            .route(CommandRoute.post("/key/{key}/renamenx").compatible().requestBody(optional(SOURCE), DESTINATION));
    static final CommandSpec KEY_COPY = TWO_KEYS.readWrite("key.copy", "Copies a value to another key.")
            .takes(optional(REPLACE))
            .redis("COPY", -3, KeySpec.TWO, DENYOOM)
            .route(CommandRoute.post("/api/v1/kv/{key}/copy")
                    .withSummary("Copy a value to another key.")
                    .requestBody(DESTINATION, optional(REPLACE))
                    .returns(CommonCommandFields.SUCCESS, optional(KvFields.SOURCE_KEY), DESTINATION))
            .route(CommandRoute.post("/key/{key}/copy")
                    .compatible()
                    .requestBody(optional(SOURCE), DESTINATION, optional(REPLACE)));
    static final CommandSpec KEY_TYPE = GENERIC.read("key.type", "Returns the type of a value.")
            .returns(KEY, KvFields.VALUE_TYPE)
            .onResource(ResourceKind.KEY, KEY)
            .redis("TYPE", 2, KeySpec.ONE, FAST)
            .route(TYPE_ROUTE)
            .route(CommandRoute.get("/key/{key}/type").compatible());
    static final CommandSpec KEY_EXISTS = GENERIC.read("key.exists", "Returns whether a key exists.")
            .returns(KEY, KvFields.EXISTS)
            .onResource(ResourceKind.KEY, KEY)
            .route(EXISTS_ROUTE)
            .route(CommandRoute.get("/key/{key}/exists").compatible());
    static final CommandSpec KEY_RANDOMKEY = GENERIC.read("key.randomkey", "Returns a random key.")
            .returns(string("key", "A random key; null if there is none.").orNull())
            .redis("RANDOMKEY", 1, KeySpec.NONE)
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/key/randomkey").compatible());
    static final CommandSpec OBJECT = GENERIC.declare(Permission.READ, "key.object", "Shows how a value is stored.")
            .redisOnly("OBJECT", -2, KeySpec.NONE);
    static final CommandSpec MEMORY_USAGE = GENERIC.read("memory.usage", "Returns how much memory a key takes.")
            .returns(
                    KEY,
                    integer("bytes", "The memory of the key and its value."),
                    string("human", "The memory usage in human-readable form."))
            .onResource(ResourceKind.KEY, KEY)
            .route(CommandRoute.get("/memory/{key}/usage").compatible());
    public static final CommandSpec DUMP =
            GENERIC.read("key.dump", "Returns a value in the RDB format.").redisOnly("DUMP", 2, KeySpec.ONE);
    public static final CommandSpec RESTORE = GENERIC.write("key.restore", "Creates a key from a DUMP payload.")
            .redisOnly("RESTORE", -4, KeySpec.ONE, DENYOOM)
            .with(CommandTrait.DANGEROUS);
    static final CommandSpec EXPIRE = DEDUPLICATED
            .write("kv.expire", "Sets the TTL of a key in seconds.")
            .takes(KvFields.EXPIRY_ARGUMENTS)
            .returns(KvFields.EXPIRY_CHANGED)
            .redis("EXPIRE", -3, KeySpec.ONE, FAST);
    static final CommandSpec PEXPIRE = DEDUPLICATED
            .write("kv.pexpire", "Sets the TTL of a key in milliseconds.")
            .variantOf(EXPIRE)
            .redis("PEXPIRE", -3, KeySpec.ONE, FAST)
            .route(EXPIRE_ROUTE);
    static final CommandSpec EXPIREAT = DEDUPLICATED
            .write("kv.expireat", "Sets the expiry of a key as a Unix time in seconds.")
            .variantOf(EXPIRE)
            .redis("EXPIREAT", -3, KeySpec.ONE, FAST);
    static final CommandSpec PEXPIREAT = DEDUPLICATED
            .write("kv.pexpireat", "Sets the expiry of a key as a Unix time in milliseconds.")
            .variantOf(EXPIRE)
            .redis("PEXPIREAT", -3, KeySpec.ONE, FAST);
    static final CommandSpec EXPIRETIME = SINGLE_KEY
            .read("kv.expiretime", "Returns when a key expires, in seconds.")
            .returns(KvFields.TTL_RESULT)
            .redis("EXPIRETIME", 2, KeySpec.ONE, FAST)
            .withMetricLabel("ttl");
    static final CommandSpec PEXPIRETIME = SINGLE_KEY
            .read("kv.pexpiretime", "Returns when a key expires, in milliseconds.")
            .variantOf(EXPIRETIME)
            .redis("PEXPIRETIME", 2, KeySpec.ONE, FAST);
    static final CommandSpec TTL = SINGLE_KEY
            .read("kv.ttl", "Returns the remaining TTL of a key in seconds.")
            .returns(KvFields.TTL_RESULT)
            .redis("TTL", 2, KeySpec.ONE, FAST);
    static final CommandSpec PTTL = SINGLE_KEY
            .read("kv.pttl", "Returns the remaining TTL of a key in milliseconds.")
            .variantOf(EXPIRETIME)
            .redis("PTTL", 2, KeySpec.ONE, FAST)
            .route(TTL_ROUTE);
    static final CommandSpec PERSIST = DEDUPLICATED
            .write("kv.persist", "Removes the time at which a key expires.")
            .returns(KvFields.EXPIRY_CHANGED)
            .redis("PERSIST", 2, KeySpec.ONE, FAST)
            .route(PERSIST_ROUTE);
    static final CommandSpec SCAN = ALL.read("kv.scan", "Returns keys page by page.")
            .takes(optional(CommonCommandFields.PREFIX, KvFields.PATTERN), CommonCommandFields.PAGING)
            .returns(KvFields.SCAN_KEYS, CommonCommandFields.COUNT, CommonCommandFields.NEXT_CURSOR)
            .redis("SCAN", -2, KeySpec.NONE)
            .route(LIST_KEYS_ROUTE);
    static final CommandSpec KEYS = ALL.read("kv.keys", "Returns the keys that match a pattern.")
            .takes(optional(CommonCommandFields.PREFIX, KvFields.PATTERN), CommonCommandFields.PAGING)
            .returns(KvFields.SCAN_KEYS, CommonCommandFields.COUNT, CommonCommandFields.NEXT_CURSOR)
            .redis("KEYS", 2, KeySpec.NONE)
            .with(CommandTrait.DANGEROUS);
    static final CommandSpec DBSIZE = ALL.read("kv.dbsize", "Returns the number of keys.")
            .returns(integer("size", "The number of keys."))
            .redis("DBSIZE", 1, KeySpec.NONE, FAST)
            .with(CommandTrait.ON_ALL_NAMES);
    static final CommandSpec STATS = ALL.read("kv.stats", "Returns statistics for all keys.")
            .returns(KvFields.KEY_STATS)
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/api/v1/kv-stats"))
            .route(CommandRoute.get("/kv/stats").compatible());
    static final CommandSpec MOVE = GENERIC.readWrite("key.move", "Moves a key to another database.")
            .redisOnly("MOVE", 3, KeySpec.ONE, FAST)
            .with(CommandTrait.NEEDS_DISK);
    static final CommandSpec SWAPDB = ALL.readWrite("kv.swapdb", "Exchanges two databases.")
            .redisOnly("SWAPDB", 3, KeySpec.NONE, FAST)
            .with(CommandTrait.ON_ALL_NAMES, CommandTrait.DANGEROUS)
            .auditedAsDestructive("first", "second");
    static final CommandSpec FLUSHALL = ALL.write("kv.flushall", "Removes all keys.")
            .returns(KvFields.FLUSHED_COUNT)
            .redis("FLUSHALL", -1, KeySpec.NONE)
            .withMetricLabel("flush")
            .with(CommandTrait.ON_ALL_NAMES, CommandTrait.DANGEROUS)
            .route(FLUSH_ROUTE)
            .auditedAsDestructive();
    static final CommandSpec FLUSHDB = ALL.write("kv.flushdb", "Removes the keys of one database.")
            .variantOf(FLUSHALL)
            .redis("FLUSHDB", -1, KeySpec.NONE)
            .with(CommandTrait.ON_ALL_NAMES, CommandTrait.DANGEROUS)
            .auditedAsDestructive();

    private KeyDescriptors() {}
}
