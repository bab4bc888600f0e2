package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.table.CommonCollectionFields.ADDED;
import static io.synap.protocol.table.CommonCollectionFields.CH;
import static io.synap.protocol.table.CommonCollectionFields.COUNT;
import static io.synap.protocol.table.CommonCollectionFields.COUNT_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.DESTINATION;
import static io.synap.protocol.table.CommonCollectionFields.FOUND;
import static io.synap.protocol.table.CommonCollectionFields.GETALL_COUNT;
import static io.synap.protocol.table.CommonCollectionFields.INCREMENT;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.KEYS;
import static io.synap.protocol.table.CommonCollectionFields.KEY_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.MEMBER;
import static io.synap.protocol.table.CommonCollectionFields.MEMBERS;
import static io.synap.protocol.table.CommonCollectionFields.MEMBERS_RESULT;
import static io.synap.protocol.table.CommonCollectionFields.METADATA;
import static io.synap.protocol.table.CommonCollectionFields.NX;
import static io.synap.protocol.table.CommonCollectionFields.REMOVED;
import static io.synap.protocol.table.CommonCollectionFields.SCAN_OPTIONS;
import static io.synap.protocol.table.CommonCollectionFields.START;
import static io.synap.protocol.table.CommonCollectionFields.STOP;
import static io.synap.protocol.table.CommonCollectionFields.XX;
import static io.synap.protocol.table.RespCommandMapping.TIMEOUT;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.ifGiven;
import static io.synap.protocol.table.RespCommandMapping.lengthOf;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.option;
import static io.synap.protocol.table.RespCommandMapping.withoutEffect;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/**
 * Maps the JSON commands on sorted sets to Redis commands. Immutable.
 *
 * <p>Each {@code mapping} names the JSON command, the Redis command and its arguments. {@code returns} lists the
 * response fields, where {@code from(n)} reads element n of the Redis reply. {@code at} adds an HTTP route; a
 * {@code compatible()} route belongs to the hivellm/synap-compatible API.
 */
final class SortedSetRespMappings {
    private static final FieldSchema SCORED_MEMBER = type(
            "ScoredMember",
            any("member", "The member."),
            any("score", "The score: a number, \"inf\" or \"-inf\". It is null for a member that is absent."));

    private static final Argument MIN = RespArgumentType.NUMBER
            .named("min", "The lowest score, such as 5, \"(5\" to exclude it, or \"-inf\".")
            .withDefault("-inf");
    private static final Argument MAX = RespArgumentType.NUMBER
            .named("max", "The highest score, such as 5, \"(5\" to exclude it, or \"inf\".")
            .withDefault("inf");
    private static final Argument OFFSET = RespArgumentType.INTEGER.named("offset", "The number of members to skip.");
    private static final Argument WEIGHTS =
            RespArgumentType.NUMBERS.named("weights", "A factor for the scores of each key.");
    private static final Argument AGGREGATE = RespArgumentType.choice(
            "aggregate", "How the scores of a member are combined; sum if it is absent.", "sum", "min", "max");

    private static final Result SCORE = RespReplyConversion.NUMBER.named(
            "score", "The score: a number, \"inf\" or \"-inf\". It is null for a member that is absent.");
    private static final Result RANK =
            RespReplyConversion.POSITION.named("rank", "The position, from 0; null if the member is absent.");
    private static final Result ZRANGE_MEMBERS =
            RespReplyConversion.SCORED.named("members", arrayOf(SCORED_MEMBER), "The members with their scores.");
    private static final Result MEMBER_RESULT = RespReplyConversion.VALUE.named("member", "The member.");
    private static final Argument NEW_SCORE =
            RespArgumentType.NUMBER.named("score", "The score: a number, \"inf\" or \"-inf\".");
    private static final Argument SCORED_MEMBERS = RespArgumentType.SCORED.named(
            "members", "Objects with member and score, or only members if scores is given.");
    private static final Argument LEX_MIN = RespArgumentType.VALUE.named(
            "min", "The first member: \"[a\" includes it, \"(a\" excludes it, and \"-\" is the start.");
    private static final Argument LEX_MAX =
            RespArgumentType.VALUE.named("max", "The last member, in the same form; \"+\" is the end.");
    private static final Result DATA =
            RespReplyConversion.SCORED.named("data", arrayOf(SCORED_MEMBER), "The members with their scores.");
    private static final Part LIMIT_CLAUSE = ifGiven(word("LIMIT"), OFFSET.withDefault("0"), COUNT.withDefault("-1"));
    private static final List<Part> WEIGHTED_KEYS =
            List.of(lengthOf(KEYS), KEYS, option("WEIGHTS", WEIGHTS), option("AGGREGATE", AGGREGATE));
    private static final RespCommandMapping.Part WITHSCORES_FLAG = withoutEffect("withscores", JsonType.BOOLEAN);

    static final List<RespCommandMapping> ALL = List.of(
            mapping(
                            "sortedset.zadd",
                            "ZADD",
                            KEY,
                            NX,
                            XX,
                            RespArgumentType.FLAG.named("gt", "Change a score only if it becomes higher."),
                            RespArgumentType.FLAG.named("lt", "Change a score only if it becomes lower."),
                            CH,
                            ifGiven(NEW_SCORE, MEMBER),
                            ifGiven(SCORED_MEMBERS))
                    .returns(ADDED, echo(KEY))
                    .route(post("/api/v1/sorted-sets/{key}/members"))
                    .route(post("/sortedset/{key}/zadd").compatible()),
            mapping("sortedset.zincrby", "ZINCRBY", KEY, INCREMENT.alias("score"), MEMBER)
                    .returns(SCORE, echo(KEY))
                    .route(post("/api/v1/sorted-sets/{key}/members/{member}/incr"))
                    .route(post("/sortedset/{key}/zincrby").compatible()),
            mapping("sortedset.zrem", "ZREM", KEY, MEMBERS)
                    .returns(REMOVED, echo(KEY))
                    .route(post("/api/v1/sorted-sets/{key}/remove"))
                    .route(post("/sortedset/{key}/zrem").compatible()),
            mapping("sortedset.zcard", "ZCARD", KEY)
                    .returns(COUNT_RESULT, echo(KEY))
                    .route(get("/sortedset/{key}/zcard").compatible()),
            mapping("sortedset.zscore", "ZSCORE", KEY, MEMBER)
                    .returns(SCORE, echo(KEY), echo(MEMBER))
                    .route(get("/api/v1/sorted-sets/{key}/members/{member}"))
                    .route(get("/sortedset/{key}/{member}/zscore").compatible()),
            mapping("sortedset.zmscore", "ZMSCORE", KEY, MEMBERS)
                    .returns(RespReplyConversion.VALUES.named("scores", "The score of each member."), echo(KEY))
                    .route(post("/sortedset/{key}/zmscore").compatible()),
            mapping("sortedset.zrank", "ZRANK", KEY, MEMBER)
                    .returns(RANK, echo(KEY), echo(MEMBER))
                    .route(get("/sortedset/{key}/{member}/zrank").compatible()),
            mapping("sortedset.zrevrank", "ZREVRANK", KEY, MEMBER)
                    .returns(RANK, echo(KEY), echo(MEMBER))
                    .route(get("/sortedset/{key}/{member}/zrevrank").compatible()),
            mapping("sortedset.zcount", "ZCOUNT", KEY, MIN, MAX)
                    .returns(COUNT_RESULT, echo(KEY))
                    .route(get("/sortedset/{key}/zcount").compatible()),
            mapping(
                            "sortedset.zrange",
                            "ZRANGE",
                            KEY,
                            START.withDefault("0"),
                            STOP.withDefault("-1"),
                            word("WITHSCORES"),
                            WITHSCORES_FLAG)
                    .returns(ZRANGE_MEMBERS, echo(KEY))
                    .route(get("/api/v1/sorted-sets/{key}"))
                    .route(get("/sortedset/{key}/zrange").compatible()),
            mapping(
                            "sortedset.zrevrange",
                            "ZREVRANGE",
                            KEY,
                            START.withDefault("0"),
                            STOP.withDefault("-1"),
                            word("WITHSCORES"),
                            WITHSCORES_FLAG)
                    .returns(ZRANGE_MEMBERS, echo(KEY))
                    .route(get("/sortedset/{key}/zrevrange").compatible()),
            mapping(
                            "sortedset.zrangebyscore",
                            "ZRANGEBYSCORE",
                            KEY,
                            MIN,
                            MAX,
                            word("WITHSCORES"),
                            LIMIT_CLAUSE,
                            WITHSCORES_FLAG)
                    .returns(ZRANGE_MEMBERS, echo(KEY))
                    .route(get("/api/v1/sorted-sets/{key}/members").paginating("members"))
                    .route(get("/sortedset/{key}/zrangebyscore").compatible()),
            mapping("sortedset.zrevrangebyscore", "ZREVRANGEBYSCORE", KEY, MAX, MIN, word("WITHSCORES"), LIMIT_CLAUSE)
                    .returns(ZRANGE_MEMBERS, echo(KEY)),
            mapping(
                            "sortedset.zrangebylex",
                            "ZRANGEBYLEX",
                            KEY,
                            LEX_MIN.withDefault("-"),
                            LEX_MAX.withDefault("+"),
                            LIMIT_CLAUSE)
                    .returns(MEMBERS_RESULT, echo(KEY)),
            mapping("sortedset.zrandmember", "ZRANDMEMBER", KEY, COUNT.withDefault("1"), word("WITHSCORES"))
                    .returns(ZRANGE_MEMBERS, echo(KEY)),
            mapping("sortedset.zscan", "ZSCAN", KEY)
                    .appendArguments(SCAN_OPTIONS)
                    .returns(DATA.fromReplyElement(1), METADATA.fromReplyElement(0)),
            mapping("sortedset.zpopmin", "ZPOPMIN", KEY, COUNT.withDefault("1"))
                    .returns(ZRANGE_MEMBERS, GETALL_COUNT, echo(KEY))
                    .route(post("/api/v1/sorted-sets/{key}/popmin"))
                    .route(post("/sortedset/{key}/zpopmin").compatible()),
            mapping("sortedset.zpopmax", "ZPOPMAX", KEY, COUNT.withDefault("1"))
                    .returns(ZRANGE_MEMBERS, GETALL_COUNT, echo(KEY))
                    .route(post("/sortedset/{key}/zpopmax").compatible()),
            mapping("sortedset.bzpopmin", "BZPOPMIN", KEYS, TIMEOUT)
                    .returns(
                            FOUND,
                            KEY_RESULT.fromReplyElement(0),
                            MEMBER_RESULT.fromReplyElement(1),
                            SCORE.fromReplyElement(2)),
            mapping("sortedset.bzpopmax", "BZPOPMAX", KEYS, TIMEOUT)
                    .returns(
                            FOUND,
                            KEY_RESULT.fromReplyElement(0),
                            MEMBER_RESULT.fromReplyElement(1),
                            SCORE.fromReplyElement(2)),
            mapping("sortedset.zremrangebyrank", "ZREMRANGEBYRANK", KEY, START, STOP)
                    .returns(REMOVED, echo(KEY))
                    .route(post("/sortedset/{key}/zremrangebyrank").compatible()),
            mapping("sortedset.zremrangebyscore", "ZREMRANGEBYSCORE", KEY, MIN, MAX)
                    .returns(REMOVED, echo(KEY))
                    .route(post("/sortedset/{key}/zremrangebyscore").compatible()),
            mapping("sortedset.zinterstore", "ZINTERSTORE", DESTINATION)
                    .appendArguments(WEIGHTED_KEYS)
                    .returns(COUNT_RESULT, echo(DESTINATION))
                    .route(post("/sortedset/zinterstore").compatible()),
            mapping("sortedset.zunionstore", "ZUNIONSTORE", DESTINATION)
                    .appendArguments(WEIGHTED_KEYS)
                    .returns(COUNT_RESULT, echo(DESTINATION))
                    .route(post("/sortedset/zunionstore").compatible()),
            mapping("sortedset.zdiffstore", "ZDIFFSTORE", DESTINATION, lengthOf(KEYS), KEYS)
                    .returns(COUNT_RESULT, echo(DESTINATION))
                    .route(post("/sortedset/zdiffstore").compatible()));

    private SortedSetRespMappings() {}
}
