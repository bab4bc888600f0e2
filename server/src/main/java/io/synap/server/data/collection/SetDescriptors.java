package io.synap.server.data.collection;

import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;

/**
 * Declares the set commands. The number after a Redis name is its arity as in COMMAND INFO; a negative one is a
 * minimum. Immutable.
 */
public final class SetDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SET);

    static final CommandSpec SADD =
            ALL.write("set.add", "Adds members.").redisOnly("SADD", -3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec SREM = ALL.write("set.rem", "Removes members.").redisOnly("SREM", -3, KeySpec.ONE, FAST);
    static final CommandSpec SPOP = ALL.writeReturningData("set.pop", "Removes random members and returns them.")
            .redisOnly("SPOP", -2, KeySpec.ONE, FAST);
    static final CommandSpec SMOVE = ALL.readWrite("set.move", "Moves a member to another set.")
            .redisOnly("SMOVE", 4, KeySpec.TWO, FAST)
            .with(CommandTrait.NEEDS_DISK);
    static final CommandSpec SCARD =
            ALL.read("set.card", "Returns the number of members.").redisOnly("SCARD", 2, KeySpec.ONE, FAST);
    static final CommandSpec SISMEMBER = ALL.read("set.ismember", "Returns whether a set has a member.")
            .redisOnly("SISMEMBER", 3, KeySpec.ONE, FAST);
    static final CommandSpec SMISMEMBER = ALL.read("set.mismember", "Returns which of several members a set has.")
            .redisOnly("SMISMEMBER", -3, KeySpec.ONE, FAST);
    static final CommandSpec SMEMBERS =
            ALL.read("set.members", "Returns all members.").redisOnly("SMEMBERS", 2, KeySpec.ONE);
    static final CommandSpec SRANDMEMBER =
            ALL.read("set.randmember", "Returns random members.").redisOnly("SRANDMEMBER", -2, KeySpec.ONE);
    static final CommandSpec SSCAN =
            ALL.read("set.scan", "Returns some members, and a cursor for more.").redisOnly("SSCAN", -3, KeySpec.ONE);
    static final CommandSpec SINTER =
            ALL.read("set.inter", "Returns the members that all sets have.").redisOnly("SINTER", -2, KeySpec.ALL);
    static final CommandSpec SINTERCARD = ALL.read("set.intercard", "Returns the number of members that all sets have.")
            .redisOnly("SINTERCARD", -3, KeySpec.NONE.withNumKeysAt(1));
    static final CommandSpec SUNION =
            ALL.read("set.union", "Returns the members of any of the sets.").redisOnly("SUNION", -2, KeySpec.ALL);
    static final CommandSpec SDIFF = ALL.read("set.diff", "Returns the members that only the first set has.")
            .redisOnly("SDIFF", -2, KeySpec.ALL);
    static final CommandSpec SINTERSTORE = ALL.readWrite("set.interstore", "Stores the members that all sets have.")
            .redisOnly("SINTERSTORE", -3, KeySpec.ALL, DENYOOM);
    static final CommandSpec SUNIONSTORE = ALL.readWrite("set.unionstore", "Stores the members of any of the sets.")
            .redisOnly("SUNIONSTORE", -3, KeySpec.ALL, DENYOOM);
    static final CommandSpec SDIFFSTORE = ALL.readWrite(
                    "set.diffstore", "Stores the members that only the first set has.")
            .redisOnly("SDIFFSTORE", -3, KeySpec.ALL, DENYOOM);

    private SetDescriptors() {}
}
