package io.synap.server.data.collection.bits;

import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;

/** The commands on bitmaps and HyperLogLogs, and LCS. Immutable. */
public final class BitmapDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.BITMAP);
    private static final CommandGroup HLL = ALL.withFamily(CommandFamily.HYPERLOGLOG);

    static final CommandSpec SETBIT = ALL.readWrite("bitmap.setbit", "Sets a bit, and returns its earlier value.")
            .redisOnly("SETBIT", 4, KeySpec.ONE, DENYOOM);
    static final CommandSpec GETBIT =
            ALL.read("bitmap.getbit", "Returns a bit.").redisOnly("GETBIT", 3, KeySpec.ONE, FAST);
    static final CommandSpec BITCOUNT = ALL.read("bitmap.bitcount", "Returns the number of bits that are set.")
            .redisOnly("BITCOUNT", -2, KeySpec.ONE);
    static final CommandSpec BITPOS = ALL.read("bitmap.bitpos", "Returns the position of the first bit with a value.")
            .redisOnly("BITPOS", -3, KeySpec.ONE);
    static final CommandSpec BITOP = ALL.readWrite(
                    "bitmap.bitop", "Combines bitmaps with AND, OR, XOR or NOT, and stores the result.")
            .redisOnly("BITOP", -4, KeySpec.range(/* first= */ 2, /* last= */ -1, /* step= */ 1), DENYOOM);
    static final CommandSpec BITFIELD = ALL.readWrite(
                    "bitmap.bitfield", "Reads, sets and increments integers within a string.")
            .redisOnly("BITFIELD", -2, KeySpec.ONE, DENYOOM);
    static final CommandSpec BITFIELD_RO = ALL.read("bitmap.bitfield_ro", "Reads integers within a string.")
            .redisOnly("BITFIELD_RO", -2, KeySpec.ONE, FAST);
    static final CommandSpec PFADD = HLL.write("hyperloglog.pfadd", "Adds elements to a HyperLogLog.")
            .redisOnly("PFADD", -2, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec PFCOUNT = HLL.read(
                    "hyperloglog.pfcount", "Returns the approximate number of different elements.")
            .redisOnly("PFCOUNT", -2, KeySpec.ALL);
    static final CommandSpec PFMERGE = HLL.readWrite(
                    "hyperloglog.pfmerge", "Adds the elements of other HyperLogLogs to one.")
            .redisOnly("PFMERGE", -2, KeySpec.ALL, DENYOOM);
    static final CommandSpec LCS = ALL.withFamily(CommandFamily.KV)
            .read("kv.lcs", "Returns the longest common subsequence of two values.")
            .redisOnly("LCS", -3, KeySpec.TWO)
            .withMetricLabel("getrange");

    private BitmapDescriptors() {}
}
