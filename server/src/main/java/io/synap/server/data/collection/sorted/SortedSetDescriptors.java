package io.synap.server.data.collection.sorted;

import static io.synap.protocol.command.RedisCommandFlag.BLOCKING;
import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;

/**
 * Declares the sorted set commands and SORT. Immutable.
 *
 * <p>{@code redisOnly} takes the Redis name, the arity, the key positions and the flags, as COMMAND INFO reports them.
 * The arity includes the command name, and a negative arity is a minimum. {@code modify} declares a write that also
 * needs read permission, and {@code take} a write that returns stored values.
 */
public final class SortedSetDescriptors {
    /** Argument 1 is numkeys, and the source keys follow it. */
    private static final KeySpec SOURCE_KEYS = KeySpec.NONE.withNumKeysAt(1);

    /** Argument 1 is the destination key, argument 2 is numkeys, and the source keys follow it. */
    private static final KeySpec DESTINATION_AND_SOURCE_KEYS = KeySpec.ONE.withNumKeysAt(2);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SORTED_SET);

    static final CommandSpec ZADD = ALL.write("sortedset.zadd", "Adds members, or changes their scores.")
            .redisOnly("ZADD", -4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec ZINCRBY = ALL.readWrite("sortedset.zincrby", "Adds to the score of a member.")
            .redisOnly("ZINCRBY", 4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec ZREM =
            ALL.write("sortedset.zrem", "Removes members.").redisOnly("ZREM", -3, KeySpec.ONE, FAST);
    static final CommandSpec ZCARD =
            ALL.read("sortedset.zcard", "Returns the number of members.").redisOnly("ZCARD", 2, KeySpec.ONE, FAST);
    static final CommandSpec ZSCORE =
            ALL.read("sortedset.zscore", "Returns the score of a member.").redisOnly("ZSCORE", 3, KeySpec.ONE, FAST);
    static final CommandSpec ZMSCORE = ALL.read("sortedset.zmscore", "Returns the scores of several members.")
            .redisOnly("ZMSCORE", -3, KeySpec.ONE, FAST);
    static final CommandSpec ZRANK = ALL.read("sortedset.zrank", "Returns the rank of a member, from the lowest score.")
            .redisOnly("ZRANK", -3, KeySpec.ONE, FAST);
    static final CommandSpec ZREVRANK = ALL.read(
                    "sortedset.zrevrank", "Returns the rank of a member, from the highest score.")
            .redisOnly("ZREVRANK", -3, KeySpec.ONE, FAST);
    static final CommandSpec ZRANDMEMBER =
            ALL.read("sortedset.zrandmember", "Returns random members.").redisOnly("ZRANDMEMBER", -2, KeySpec.ONE);
    static final CommandSpec ZSCAN = ALL.read(
                    "sortedset.zscan", "Returns some members with their scores, and a cursor for more.")
            .redisOnly("ZSCAN", -3, KeySpec.ONE);
    static final CommandSpec ZCOUNT = ALL.read("sortedset.zcount", "Counts the members between two scores.")
            .redisOnly("ZCOUNT", 4, KeySpec.ONE, FAST);
    static final CommandSpec ZLEXCOUNT = ALL.read("sortedset.zlexcount", "Counts the members between two strings.")
            .redisOnly("ZLEXCOUNT", 4, KeySpec.ONE, FAST);
    static final CommandSpec ZRANGE = ALL.read(
                    "sortedset.zrange", "Returns the members between two ranks, scores or strings.")
            .redisOnly("ZRANGE", -4, KeySpec.ONE);
    static final CommandSpec ZREVRANGE = ALL.read(
                    "sortedset.zrevrange", "Returns the members between two ranks, from the highest score.")
            .redisOnly("ZREVRANGE", -4, KeySpec.ONE);
    static final CommandSpec ZRANGEBYSCORE = ALL.read(
                    "sortedset.zrangebyscore", "Returns the members between two scores.")
            .redisOnly("ZRANGEBYSCORE", -4, KeySpec.ONE);
    static final CommandSpec ZREVRANGEBYSCORE = ALL.read(
                    "sortedset.zrevrangebyscore", "Returns the members between two scores, from the highest.")
            .redisOnly("ZREVRANGEBYSCORE", -4, KeySpec.ONE);
    static final CommandSpec ZRANGEBYLEX = ALL.read("sortedset.zrangebylex", "Returns the members between two strings.")
            .redisOnly("ZRANGEBYLEX", -4, KeySpec.ONE);
    static final CommandSpec ZREVRANGEBYLEX = ALL.read(
                    "sortedset.zrevrangebylex", "Returns the members between two strings, from the last.")
            .redisOnly("ZREVRANGEBYLEX", -4, KeySpec.ONE);
    static final CommandSpec ZRANGESTORE = ALL.readWrite(
                    "sortedset.zrangestore", "Stores a range of members under another key.")
            .redisOnly("ZRANGESTORE", -5, KeySpec.TWO, DENYOOM);
    static final CommandSpec ZREMRANGEBYRANK = ALL.write(
                    "sortedset.zremrangebyrank", "Removes the members between two ranks.")
            .redisOnly("ZREMRANGEBYRANK", 4, KeySpec.ONE);
    static final CommandSpec ZREMRANGEBYSCORE = ALL.write(
                    "sortedset.zremrangebyscore", "Removes the members between two scores.")
            .redisOnly("ZREMRANGEBYSCORE", 4, KeySpec.ONE);
    static final CommandSpec ZREMRANGEBYLEX = ALL.write(
                    "sortedset.zremrangebylex", "Removes the members between two strings.")
            .redisOnly("ZREMRANGEBYLEX", 4, KeySpec.ONE);
    static final CommandSpec ZPOPMIN = ALL.writeReturningData(
                    "sortedset.zpopmin", "Removes and returns the members with the lowest scores.")
            .redisOnly("ZPOPMIN", -2, KeySpec.ONE, FAST);
    static final CommandSpec ZPOPMAX = ALL.writeReturningData(
                    "sortedset.zpopmax", "Removes and returns the members with the highest scores.")
            .redisOnly("ZPOPMAX", -2, KeySpec.ONE, FAST);
    static final CommandSpec ZMPOP = ALL.writeReturningData(
                    "sortedset.zmpop", "Removes and returns members of the first sorted set that exists.")
            .redisOnly("ZMPOP", -4, KeySpec.NONE.withNumKeysAt(1));
    static final CommandSpec BZPOPMIN = ALL.writeReturningData(
                    "sortedset.zbpopmin", "Waits for a member, and removes and returns the one with the lowest score.")
            .redisOnly("BZPOPMIN", -3, KeySpec.ALL_BUT_LAST, BLOCKING, FAST);
    static final CommandSpec BZPOPMAX = ALL.writeReturningData(
                    "sortedset.zbpopmax", "Waits for a member, and removes and returns the one with the highest score.")
            .redisOnly("BZPOPMAX", -3, KeySpec.ALL_BUT_LAST, BLOCKING, FAST);
    static final CommandSpec BZMPOP = ALL.writeReturningData(
                    "sortedset.zbmpop", "Waits for one of several sorted sets, and removes and returns members of it.")
            .redisOnly("BZMPOP", -5, KeySpec.NONE.withNumKeysAt(2), BLOCKING);
    static final CommandSpec ZUNION = ALL.read(
                    "sortedset.zunion", "Returns the members that are in any of several keys.")
            .redisOnly("ZUNION", -3, SOURCE_KEYS);
    static final CommandSpec ZINTER = ALL.read(
                    "sortedset.zinter", "Returns the members that are in all of several keys.")
            .redisOnly("ZINTER", -3, SOURCE_KEYS);
    static final CommandSpec ZDIFF = ALL.read(
                    "sortedset.zdiff", "Returns the members that are only in the first of several keys.")
            .redisOnly("ZDIFF", -3, SOURCE_KEYS);
    static final CommandSpec ZINTERCARD = ALL.read(
                    "sortedset.zintercard", "Counts the members that are in all of several keys.")
            .redisOnly("ZINTERCARD", -3, SOURCE_KEYS);
    static final CommandSpec ZUNIONSTORE = ALL.readWrite(
                    "sortedset.zunionstore", "Stores the members that are in any of several keys.")
            .redisOnly("ZUNIONSTORE", -4, DESTINATION_AND_SOURCE_KEYS, DENYOOM);
    static final CommandSpec ZINTERSTORE = ALL.readWrite(
                    "sortedset.zinterstore", "Stores the members that are in all of several keys.")
            .redisOnly("ZINTERSTORE", -4, DESTINATION_AND_SOURCE_KEYS, DENYOOM);
    static final CommandSpec ZDIFFSTORE = ALL.readWrite(
                    "sortedset.zdiffstore", "Stores the members that are only in the first of several keys.")
            .redisOnly("ZDIFFSTORE", -4, DESTINATION_AND_SOURCE_KEYS, DENYOOM);
    static final CommandSpec SORT = ALL.withFamily(CommandFamily.KEY)
            .writeReturningData("key.sort", "Sorts a list, set or sorted set, and returns or stores the result.")
            .redisOnly("SORT", -2, KeySpec.ONE.withStoreOptionFrom(2), DENYOOM)
            .with(CommandTrait.DANGEROUS);
    static final CommandSpec SORT_RO = ALL.withFamily(CommandFamily.KEY)
            .read("key.sort_ro", "Sorts a list, set or sorted set, and returns the result.")
            .redisOnly("SORT_RO", -2, KeySpec.ONE)
            .with(CommandTrait.DANGEROUS);

    private SortedSetDescriptors() {}
}
