package io.synap.server.data.collection.sorted;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on sorted sets, and SORT. Immutable. */
public final class SortedSetDescriptors {
    private static final KeySpec SOURCES = KeySpec.NONE.counted(1);
    private static final KeySpec STORED = KeySpec.ONE.counted(2);

    public static final List<CommandSpec> ALL = List.of(
            write("add", "Adds members, or changes their scores.").redis("ZADD", -4, KeySpec.ONE, DENYOOM, FAST),
            take("incrby", "Adds to the score of a member.").redis("ZINCRBY", 4, KeySpec.ONE, DENYOOM, FAST),
            write("rem", "Removes members.").redis("ZREM", -3, KeySpec.ONE, FAST),
            read("card", "Returns the number of members.").redis("ZCARD", 2, KeySpec.ONE, FAST),
            read("score", "Returns the score of a member.").redis("ZSCORE", 3, KeySpec.ONE, FAST),
            read("mscore", "Returns the scores of several members.").redis("ZMSCORE", -3, KeySpec.ONE, FAST),
            read("rank", "Returns the rank of a member, from the lowest score.").redis("ZRANK", -3, KeySpec.ONE, FAST),
            read("revrank", "Returns the rank of a member, from the highest score.")
                    .redis("ZREVRANK", -3, KeySpec.ONE, FAST),
            read("randmember", "Returns random members.").redis("ZRANDMEMBER", -2, KeySpec.ONE),
            read("scan", "Returns some members with their scores, and a cursor for more.")
                    .redis("ZSCAN", -3, KeySpec.ONE),
            read("count", "Counts the members between two scores.").redis("ZCOUNT", 4, KeySpec.ONE, FAST),
            read("lexcount", "Counts the members between two strings.").redis("ZLEXCOUNT", 4, KeySpec.ONE, FAST),
            read("range", "Returns the members between two ranks, scores or strings.")
                    .redis("ZRANGE", -4, KeySpec.ONE),
            read("revrange", "Returns the members between two ranks, from the highest score.")
                    .redis("ZREVRANGE", -4, KeySpec.ONE),
            read("rangebyscore", "Returns the members between two scores.").redis("ZRANGEBYSCORE", -4, KeySpec.ONE),
            read("revrangebyscore", "Returns the members between two scores, from the highest.")
                    .redis("ZREVRANGEBYSCORE", -4, KeySpec.ONE),
            read("rangebylex", "Returns the members between two strings.").redis("ZRANGEBYLEX", -4, KeySpec.ONE),
            read("revrangebylex", "Returns the members between two strings, from the last.")
                    .redis("ZREVRANGEBYLEX", -4, KeySpec.ONE),
            take("rangestore", "Stores a range of members under another key.")
                    .redis("ZRANGESTORE", -5, KeySpec.TWO, DENYOOM),
            write("remrangebyrank", "Removes the members between two ranks.").redis("ZREMRANGEBYRANK", 4, KeySpec.ONE),
            write("remrangebyscore", "Removes the members between two scores.")
                    .redis("ZREMRANGEBYSCORE", 4, KeySpec.ONE),
            write("remrangebylex", "Removes the members between two strings.").redis("ZREMRANGEBYLEX", 4, KeySpec.ONE),
            take("popmin", "Removes and returns the members with the lowest scores.")
                    .redis("ZPOPMIN", -2, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("popmax", "Removes and returns the members with the highest scores.")
                    .redis("ZPOPMAX", -2, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("mpop", "Removes and returns members of the first sorted set that exists.")
                    .redis("ZMPOP", -4, KeySpec.NONE.counted(1))
                    .with(CommandTrait.RETURNS_DATA),
            take("bpopmin", "Waits for a member, and removes and returns the one with the lowest score.")
                    .redis("BZPOPMIN", -3, KeySpec.ALL_BUT_LAST, BLOCKING, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("bpopmax", "Waits for a member, and removes and returns the one with the highest score.")
                    .redis("BZPOPMAX", -3, KeySpec.ALL_BUT_LAST, BLOCKING, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("bmpop", "Waits for one of several sorted sets, and removes and returns members of it.")
                    .redis("BZMPOP", -5, KeySpec.NONE.counted(2), BLOCKING)
                    .with(CommandTrait.RETURNS_DATA),
            read("union", "Returns the members that are in any of several keys.")
                    .redis("ZUNION", -3, SOURCES),
            read("inter", "Returns the members that are in all of several keys.")
                    .redis("ZINTER", -3, SOURCES),
            read("diff", "Returns the members that are only in the first of several keys.")
                    .redis("ZDIFF", -3, SOURCES),
            read("intercard", "Counts the members that are in all of several keys.")
                    .redis("ZINTERCARD", -3, SOURCES),
            take("unionstore", "Stores the members that are in any of several keys.")
                    .redis("ZUNIONSTORE", -4, STORED, DENYOOM),
            take("interstore", "Stores the members that are in all of several keys.")
                    .redis("ZINTERSTORE", -4, STORED, DENYOOM),
            take("diffstore", "Stores the members that are only in the first of several keys.")
                    .redis("ZDIFFSTORE", -4, STORED, DENYOOM),
            CommandSpec.write(
                            CommandFamily.KEY,
                            "key.sort",
                            "Sorts a list, set or sorted set, and returns or stores the result.")
                    .unnamed()
                    .needs(Permission.READ, Permission.WRITE)
                    .with(CommandTrait.RETURNS_DATA, CommandTrait.DANGEROUS)
                    .redis("SORT", -2, KeySpec.ONE.storing(2), DENYOOM),
            CommandSpec.read(
                            CommandFamily.KEY,
                            "key.sort_ro",
                            "Sorts a list, set or sorted set, and returns the result.")
                    .unnamed()
                    .with(CommandTrait.DANGEROUS)
                    .redis("SORT_RO", -2, KeySpec.ONE));

    private SortedSetDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.SORTED_SET, "sortedset.z" + verb, summary)
                .unnamed();
    }

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(String verb, String summary) {
        return write(verb, summary).needs(Permission.READ, Permission.WRITE);
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.SORTED_SET, "sortedset.z" + verb, summary)
                .unnamed();
    }
}
