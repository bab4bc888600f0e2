package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.delete;
import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.patch;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommandRoute.put;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.table.CommonCollectionFields.ADDED;
import static io.synap.protocol.table.CommonCollectionFields.COUNT;
import static io.synap.protocol.table.CommonCollectionFields.FOUND;
import static io.synap.protocol.table.CommonCollectionFields.GETALL_COUNT;
import static io.synap.protocol.table.CommonCollectionFields.INCREMENT;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.LENGTH;
import static io.synap.protocol.table.CommonCollectionFields.METADATA;
import static io.synap.protocol.table.CommonCollectionFields.SCAN_OPTIONS;
import static io.synap.protocol.table.CommonCollectionFields.SUCCESS;
import static io.synap.protocol.table.CommonCollectionFields.VALUE;
import static io.synap.protocol.table.CommonCollectionFields.VALUES_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.VALUE_RESULT;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.ifGiven;
import static io.synap.protocol.table.RespCommandMapping.lengthOf;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/**
 * Maps the JSON commands on hashes to Redis commands. Immutable.
 *
 * <p>Each {@code mapping} names the JSON command, the Redis command and its arguments. {@code returns} lists the
 * response fields, and {@code at} adds an HTTP route, optionally with other response fields. A {@code compatible()}
 * route belongs to the hivellm/synap-compatible API. A result with an empty name is the whole response, and
 * {@code from(n)} reads element n of the Redis reply.
 */
final class HashRespMappings {
    private static final FieldSchema HASH_ENTRY = type(
            "HashEntry",
            any("field", "The field."),
            any("value", "The value; an object with value_base64 if it is not UTF-8, and null if there is none."));

    private static final Argument FIELD = RespArgumentType.VALUE.named("field", "The field.");
    private static final Argument FIELDS = RespArgumentType.VALUES.named("fields", "The fields.");
    private static final Argument NX = RespArgumentType.FLAG.named("nx", "Only fields without a TTL.");
    private static final Argument XX = RespArgumentType.FLAG.named("xx", "Only fields with a TTL.");
    private static final Argument GT = RespArgumentType.FLAG.named("gt", "Only if the expiry becomes later.");
    private static final Argument LT = RespArgumentType.FLAG.named("lt", "Only if the expiry becomes earlier.");

    private static final Result CREATED =
            RespReplyConversion.FLAG.named("created", "Whether the field did not exist before.");
    private static final Result BARE_LIST =
            RespReplyConversion.VALUES.named("", "One element for each field; null for one that is absent.");
    private static final Result DATA =
            RespReplyConversion.PAIRS.named("data", arrayOf(HASH_ENTRY), "The fields with their values.");
    private static final Result EXPIRE_RESULTS = RespReplyConversion.VALUES.named(
            "results",
            arrayOf(INTEGER),
            "For each field: 1 if its TTL was set, 0 if the condition failed, 2 if the field was deleted, -2 if it is"
                    + " absent.");
    private static final Result FIELD_TTLS = RespReplyConversion.VALUES.named(
            "results", arrayOf(INTEGER), "For each field its TTL: -1 if it has none, -2 if it is absent.");
    private static final Argument ENTRIES = RespArgumentType.PAIRS.named(
            "fields", "The values by their fields, or a list of objects with field and value.");
    private static final Argument INTEGER_INCREMENT =
            RespArgumentType.INTEGER.named("increment", "The number to add; 1 if it is absent.");
    private static final Argument TTL = RespArgumentType.INTEGER.named("ttl", "The TTL of the fields, in seconds.");
    private static final Argument TTL_MS =
            RespArgumentType.INTEGER.named("ttl_ms", "The TTL of the fields, in milliseconds.");
    private static final Argument EXPIRE_AT =
            RespArgumentType.INTEGER.named("expire_at", "The time of expiry, in seconds since 1970.");
    private static final Argument EXPIRE_AT_MS =
            RespArgumentType.INTEGER.named("expire_at_ms", "The time of expiry, in milliseconds since 1970.");
    private static final List<Part> EXPIRY_OPTIONS = List.of(NX, XX, GT, LT, word("FIELDS"), lengthOf(FIELDS), FIELDS);

    static final List<RespCommandMapping> ALL = List.of(
            mapping("hash.set", "HSET", KEY, FIELD, VALUE)
                    .returns(CREATED, SUCCESS, echo(KEY), echo(FIELD))
                    .route(put("/api/v1/hashes/{key}/fields/{field}"))
                    .route(post("/hash/{key}/set").compatible()),
            mapping("hash.setnx", "HSETNX", KEY, FIELD, VALUE)
                    .returns(CREATED, echo(KEY), echo(FIELD))
                    .route(post("/hash/{key}/setnx").compatible()),
            mapping("hash.mset", "HSET", KEY, ENTRIES)
                    .returns(ADDED, SUCCESS, echo(KEY))
                    .route(patch("/api/v1/hashes/{key}"))
                    .route(post("/hash/{key}/mset").compatible()),
            mapping("hash.get", "HGET", KEY, FIELD)
                    .returns(FOUND, VALUE_RESULT)
                    .route(get("/api/v1/hashes/{key}/fields/{field}"), VALUE_RESULT)
                    .route(get("/hash/{key}/{field}").compatible()),
            mapping("hash.mget", "HMGET", KEY, FIELDS)
                    .returns(RespReplyConversion.REQUESTED_FIELDS.named("values", "The values by their fields."))
                    .route(post("/hash/{key}/mget").compatible(), BARE_LIST),
            mapping("hash.getall", "HGETALL", KEY)
                    .returns(RespReplyConversion.OBJECT.named("fields", "The values by their fields."), GETALL_COUNT)
                    .route(get("/api/v1/hashes/{key}"))
                    .route(
                            get("/hash/{key}/getall").compatible(),
                            RespReplyConversion.OBJECT.named("", "The values by their fields.")),
            mapping("hash.keys", "HKEYS", KEY)
                    .returns(
                            RespReplyConversion.VALUES.named("keys", "The fields."),
                            RespReplyConversion.VALUES.named("fields", "The same as keys."),
                            GETALL_COUNT)
                    .route(get("/hash/{key}/keys").compatible(), BARE_LIST),
            mapping("hash.vals", "HVALS", KEY)
                    .alias("hash.values")
                    .returns(VALUES_RESULT, GETALL_COUNT)
                    .route(get("/hash/{key}/vals").compatible(), BARE_LIST),
            mapping("hash.exists", "HEXISTS", KEY, FIELD)
                    .returns(RespReplyConversion.FLAG.named("exists", "Whether the field exists."))
                    .route(get("/hash/{key}/{field}/exists").compatible()),
            mapping("hash.len", "HLEN", KEY)
                    .returns(LENGTH)
                    .route(get("/hash/{key}/len").compatible()),
            mapping("hash.del", "HDEL", KEY, ifGiven(FIELD), ifGiven(FIELDS))
                    .returns(RespReplyConversion.INTEGER.named("deleted", "The number of fields removed."), echo(KEY))
                    .route(delete("/api/v1/hashes/{key}/fields/{field}"))
                    .route(delete("/hash/{key}/del").compatible().withBody(CommandRoute.Body.JSON)),
            mapping("hash.incrby", "HINCRBY", KEY, FIELD, INTEGER_INCREMENT.withDefault("1"))
                    .returns(RespReplyConversion.SUM.named("value", "The value after the increment."))
                    .route(post("/api/v1/hashes/{key}/fields/{field}/incr"))
                    .route(post("/hash/{key}/incrby").compatible()),
            mapping("hash.incrbyfloat", "HINCRBYFLOAT", KEY, FIELD, INCREMENT)
                    .returns(RespReplyConversion.NUMBER.named(
                            "value", "The sum; a string if it is too large for a double."))
                    .route(post("/hash/{key}/incrbyfloat").compatible()),
            mapping("hash.randfield", "HRANDFIELD", KEY, COUNT.withDefault("1"), word("WITHVALUES"))
                    .returns(DATA),
            mapping("hash.scan", "HSCAN", KEY)
                    .appendArguments(SCAN_OPTIONS)
                    .returns(DATA.fromReplyElement(1), METADATA.fromReplyElement(0))
                    .route(get("/api/v1/hashes/{key}/fields")),
            mapping("hash.expire", "HEXPIRE", KEY, TTL)
                    .appendArguments(EXPIRY_OPTIONS)
                    .returns(EXPIRE_RESULTS),
            mapping("hash.pexpire", "HPEXPIRE", KEY, TTL_MS)
                    .appendArguments(EXPIRY_OPTIONS)
                    .returns(EXPIRE_RESULTS)
                    .route(post("/api/v1/hashes/{key}/expire")),
            mapping("hash.expireat", "HEXPIREAT", KEY, EXPIRE_AT)
                    .appendArguments(EXPIRY_OPTIONS)
                    .returns(EXPIRE_RESULTS),
            mapping("hash.pexpireat", "HPEXPIREAT", KEY, EXPIRE_AT_MS)
                    .appendArguments(EXPIRY_OPTIONS)
                    .returns(EXPIRE_RESULTS),
            mapping("hash.persist", "HPERSIST", KEY, word("FIELDS"), lengthOf(FIELDS), FIELDS)
                    .returns(RespReplyConversion.VALUES.named(
                            "results",
                            arrayOf(INTEGER),
                            "For each field: 1 if its TTL was removed, -1 if it had no TTL, -2 if it is absent.")),
            mapping("hash.ttl", "HTTL", KEY, word("FIELDS"), lengthOf(FIELDS), FIELDS)
                    .returns(FIELD_TTLS),
            mapping("hash.pttl", "HPTTL", KEY, word("FIELDS"), lengthOf(FIELDS), FIELDS)
                    .returns(FIELD_TTLS));

    private HashRespMappings() {}
}
