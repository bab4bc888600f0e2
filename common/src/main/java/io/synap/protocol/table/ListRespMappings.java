package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommandRoute.put;
import static io.synap.protocol.table.CommonCollectionFields.COUNT;
import static io.synap.protocol.table.CommonCollectionFields.DESTINATION;
import static io.synap.protocol.table.CommonCollectionFields.FOUND;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.KEYS;
import static io.synap.protocol.table.CommonCollectionFields.KEY_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.LENGTH;
import static io.synap.protocol.table.CommonCollectionFields.REMOVED;
import static io.synap.protocol.table.CommonCollectionFields.SOURCE;
import static io.synap.protocol.table.CommonCollectionFields.START;
import static io.synap.protocol.table.CommonCollectionFields.STOP;
import static io.synap.protocol.table.CommonCollectionFields.SUCCESS;
import static io.synap.protocol.table.CommonCollectionFields.VALUE;
import static io.synap.protocol.table.CommonCollectionFields.VALUES_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.VALUE_RESULT;
import static io.synap.protocol.table.RespCommandMapping.TIMEOUT;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.option;

import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/**
 * Maps the JSON commands on lists to Redis commands. Immutable.
 *
 * <p>Each {@code mapping} names the JSON command, the Redis command and its arguments. {@code returns} lists the
 * response fields, where {@code from(n)} reads element n of the Redis reply. {@code at} adds an HTTP route; a
 * {@code compatible()} route belongs to the hivellm/synap-compatible API.
 */
final class ListRespMappings {
    private static final Argument VALUES = RespArgumentType.VALUES.named("values", "The values.");
    private static final Argument INDEX =
            RespArgumentType.INTEGER.named("index", "The position; a negative number counts from the end.");
    private static final Argument FROM = RespArgumentType.choice(
            "from", "The end of the source list to pop from; left by default.", "left", "right");
    private static final Argument TO = RespArgumentType.choice(
            "to", "The end of the destination list to push to; right by default.", "left", "right");
    private static final Argument REMOVAL_COUNT = RespArgumentType.INTEGER.named(
            "count", "How many to remove: from the start if positive, from the end if negative, all if 0.");
    private static final Argument SIDE =
            RespArgumentType.choice("position", "Whether to insert before or after the pivot.", "before", "after");
    private static final Argument PIVOT =
            RespArgumentType.VALUE.named("pivot", "The element beside which the value is inserted.");
    private static final Argument RANK =
            RespArgumentType.INTEGER.named("rank", "Which match to return; a negative number counts from the end.");
    private static final Result POSITION =
            RespReplyConversion.POSITION.named("position", "The position, from 0; null if there is no match.");

    static final List<RespCommandMapping> ALL = List.of(
            mapping("list.lpush", "LPUSH", KEY, VALUES)
                    .returns(LENGTH, echo(KEY))
                    .route(post("/api/v1/lists/{key}/lpush"))
                    .route(post("/list/{key}/lpush").compatible()),
            mapping("list.rpush", "RPUSH", KEY, VALUES)
                    .returns(LENGTH, echo(KEY))
                    .route(post("/api/v1/lists/{key}/rpush"))
                    .route(post("/list/{key}/rpush").compatible()),
            mapping("list.lpushx", "LPUSHX", KEY, VALUES)
                    .returns(LENGTH, echo(KEY))
                    .route(post("/list/{key}/lpushx").compatible()),
            mapping("list.rpushx", "RPUSHX", KEY, VALUES)
                    .returns(LENGTH, echo(KEY))
                    .route(post("/list/{key}/rpushx").compatible()),
            mapping("list.lpop", "LPOP", KEY, COUNT.withDefault("1"))
                    .returns(VALUES_RESULT, echo(KEY))
                    .route(post("/api/v1/lists/{key}/lpop"))
                    .route(post("/list/{key}/lpop").compatible()),
            mapping("list.rpop", "RPOP", KEY, COUNT.withDefault("1"))
                    .returns(VALUES_RESULT, echo(KEY))
                    .route(post("/api/v1/lists/{key}/rpop"))
                    .route(post("/list/{key}/rpop").compatible()),
            mapping("list.range", "LRANGE", KEY, START.withDefault("0"), STOP.withDefault("-1"))
                    .alias("list.lrange")
                    .returns(VALUES_RESULT, echo(KEY))
                    .route(get("/api/v1/lists/{key}"))
                    .route(get("/list/{key}/range").compatible()),
            mapping("list.len", "LLEN", KEY)
                    .alias("list.llen")
                    .returns(LENGTH, echo(KEY))
                    .route(get("/list/{key}/len").compatible()),
            mapping("list.index", "LINDEX", KEY, INDEX)
                    .alias("list.lindex")
                    .returns(VALUE_RESULT, echo(KEY), echo(INDEX))
                    .route(get("/api/v1/lists/{key}/items/{index}"))
                    .route(get("/list/{key}/index/{index}").compatible()),
            mapping("list.set", "LSET", KEY, INDEX, VALUE)
                    .alias("list.lset")
                    .returns(SUCCESS, echo(KEY), echo(INDEX))
                    .route(put("/api/v1/lists/{key}/items/{index}"))
                    .route(post("/list/{key}/set").compatible()),
            mapping("list.trim", "LTRIM", KEY, START.withDefault("0"), STOP.withDefault("-1"))
                    .alias("list.ltrim")
                    .returns(SUCCESS, echo(KEY))
                    .route(post("/api/v1/lists/{key}/trim"))
                    .route(post("/list/{key}/trim").compatible()),
            mapping("list.rem", "LREM", KEY, REMOVAL_COUNT.withDefault("0"), VALUE)
                    .alias("list.lrem")
                    .returns(REMOVED, echo(KEY))
                    .route(post("/list/{key}/rem").compatible()),
            mapping("list.insert", "LINSERT", KEY, SIDE.alias("before"), PIVOT, VALUE)
                    .alias("list.linsert")
                    .returns(LENGTH, echo(KEY))
                    .route(post("/list/{key}/insert").compatible()),
            mapping("list.pos", "LPOS", KEY, VALUE.alias("element"), option("RANK", RANK))
                    .alias("list.lpos")
                    .returns(POSITION, echo(KEY)),
            mapping("list.rpoplpush", "RPOPLPUSH", SOURCE, DESTINATION)
                    .returns(VALUE_RESULT, echo(SOURCE), echo(DESTINATION))
                    .route(post("/list/{source}/rpoplpush/{destination}").compatible()),
            mapping("list.move", "LMOVE", SOURCE, DESTINATION, FROM.withDefault("left"), TO.withDefault("right"))
                    .returns(VALUE_RESULT),
            mapping("list.blpop", "BLPOP", KEYS, TIMEOUT)
                    .returns(FOUND, KEY_RESULT.fromReplyElement(0), VALUE_RESULT.fromReplyElement(1))
                    .route(post("/api/v1/lists/blpop")),
            mapping("list.brpop", "BRPOP", KEYS, TIMEOUT)
                    .returns(FOUND, KEY_RESULT.fromReplyElement(0), VALUE_RESULT.fromReplyElement(1)),
            mapping(
                            "list.bmove",
                            "BLMOVE",
                            SOURCE,
                            DESTINATION,
                            FROM.withDefault("left"),
                            TO.withDefault("right"),
                            TIMEOUT)
                    .returns(VALUE_RESULT)
                    .route(post("/api/v1/lists/{source}/move")));

    private ListRespMappings() {}
}
