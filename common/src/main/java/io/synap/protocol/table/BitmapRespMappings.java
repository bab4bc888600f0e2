package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommandRoute.put;
import static io.synap.protocol.table.CommonCollectionFields.ADDED;
import static io.synap.protocol.table.CommonCollectionFields.DESTINATION;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.KEYS;
import static io.synap.protocol.table.CommonCollectionFields.LENGTH;
import static io.synap.protocol.table.CommonCollectionFields.START;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.ifGiven;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/** Maps the JSON commands on bitmaps and HyperLogLogs to Redis commands. Immutable. */
final class BitmapRespMappings {
    private static final Argument OFFSET = RespArgumentType.INTEGER.named("offset", "The position of the bit.");
    private static final Argument VALUE = RespArgumentType.INTEGER.named("value", "The bit: 0 or 1.");
    private static final Argument END =
            RespArgumentType.INTEGER.named("end", "The last position; a negative number counts from the end.");
    private static final Argument UNIT = RespArgumentType.choice(
            "unit",
            "What start and end count. If it is absent: bit, but byte for the route /api/v1/bitmaps/{key}.",
            "byte",
            "bit");

    private static final Result COUNT =
            RespReplyConversion.INTEGER.named("count", "The estimated number of different elements.");
    private static final Argument ELEMENTS =
            RespArgumentType.OCTETS.named("elements", "The elements. An array of numbers stands for these bytes.");
    private static final Argument TTL_SECS = RespArgumentType.INTEGER
            .named("ttl_secs", "The time to live of the key, in seconds.")
            .superseded();
    private static final Argument TTL_MS = RespArgumentType.INTEGER.named("ttl_ms", "The time to live of the key.");
    private static final Argument ELEMENT_TYPE = RespArgumentType.choice(
                    "type",
                    "With json each element is its JSON text, also a string or an array of numbers.",
                    "auto",
                    "json")
            .withDefault("auto");
    private static final Argument SOURCES =
            RespArgumentType.KEYS.named("sources", "The keys to add to the destination.");
    private static final Result POSITION = RespReplyConversion.POSITION.named(
            "position", "The position of the first such bit; null if there is none.");
    private static final Argument OPERATION =
            RespArgumentType.choice("operation", "The operation.", "and", "or", "xor", "not");
    private static final Argument SOURCE_KEYS = RespArgumentType.KEYS.named("source_keys", "The keys to combine.");
    private static final Argument OPERATIONS = RespArgumentType.OPERATIONS.named(
            "operations",
            "Each has operation (get, set, incrby), offset, width, and perhaps signed, value, increment and overflow"
                    + " (wrap, sat, fail).");
    private static final Result RESULTS = RespReplyConversion.VALUES.named(
            "results", "The result of each operation; null after an overflow with fail.");
    private static final Part RANGE = ifGiven(START.withDefault("0"), END.withDefault("-1"), UNIT.withDefault("bit"));

    static final List<RespCommandMapping> ALL = List.of(
            mapping("hyperloglog.pfadd", "PFADD", KEY, ifGiven(ELEMENTS), new RespCommandMapping.Modifier(ELEMENT_TYPE))
                    .then(ifGiven(word("EXPIRE"), KEY, TTL_SECS))
                    .then(ifGiven(word("PEXPIRE"), KEY, TTL_MS))
                    .returns(ADDED, echo(KEY))
                    .route(post("/api/v1/hyperloglogs/{key}"))
                    .route(post("/hyperloglog/{key}/pfadd").compatible()),
            mapping("hyperloglog.pfcount", "PFCOUNT", KEY, ifGiven(KEYS))
                    .returns(COUNT, echo(KEY))
                    .route(get("/api/v1/hyperloglogs/{key}"))
                    .route(get("/hyperloglog/{key}/pfcount").compatible()),
            mapping("hyperloglog.pfmerge", "PFMERGE", DESTINATION, SOURCES)
                    .then(word("PFCOUNT"), DESTINATION)
                    .returns(COUNT, echo(DESTINATION))
                    .route(post("/hyperloglog/{destination}/pfmerge").compatible()),
            mapping("bitmap.setbit", "SETBIT", KEY, OFFSET, VALUE)
                    .returns(
                            RespReplyConversion.INTEGER.named("old_value", "The previous bit."),
                            echo(KEY),
                            echo(OFFSET))
                    .route(put("/api/v1/bitmaps/{key}/bits/{offset}"))
                    .route(post("/bitmap/{key}/setbit").compatible()),
            mapping("bitmap.getbit", "GETBIT", KEY, OFFSET)
                    .returns(RespReplyConversion.INTEGER.named("value", "The bit: 0 or 1."), echo(KEY), echo(OFFSET))
                    .route(get("/api/v1/bitmaps/{key}/bits/{offset}"))
                    .route(get("/bitmap/{key}/getbit/{offset}").compatible()),
            mapping("bitmap.bitcount", "BITCOUNT", KEY, RANGE)
                    .returns(RespReplyConversion.INTEGER.named("count", "The number of bits that are 1."), echo(KEY))
                    .route(get("/api/v1/bitmaps/{key}"))
                    .route(get("/bitmap/{key}/bitcount").compatible()),
            mapping("bitmap.bitpos", "BITPOS", KEY, VALUE, RANGE)
                    .returns(POSITION, echo(KEY))
                    .route(get("/bitmap/{key}/bitpos").compatible()),
            mapping("bitmap.bitop", "BITOP", OPERATION, DESTINATION, SOURCE_KEYS)
                    .returns(LENGTH, echo(DESTINATION))
                    .route(post("/bitmap/{destination}/bitop").compatible()),
            mapping("bitmap.bitfield", "BITFIELD", KEY, OPERATIONS)
                    .returns(RESULTS, echo(KEY))
                    .route(post("/bitmap/{key}/bitfield").compatible()));

    private BitmapRespMappings() {}
}
