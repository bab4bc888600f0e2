package io.synap.server.data.collection;

import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on hashes. Immutable. */
public final class HashDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            write("set", "Sets fields, and returns how many were added.").redis("HSET", -4, KeySpec.ONE, DENYOOM, FAST),
            write("mset", "Sets fields.").redis("HMSET", -4, KeySpec.ONE, DENYOOM, FAST),
            write("setnx", "Sets a field that does not exist.").redis("HSETNX", 4, KeySpec.ONE, DENYOOM, FAST),
            write("del", "Removes fields.").redis("HDEL", -3, KeySpec.ONE, FAST),
            take("getdel", "Returns the values of fields and removes them.")
                    .redis("HGETDEL", -5, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            take("incrby", "Adds an integer to the value of a field.").redis("HINCRBY", 4, KeySpec.ONE, DENYOOM, FAST),
            take("incrbyfloat", "Adds a decimal number to the value of a field.")
                    .redis("HINCRBYFLOAT", 4, KeySpec.ONE, DENYOOM, FAST),
            read("get", "Returns the value of a field.").redis("HGET", 3, KeySpec.ONE, FAST),
            read("mget", "Returns the values of several fields.").redis("HMGET", -3, KeySpec.ONE, FAST),
            read("exists", "Returns whether a field exists.").redis("HEXISTS", 3, KeySpec.ONE, FAST),
            read("strlen", "Returns the length of the value of a field.").redis("HSTRLEN", 3, KeySpec.ONE, FAST),
            read("len", "Returns the number of fields.").redis("HLEN", 2, KeySpec.ONE, FAST),
            read("getall", "Returns all fields with their values.").redis("HGETALL", 2, KeySpec.ONE),
            read("keys", "Returns all fields.").redis("HKEYS", 2, KeySpec.ONE),
            read("vals", "Returns all values.").redis("HVALS", 2, KeySpec.ONE),
            read("randfield", "Returns random fields.").redis("HRANDFIELD", -2, KeySpec.ONE),
            read("scan", "Returns some fields with their values, and a cursor for more.")
                    .redis("HSCAN", -3, KeySpec.ONE),
            write("expire", "Lets fields expire after some seconds.").redis("HEXPIRE", -6, KeySpec.ONE, DENYOOM, FAST),
            write("pexpire", "Lets fields expire after some milliseconds.")
                    .redis("HPEXPIRE", -6, KeySpec.ONE, DENYOOM, FAST),
            write("expireat", "Lets fields expire at a time in seconds.")
                    .redis("HEXPIREAT", -6, KeySpec.ONE, DENYOOM, FAST),
            write("pexpireat", "Lets fields expire at a time in milliseconds.")
                    .redis("HPEXPIREAT", -6, KeySpec.ONE, DENYOOM, FAST),
            write("persist", "Removes the deadlines of fields.").redis("HPERSIST", -5, KeySpec.ONE, FAST),
            read("ttl", "Returns the seconds until fields expire.").redis("HTTL", -5, KeySpec.ONE, FAST),
            read("pttl", "Returns the milliseconds until fields expire.").redis("HPTTL", -5, KeySpec.ONE, FAST),
            read("expiretime", "Returns when fields expire, in seconds.").redis("HEXPIRETIME", -5, KeySpec.ONE, FAST),
            read("pexpiretime", "Returns when fields expire, in milliseconds.")
                    .redis("HPEXPIRETIME", -5, KeySpec.ONE, FAST),
            take("getex", "Returns the values of fields and changes when they expire.")
                    .redis("HGETEX", -5, KeySpec.ONE, FAST)
                    .with(CommandTrait.RETURNS_DATA),
            write("setex", "Sets fields and when they expire, if a condition holds.")
                    .redis("HSETEX", -6, KeySpec.ONE, DENYOOM, FAST));

    private HashDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.HASH, "hash." + verb, summary).unnamed();
    }

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(String verb, String summary) {
        return write(verb, summary).needs(Permission.READ, Permission.WRITE);
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.HASH, "hash." + verb, summary).unnamed();
    }
}
