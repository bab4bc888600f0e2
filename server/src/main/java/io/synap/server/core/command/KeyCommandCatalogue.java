package io.synap.server.core.command;

import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import java.util.List;
import java.util.stream.Stream;

/** The commands on keys and their values, part of {@link CommandCatalogue}. */
final class KeyCommandCatalogue {
    private static final String VALUE = "value?:any value_base64?:string";
    private static final String EXPIRY =
            "ttl?:integer ttl_ms?:integer expire_at?:integer expire_at_ms?:integer at?:integer at_ms?:integer";
    private static final String SET = VALUE + " " + EXPIRY
            + " expiry?:object nx?:boolean xx?:boolean keep_ttl?:boolean keepttl?:boolean get?:boolean"
            + " if_version?:integer";
    private static final String WRITTEN = "success:boolean key:string written:boolean version:integer old_value?:any";
    private static final String LENGTH = "length:integer version:integer";
    private static final String NUMBER = "value:integer value_text?:string version:integer";
    private static final String DELETED = "deleted:boolean key:string";
    private static final String MOVED = "success:boolean source:string destination:string";
    private static final String DEADLINE = "ttl:any ttl_ms:any expire_at:any expire_at_ms:any exists:boolean";
    private static final String PAGE = "prefix?:string pattern?:string limit?:integer cursor?:string";
    private static final String KEYS = "keys:array count:integer cursor:any";

    static final List<CommandSpec> ALL = Stream.of(
                    strings(), several(), parts(), numbers(), keys(), payloads(), deadlines(), keyspace())
            .flatMap(List::stream)
            .toList();

    private KeyCommandCatalogue() {}

    private static List<CommandSpec> strings() {
        return List.of(
                read("get", "Returns the value of a key.")
                        .takes("type?:string version?:boolean")
                        .redis("GET", 2, KeySpec.ONE, FAST),
                write("set", "Sets a key, if its condition holds.")
                        .takes(SET)
                        .answers(WRITTEN)
                        .redis("SET", -3, KeySpec.ONE, DENYOOM),
                write("setnx", "Sets a key that does not exist.")
                        .takes(SET)
                        .answers(WRITTEN)
                        .redis("SETNX", 3, KeySpec.ONE, DENYOOM, FAST)
                        .countedAs("set"),
                write("setex", "Sets a key that expires after some seconds.")
                        .takes(SET)
                        .answers(WRITTEN)
                        .redis("SETEX", 4, KeySpec.ONE, DENYOOM)
                        .countedAs("set"),
                write("psetex", "Sets a key that expires after some milliseconds.")
                        .takes(SET)
                        .answers(WRITTEN)
                        .redis("PSETEX", 4, KeySpec.ONE, DENYOOM)
                        .countedAs("set"),
                write("getset", "Sets a key and returns its old value.")
                        .takes(VALUE)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("GETSET", 3, KeySpec.ONE, DENYOOM, FAST),
                write("getdel", "Returns a value and removes the key.")
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("GETDEL", 2, KeySpec.ONE, FAST)
                        .countedAs("getset"),
                write("getex", "Returns a value and changes when the key expires.")
                        .takes(EXPIRY + " persist?:boolean type?:string version?:boolean")
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("GETEX", -2, KeySpec.ONE, FAST)
                        .retried(RetrySafety.FREELY)
                        .countedAs("getset"));
    }

    private static List<CommandSpec> several() {
        return List.of(
                CommandSpec.read(CommandFamily.KV, "kv.mget", "Returns the values of several keys.")
                        .takes("keys:array")
                        .answers("values:array")
                        .of(ResourceKind.KEY, "keys")
                        .redis("MGET", -2, KeySpec.ALL, FAST),
                CommandSpec.write(CommandFamily.KV, "kv.mset", "Sets several keys in one step.")
                        .takes("pairs:any")
                        .answers("success:boolean")
                        .of(ResourceKind.KEY, "pairs")
                        .retried(RetrySafety.IN_SESSION)
                        .redis("MSET", -3, KeySpec.EVERY_SECOND, DENYOOM),
                CommandSpec.write(CommandFamily.KV, "kv.msetnx", "Sets several keys if none of them exists.")
                        .takes("pairs:any")
                        .answers("success:boolean")
                        .of(ResourceKind.KEY, "pairs")
                        .retried(RetrySafety.IN_SESSION)
                        .redis("MSETNX", -3, KeySpec.EVERY_SECOND, DENYOOM)
                        .countedAs("mset"));
    }

    private static List<CommandSpec> parts() {
        return List.of(
                write("append", "Appends to a value.")
                        .takes(VALUE)
                        .answers(LENGTH)
                        .redis("APPEND", 3, KeySpec.ONE, DENYOOM, FAST),
                read("strlen", "Returns the length of a value.")
                        .answers("length:integer")
                        .redis("STRLEN", 2, KeySpec.ONE, FAST),
                read("getrange", "Returns a part of a value.")
                        .takes("start:integer end:integer")
                        .redis("GETRANGE", 4, KeySpec.ONE),
                read("substr", "Returns a part of a value; the older name of GETRANGE.")
                        .takes("start:integer end:integer")
                        .redis("SUBSTR", 4, KeySpec.ONE)
                        .countedAs("getrange"),
                write("setrange", "Overwrites a part of a value.")
                        .takes("offset:integer " + VALUE)
                        .answers(LENGTH)
                        .redis("SETRANGE", 4, KeySpec.ONE, DENYOOM));
    }

    private static List<CommandSpec> numbers() {
        return List.of(
                write("incr", "Adds one to an integer.")
                        .takes("amount?:integer delta?:integer")
                        .answers(NUMBER)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("INCR", 2, KeySpec.ONE, DENYOOM, FAST),
                write("decr", "Subtracts one from an integer.")
                        .takes("amount?:integer delta?:integer")
                        .answers(NUMBER)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("DECR", 2, KeySpec.ONE, DENYOOM, FAST)
                        .countedAs("incr"),
                write("incrby", "Adds to an integer.")
                        .takes("amount:integer")
                        .answers(NUMBER)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("INCRBY", 3, KeySpec.ONE, DENYOOM, FAST)
                        .countedAs("incr"),
                write("decrby", "Subtracts from an integer.")
                        .takes("amount:integer")
                        .answers(NUMBER)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("DECRBY", 3, KeySpec.ONE, DENYOOM, FAST)
                        .countedAs("incr"),
                write("incrbyfloat", "Adds to a decimal number.")
                        .takes("amount:any")
                        .answers("value:string version:integer")
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("INCRBYFLOAT", 3, KeySpec.ONE, DENYOOM, FAST)
                        .countedAs("incrfloat"),
                CommandSpec.write(CommandFamily.KV, "limit.take", "Takes from a rate limiter, if enough is left.")
                        .of(ResourceKind.KEY, "key")
                        .takes("rate:integer period_ms?:integer burst?:integer quantity?:integer")
                        .answers("allowed:boolean limit:integer remaining:integer retry_after_ms:integer"
                                + " reset_after_ms:integer")
                        .needs(Permission.READ, Permission.WRITE)
                        .retried(RetrySafety.IN_SESSION)
                        .redis("CL.THROTTLE", -5, KeySpec.ONE, DENYOOM, FAST));
    }

    private static List<CommandSpec> keys() {
        return List.of(
                write("del", "Removes keys.")
                        .takes("if_version?:integer")
                        .answers(DELETED)
                        .redis("DEL", -2, KeySpec.ALL)
                        .countedAs("delete"),
                write("unlink", "Removes keys.")
                        .takes("if_version?:integer")
                        .answers(DELETED)
                        .redis("UNLINK", -2, KeySpec.ALL, FAST)
                        .countedAs("delete"),
                CommandSpec.write(CommandFamily.KV, "kv.mdel", "Removes several keys.")
                        .takes("keys:array")
                        .answers("deleted:integer")
                        .of(ResourceKind.KEY, "keys")
                        .retried(RetrySafety.IN_SESSION),
                read("exists", "Counts the keys that exist.")
                        .answers("key:string exists:boolean")
                        .redis("EXISTS", -2, KeySpec.ALL, FAST),
                read("touch", "Counts the keys that exist, and marks them as used.")
                        .takes("key?:string keys?:array")
                        .answers("count:integer")
                        .redis("TOUCH", -2, KeySpec.ALL, FAST)
                        .countedAs("exists"),
                move("rename", "Renames a key.")
                        .answers(MOVED)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("RENAME", 3, KeySpec.TWO),
                move("renamenx", "Renames a key, if no key has the new name.")
                        .answers(MOVED)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("RENAMENX", 3, KeySpec.TWO, FAST)
                        .countedAs("rename"),
                move("copy", "Copies a value to another key.")
                        .takes("replace?:boolean")
                        .answers(MOVED)
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("COPY", -3, KeySpec.TWO, DENYOOM),
                CommandSpec.read(CommandFamily.KEY, "key.type", "Returns the type of a value.")
                        .answers("key:string type:string")
                        .of(ResourceKind.KEY, "key")
                        .redis("TYPE", 2, KeySpec.ONE, FAST),
                CommandSpec.read(CommandFamily.KEY, "key.exists", "Returns whether a key exists.")
                        .answers("key:string exists:boolean")
                        .of(ResourceKind.KEY, "key"),
                CommandSpec.read(CommandFamily.KEY, "key.randomkey", "Returns a random key.")
                        .answers("key:any")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .redis("RANDOMKEY", 1, KeySpec.NONE),
                CommandSpec.other(CommandFamily.KEY, Permission.READ, "key.object", "Shows how a value is stored.")
                        .redis("OBJECT", -2, KeySpec.NONE)
                        .unnamed(),
                CommandSpec.read(CommandFamily.KEY, "memory.usage", "Returns how much memory a key takes.")
                        .answers("key:string bytes:integer human:string")
                        .of(ResourceKind.KEY, "key"));
    }

    private static List<CommandSpec> deadlines() {
        return List.of(
                write("expire", "Lets a key expire after some seconds.")
                        .takes(EXPIRY)
                        .answers("result:boolean")
                        .redis("EXPIRE", -3, KeySpec.ONE, FAST),
                write("pexpire", "Lets a key expire after some milliseconds.")
                        .takes(EXPIRY)
                        .answers("result:boolean")
                        .redis("PEXPIRE", -3, KeySpec.ONE, FAST)
                        .countedAs("expire"),
                write("expireat", "Lets a key expire at a time in seconds.")
                        .takes(EXPIRY)
                        .answers("result:boolean")
                        .redis("EXPIREAT", -3, KeySpec.ONE, FAST)
                        .countedAs("expire"),
                write("pexpireat", "Lets a key expire at a time in milliseconds.")
                        .takes(EXPIRY)
                        .answers("result:boolean")
                        .redis("PEXPIREAT", -3, KeySpec.ONE, FAST)
                        .countedAs("expire"),
                read("expiretime", "Returns when a key expires, in seconds.")
                        .answers(DEADLINE)
                        .redis("EXPIRETIME", 2, KeySpec.ONE, FAST)
                        .countedAs("ttl"),
                read("pexpiretime", "Returns when a key expires, in milliseconds.")
                        .answers(DEADLINE)
                        .redis("PEXPIRETIME", 2, KeySpec.ONE, FAST)
                        .countedAs("ttl"),
                read("ttl", "Returns after how many seconds a key expires.")
                        .answers(DEADLINE)
                        .redis("TTL", 2, KeySpec.ONE, FAST),
                read("pttl", "Returns after how many milliseconds a key expires.")
                        .answers(DEADLINE)
                        .redis("PTTL", 2, KeySpec.ONE, FAST)
                        .countedAs("ttl"),
                write("persist", "Removes the time at which a key expires.")
                        .answers("result:boolean")
                        .redis("PERSIST", 2, KeySpec.ONE, FAST));
    }

    private static List<CommandSpec> keyspace() {
        return List.of(
                all("scan", "Returns keys page by page.")
                        .takes(PAGE)
                        .answers(KEYS)
                        .redis("SCAN", -2, KeySpec.NONE),
                all("keys", "Returns the keys that match a pattern.")
                        .takes(PAGE)
                        .answers(KEYS)
                        .with(CommandTrait.DANGEROUS)
                        .redis("KEYS", 2, KeySpec.NONE),
                all("dbsize", "Returns the number of keys.")
                        .answers("size:integer")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .redis("DBSIZE", 1, KeySpec.NONE, FAST),
                all("stats", "Returns figures about all keys.")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .answers("total_keys:integer expiring_keys:integer total_memory_bytes:integer operations:object"
                                + " hit_rate:number"),
                all("watch", "Subscribes to the changes of a key."),
                all("unwatch", "Ends a subscription to a key.").flagged(CommandFlag.LOADING),
                CommandSpec.write(CommandFamily.KEY, "key.move", "Moves a key to another database.")
                        .needs(Permission.READ, Permission.WRITE)
                        .redis("MOVE", 3, KeySpec.ONE, FAST)
                        .unnamed(),
                CommandSpec.write(CommandFamily.KV, "kv.swapdb", "Exchanges two databases.")
                        .needs(Permission.READ, Permission.WRITE)
                        .with(CommandTrait.ON_ALL_NAMES)
                        .with(CommandTrait.DANGEROUS)
                        .redis("SWAPDB", 3, KeySpec.NONE, FAST)
                        .unnamed(),
                CommandSpec.write(CommandFamily.KV, "kv.flushall", "Removes all keys.")
                        .answers("flushed:integer")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .with(CommandTrait.DANGEROUS)
                        .redis("FLUSHALL", -1, KeySpec.NONE)
                        .countedAs("flush"),
                CommandSpec.write(CommandFamily.KV, "kv.flushdb", "Removes the keys of one database.")
                        .answers("flushed:integer")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .with(CommandTrait.DANGEROUS)
                        .redis("FLUSHDB", -1, KeySpec.NONE)
                        .countedAs("flush"));
    }

    private static List<CommandSpec> payloads() {
        return List.of(
                CommandSpec.read(CommandFamily.KEY, "key.dump", "Returns a value in the RDB format.")
                        .redis("DUMP", 2, KeySpec.ONE)
                        .unnamed(),
                CommandSpec.write(CommandFamily.KEY, "key.restore", "Creates a key from what DUMP has returned.")
                        .with(CommandTrait.DANGEROUS)
                        .redis("RESTORE", -4, KeySpec.ONE, DENYOOM)
                        .unnamed());
    }

    private static CommandSpec all(String verb, String summary) {
        return CommandSpec.read(CommandFamily.KV, "kv." + verb, summary);
    }

    private static CommandSpec read(String verb, String summary) {
        return all(verb, summary).of(ResourceKind.KEY, "key");
    }

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.KV, "kv." + verb, summary)
                .of(ResourceKind.KEY, "key")
                .retried(RetrySafety.IN_SESSION);
    }

    private static CommandSpec move(String verb, String summary) {
        return CommandSpec.write(CommandFamily.KEY, "key." + verb, summary)
                .of(ResourceKind.KEY, "source", "destination");
    }
}
