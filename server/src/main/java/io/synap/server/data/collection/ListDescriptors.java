package io.synap.server.data.collection;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on lists. Immutable. */
public final class ListDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            write("lpush", "Adds elements at the head.").redis("LPUSH", -3, KeySpec.ONE, DENYOOM, FAST),
            write("rpush", "Adds elements at the tail.").redis("RPUSH", -3, KeySpec.ONE, DENYOOM, FAST),
            write("lpushx", "Adds elements at the head of a list that exists.")
                    .redis("LPUSHX", -3, KeySpec.ONE, DENYOOM, FAST),
            write("rpushx", "Adds elements at the tail of a list that exists.")
                    .redis("RPUSHX", -3, KeySpec.ONE, DENYOOM, FAST),
            take("lpop", "Removes elements from the head and returns them.")
                    .redis("LPOP", -2, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("rpop", "Removes elements from the tail and returns them.")
                    .redis("RPOP", -2, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("mpop", "Pops elements from the first list that has any.")
                    .redis("LMPOP", -4, KeySpec.NONE.counted(1))
                    .with(CommandTrait.RETURNS_DATA),
            take("move", "Moves an element from an end of a list to an end of another.")
                    .redis("LMOVE", 5, KeySpec.TWO, DENYOOM)
                    .with(CommandTrait.RETURNS_DATA),
            take("rpoplpush", "Moves the last element of a list to the head of another.")
                    .redis("RPOPLPUSH", 3, KeySpec.TWO, DENYOOM)
                    .with(CommandTrait.RETURNS_DATA),
            read("len", "Returns the number of elements.").redis("LLEN", 2, KeySpec.ONE, FAST),
            read("index", "Returns the element at an index.").redis("LINDEX", 3, KeySpec.ONE),
            read("range", "Returns the elements between two indexes.").redis("LRANGE", 4, KeySpec.ONE),
            read("pos", "Returns the indexes of equal elements.").redis("LPOS", -3, KeySpec.ONE),
            write("set", "Replaces the element at an index.").redis("LSET", 4, KeySpec.ONE, DENYOOM),
            write("insert", "Adds an element before or after another.").redis("LINSERT", 5, KeySpec.ONE, DENYOOM),
            write("rem", "Removes equal elements.").redis("LREM", 4, KeySpec.ONE),
            write("trim", "Keeps only the elements between two indexes.").redis("LTRIM", 4, KeySpec.ONE),
            take("blpop", "Pops the first element of a list, or waits for one.")
                    .redis("BLPOP", -3, KeySpec.ALL_BUT_LAST, BLOCKING)
                    .with(CommandTrait.RETURNS_DATA),
            take("brpop", "Pops the last element of a list, or waits for one.")
                    .redis("BRPOP", -3, KeySpec.ALL_BUT_LAST, BLOCKING)
                    .with(CommandTrait.RETURNS_DATA),
            take("bmpop", "Pops elements from the first list that has any, or waits for one.")
                    .redis("BLMPOP", -5, KeySpec.NONE.counted(2), BLOCKING)
                    .with(CommandTrait.RETURNS_DATA),
            take("bmove", "Moves an element to another list, or waits for one.")
                    .redis("BLMOVE", 6, KeySpec.TWO, DENYOOM, BLOCKING)
                    .with(CommandTrait.RETURNS_DATA),
            take("brpoplpush", "Moves the last element to the head of another list, or waits for one.")
                    .redis("BRPOPLPUSH", 4, KeySpec.TWO, DENYOOM, BLOCKING)
                    .with(CommandTrait.RETURNS_DATA));

    private ListDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.LIST, "list." + verb, summary).unnamed();
    }

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(String verb, String summary) {
        return write(verb, summary).needs(Permission.READ, Permission.WRITE);
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.LIST, "list." + verb, summary).unnamed();
    }
}
