package io.synap.server.data.collection;

import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;

/**
 * Declares the hash commands. The number after a Redis name is its arity as in COMMAND INFO; a negative one is a
 * minimum. Immutable.
 */
public final class HashDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.HASH);

    static final CommandSpec HSET = ALL.write("hash.set", "Sets fields, and returns how many were added.")
            .redisOnly("HSET", -4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HMSET =
            ALL.write("hash.mset", "Sets fields.").redisOnly("HMSET", -4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HSETNX = ALL.write("hash.setnx", "Sets a field that does not exist.")
            .redisOnly("HSETNX", 4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HDEL = ALL.write("hash.del", "Removes fields.").redisOnly("HDEL", -3, KeySpec.ONE, FAST);
    static final CommandSpec HGETDEL = ALL.writeReturningData(
                    "hash.getdel", "Returns the values of fields and removes them.")
            .redisOnly("HGETDEL", -5, KeySpec.ONE, FAST);
    static final CommandSpec HINCRBY = ALL.readWrite("hash.incrby", "Adds an integer to the value of a field.")
            .redisOnly("HINCRBY", 4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HINCRBYFLOAT = ALL.readWrite(
                    "hash.incrbyfloat", "Adds a decimal number to the value of a field.")
            .redisOnly("HINCRBYFLOAT", 4, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HGET =
            ALL.read("hash.get", "Returns the value of a field.").redisOnly("HGET", 3, KeySpec.ONE, FAST);
    static final CommandSpec HMGET =
            ALL.read("hash.mget", "Returns the values of several fields.").redisOnly("HMGET", -3, KeySpec.ONE, FAST);
    static final CommandSpec HEXISTS =
            ALL.read("hash.exists", "Returns whether a field exists.").redisOnly("HEXISTS", 3, KeySpec.ONE, FAST);
    static final CommandSpec HSTRLEN = ALL.read("hash.strlen", "Returns the length of the value of a field.")
            .redisOnly("HSTRLEN", 3, KeySpec.ONE, FAST);
    static final CommandSpec HLEN =
            ALL.read("hash.len", "Returns the number of fields.").redisOnly("HLEN", 2, KeySpec.ONE, FAST);
    static final CommandSpec HGETALL =
            ALL.read("hash.getall", "Returns all fields with their values.").redisOnly("HGETALL", 2, KeySpec.ONE);
    static final CommandSpec HKEYS =
            ALL.read("hash.keys", "Returns all fields.").redisOnly("HKEYS", 2, KeySpec.ONE);
    static final CommandSpec HVALS =
            ALL.read("hash.vals", "Returns all values.").redisOnly("HVALS", 2, KeySpec.ONE);
    static final CommandSpec HRANDFIELD =
            ALL.read("hash.randfield", "Returns random fields.").redisOnly("HRANDFIELD", -2, KeySpec.ONE);
    static final CommandSpec HSCAN = ALL.read(
                    "hash.scan", "Returns some fields with their values, and a cursor for more.")
            .redisOnly("HSCAN", -3, KeySpec.ONE);
    static final CommandSpec HEXPIRE = ALL.write("hash.expire", "Sets the TTL of fields in seconds.")
            .redisOnly("HEXPIRE", -6, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HPEXPIRE = ALL.write("hash.pexpire", "Sets the TTL of fields in milliseconds.")
            .redisOnly("HPEXPIRE", -6, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HEXPIREAT = ALL.write(
                    "hash.expireat", "Sets the expiry of fields as a Unix time in seconds.")
            .redisOnly("HEXPIREAT", -6, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HPEXPIREAT = ALL.write(
                    "hash.pexpireat", "Sets the expiry of fields as a Unix time in milliseconds.")
            .redisOnly("HPEXPIREAT", -6, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec HPERSIST =
            ALL.write("hash.persist", "Removes the TTLs of hash fields.").redisOnly("HPERSIST", -5, KeySpec.ONE, FAST);
    static final CommandSpec HTTL =
            ALL.read("hash.ttl", "Returns the seconds until fields expire.").redisOnly("HTTL", -5, KeySpec.ONE, FAST);
    static final CommandSpec HPTTL = ALL.read("hash.pttl", "Returns the milliseconds until fields expire.")
            .redisOnly("HPTTL", -5, KeySpec.ONE, FAST);
    static final CommandSpec HEXPIRETIME = ALL.read("hash.expiretime", "Returns when fields expire, in seconds.")
            .redisOnly("HEXPIRETIME", -5, KeySpec.ONE, FAST);
    static final CommandSpec HPEXPIRETIME = ALL.read("hash.pexpiretime", "Returns when fields expire, in milliseconds.")
            .redisOnly("HPEXPIRETIME", -5, KeySpec.ONE, FAST);
    static final CommandSpec HGETEX = ALL.writeReturningData(
                    "hash.getex", "Returns the values of fields and changes when they expire.")
            .redisOnly("HGETEX", -5, KeySpec.ONE, FAST);
    static final CommandSpec HSETEX = ALL.write("hash.setex", "Sets fields and when they expire, if a condition holds.")
            .redisOnly("HSETEX", -6, KeySpec.ONE, DENYOOM, FAST);

    private HashDescriptors() {}
}
