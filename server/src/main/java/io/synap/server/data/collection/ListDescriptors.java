package io.synap.server.data.collection;

import static io.synap.protocol.command.RedisCommandFlag.BLOCKING;
import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;

/**
 * Declares the list commands. The number after a Redis name is its arity as in COMMAND INFO; a negative one is a
 * minimum. Immutable.
 */
public final class ListDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.LIST);

    static final CommandSpec LPUSH =
            ALL.write("list.lpush", "Adds elements at the head.").redisOnly("LPUSH", -3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec RPUSH =
            ALL.write("list.rpush", "Adds elements at the tail.").redisOnly("RPUSH", -3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec LPUSHX = ALL.write("list.lpushx", "Adds elements at the head of a list that exists.")
            .redisOnly("LPUSHX", -3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec RPUSHX = ALL.write("list.rpushx", "Adds elements at the tail of a list that exists.")
            .redisOnly("RPUSHX", -3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec LPOP = ALL.writeReturningData(
                    "list.lpop", "Removes elements from the head and returns them.")
            .redisOnly("LPOP", -2, KeySpec.ONE, FAST);
    static final CommandSpec RPOP = ALL.writeReturningData(
                    "list.rpop", "Removes elements from the tail and returns them.")
            .redisOnly("RPOP", -2, KeySpec.ONE, FAST);
    static final CommandSpec LMPOP = ALL.writeReturningData(
                    "list.mpop", "Pops elements from the first list that has any.")
            .redisOnly("LMPOP", -4, KeySpec.NONE.withNumKeysAt(1));
    static final CommandSpec LMOVE = ALL.writeReturningData(
                    "list.move", "Moves an element from an end of a list to an end of another.")
            .redisOnly("LMOVE", 5, KeySpec.TWO, DENYOOM);
    static final CommandSpec RPOPLPUSH = ALL.writeReturningData(
                    "list.rpoplpush", "Moves the last element of a list to the head of another.")
            .redisOnly("RPOPLPUSH", 3, KeySpec.TWO, DENYOOM);
    static final CommandSpec LLEN =
            ALL.read("list.len", "Returns the number of elements.").redisOnly("LLEN", 2, KeySpec.ONE, FAST);
    static final CommandSpec LINDEX =
            ALL.read("list.index", "Returns the element at an index.").redisOnly("LINDEX", 3, KeySpec.ONE);
    static final CommandSpec LRANGE =
            ALL.read("list.range", "Returns the elements between two indexes.").redisOnly("LRANGE", 4, KeySpec.ONE);
    static final CommandSpec LPOS =
            ALL.read("list.pos", "Returns the indexes of equal elements.").redisOnly("LPOS", -3, KeySpec.ONE);
    static final CommandSpec LSET =
            ALL.write("list.set", "Replaces the element at an index.").redisOnly("LSET", 4, KeySpec.ONE, DENYOOM);
    static final CommandSpec LINSERT = ALL.write("list.insert", "Adds an element before or after another.")
            .redisOnly("LINSERT", 5, KeySpec.ONE, DENYOOM);
    static final CommandSpec LREM =
            ALL.write("list.rem", "Removes equal elements.").redisOnly("LREM", 4, KeySpec.ONE);
    static final CommandSpec LTRIM = ALL.write("list.trim", "Keeps only the elements between two indexes.")
            .redisOnly("LTRIM", 4, KeySpec.ONE);
    static final CommandSpec BLPOP = ALL.writeReturningData(
                    "list.blpop", "Pops the first element of a list, or waits for one.")
            .redisOnly("BLPOP", -3, KeySpec.ALL_BUT_LAST, BLOCKING);
    static final CommandSpec BRPOP = ALL.writeReturningData(
                    "list.brpop", "Pops the last element of a list, or waits for one.")
            .redisOnly("BRPOP", -3, KeySpec.ALL_BUT_LAST, BLOCKING);
    static final CommandSpec BLMPOP = ALL.writeReturningData(
                    "list.bmpop", "Pops elements from the first list that has any, or waits for one.")
            .redisOnly("BLMPOP", -5, KeySpec.NONE.withNumKeysAt(2), BLOCKING);
    static final CommandSpec BLMOVE = ALL.writeReturningData(
                    "list.bmove", "Moves an element to another list, or waits for one.")
            .redisOnly("BLMOVE", 6, KeySpec.TWO, DENYOOM, BLOCKING);
    static final CommandSpec BRPOPLPUSH = ALL.writeReturningData(
                    "list.brpoplpush", "Moves the last element to the head of another list, or waits for one.")
            .redisOnly("BRPOPLPUSH", 4, KeySpec.TWO, DENYOOM, BLOCKING);

    private ListDescriptors() {}
}
