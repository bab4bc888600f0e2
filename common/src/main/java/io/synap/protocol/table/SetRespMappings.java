package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.table.CommonCollectionFields.ADDED;
import static io.synap.protocol.table.CommonCollectionFields.COUNT;
import static io.synap.protocol.table.CommonCollectionFields.COUNT_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.DESTINATION;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.KEYS;
import static io.synap.protocol.table.CommonCollectionFields.MEMBER;
import static io.synap.protocol.table.CommonCollectionFields.MEMBERS;
import static io.synap.protocol.table.CommonCollectionFields.MEMBERS_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.METADATA;
import static io.synap.protocol.table.CommonCollectionFields.REMOVED;
import static io.synap.protocol.table.CommonCollectionFields.SCAN_OPTIONS;
import static io.synap.protocol.table.CommonCollectionFields.SOURCE;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.mapping;

import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/** Maps the JSON commands on sets to Redis commands. Immutable. */
final class SetRespMappings {
    private static final Result CARDINALITY =
            RespReplyConversion.INTEGER.named("cardinality", "The number of members.");
    private static final Result IS_MEMBER =
            RespReplyConversion.FLAG.named("is_member", "Whether the set has the member.");
    private static final Result RESULTS =
            RespReplyConversion.FLAGS.named("results", "Whether the set has each member.");
    private static final Result MOVED = RespReplyConversion.FLAG.named("moved", "Whether the source had the member.");

    static final List<RespCommandMapping> ALL = List.of(
            mapping("set.add", "SADD", KEY, MEMBERS)
                    .returns(ADDED, echo(KEY))
                    .route(post("/api/v1/sets/{key}/members"))
                    .route(post("/set/{key}/add").compatible()),
            mapping("set.rem", "SREM", KEY, MEMBERS)
                    .returns(REMOVED, echo(KEY))
                    .route(post("/api/v1/sets/{key}/remove"))
                    .route(post("/set/{key}/rem").compatible()),
            mapping("set.ismember", "SISMEMBER", KEY, MEMBER)
                    .returns(IS_MEMBER, echo(KEY))
                    .route(get("/api/v1/sets/{key}/members/{member}"))
                    .route(post("/set/{key}/ismember").compatible()),
            mapping("set.mismember", "SMISMEMBER", KEY, MEMBERS).returns(RESULTS),
            mapping("set.members", "SMEMBERS", KEY)
                    .returns(MEMBERS_RESULT, echo(KEY))
                    .route(get("/api/v1/sets/{key}"))
                    .route(get("/set/{key}/members").compatible()),
            mapping("set.card", "SCARD", KEY)
                    .alias("set.size")
                    .returns(
                            RespReplyConversion.INTEGER.named("size", "The number of members."),
                            CARDINALITY,
                            COUNT_RESULT,
                            echo(KEY))
                    .route(get("/set/{key}/card").compatible()),
            mapping("set.pop", "SPOP", KEY, COUNT.withDefault("1"))
                    .returns(MEMBERS_RESULT, echo(KEY))
                    .route(post("/set/{key}/pop").compatible()),
            mapping("set.randmember", "SRANDMEMBER", KEY, COUNT.withDefault("1"))
                    .returns(MEMBERS_RESULT, echo(KEY))
                    .route(get("/set/{key}/randmember").compatible()),
            mapping("set.move", "SMOVE", SOURCE, DESTINATION, MEMBER)
                    .returns(MOVED, echo(SOURCE), echo(DESTINATION))
                    .route(post("/set/{source}/move/{destination}").compatible()),
            mapping("set.scan", "SSCAN", KEY)
                    .appendArguments(SCAN_OPTIONS)
                    .returns(
                            RespReplyConversion.VALUES
                                    .named("data", "The members.")
                                    .fromReplyElement(1),
                            METADATA.fromReplyElement(0))
                    .route(get("/api/v1/sets/{key}/members")),
            mapping("set.inter", "SINTER", KEYS)
                    .returns(MEMBERS_RESULT)
                    .route(post("/set/inter").compatible()),
            mapping("set.union", "SUNION", KEYS)
                    .returns(MEMBERS_RESULT)
                    .route(post("/set/union").compatible()),
            mapping("set.diff", "SDIFF", KEYS)
                    .returns(MEMBERS_RESULT)
                    .route(post("/set/diff").compatible()),
            mapping("set.interstore", "SINTERSTORE", DESTINATION, KEYS).returns(CARDINALITY, echo(DESTINATION)),
            mapping("set.unionstore", "SUNIONSTORE", DESTINATION, KEYS).returns(CARDINALITY, echo(DESTINATION)),
            mapping("set.diffstore", "SDIFFSTORE", DESTINATION, KEYS).returns(CARDINALITY, echo(DESTINATION)));

    private SetRespMappings() {}
}
