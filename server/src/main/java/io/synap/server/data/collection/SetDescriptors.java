package io.synap.server.data.collection;

import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on sets. Immutable. */
public final class SetDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            write("add", "Adds members.").redis("SADD", -3, KeySpec.ONE, DENYOOM, FAST),
            write("rem", "Removes members.").redis("SREM", -3, KeySpec.ONE, FAST),
            take("pop", "Removes random members and returns them.")
                    .redis("SPOP", -2, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("move", "Moves a member to another set.").redis("SMOVE", 4, KeySpec.TWO, FAST),
            read("card", "Returns the number of members.").redis("SCARD", 2, KeySpec.ONE, FAST),
            read("ismember", "Returns whether a set has a member.").redis("SISMEMBER", 3, KeySpec.ONE, FAST),
            read("mismember", "Returns which of several members a set has.").redis("SMISMEMBER", -3, KeySpec.ONE, FAST),
            read("members", "Returns all members.").redis("SMEMBERS", 2, KeySpec.ONE),
            read("randmember", "Returns random members.").redis("SRANDMEMBER", -2, KeySpec.ONE),
            read("scan", "Returns some members, and a cursor for more.").redis("SSCAN", -3, KeySpec.ONE),
            read("inter", "Returns the members that all sets have.").redis("SINTER", -2, KeySpec.ALL),
            read("intercard", "Returns the number of members that all sets have.")
                    .redis("SINTERCARD", -3, KeySpec.NONE.counted(1)),
            read("union", "Returns the members of any of the sets.").redis("SUNION", -2, KeySpec.ALL),
            read("diff", "Returns the members that only the first set has.").redis("SDIFF", -2, KeySpec.ALL),
            take("interstore", "Stores the members that all sets have.").redis("SINTERSTORE", -3, KeySpec.ALL, DENYOOM),
            take("unionstore", "Stores the members of any of the sets.").redis("SUNIONSTORE", -3, KeySpec.ALL, DENYOOM),
            take("diffstore", "Stores the members that only the first set has.")
                    .redis("SDIFFSTORE", -3, KeySpec.ALL, DENYOOM));

    private SetDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.SET, "set." + verb, summary).unnamed();
    }

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(String verb, String summary) {
        return write(verb, summary).needs(Permission.READ, Permission.WRITE);
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.SET, "set." + verb, summary).unnamed();
    }
}
