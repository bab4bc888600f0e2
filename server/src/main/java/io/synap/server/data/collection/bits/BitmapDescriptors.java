package io.synap.server.data.collection.bits;

import static io.synap.protocol.command.CommandFamily.BITMAP;
import static io.synap.protocol.command.CommandFamily.HYPERLOGLOG;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on bitmaps and HyperLogLogs, and LCS. Immutable. */
public final class BitmapDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            take(BITMAP, "bitmap.setbit", "Sets a bit, and returns its earlier value.")
                    .redis("SETBIT", 4, KeySpec.ONE, DENYOOM),
            read(BITMAP, "bitmap.getbit", "Returns a bit.").redis("GETBIT", 3, KeySpec.ONE, FAST),
            read(BITMAP, "bitmap.bitcount", "Returns the number of bits that are set.")
                    .redis("BITCOUNT", -2, KeySpec.ONE),
            read(BITMAP, "bitmap.bitpos", "Returns the position of the first bit with a value.")
                    .redis("BITPOS", -3, KeySpec.ONE),
            take(BITMAP, "bitmap.bitop", "Combines bitmaps with AND, OR, XOR or NOT, and stores the result.")
                    .redis("BITOP", -4, KeySpec.range(2, -1, 1), DENYOOM),
            take(BITMAP, "bitmap.bitfield", "Reads, sets and increments integers within a string.")
                    .redis("BITFIELD", -2, KeySpec.ONE, DENYOOM),
            read(BITMAP, "bitmap.bitfield_ro", "Reads integers within a string.")
                    .redis("BITFIELD_RO", -2, KeySpec.ONE, FAST),
            write(HYPERLOGLOG, "hyperloglog.pfadd", "Adds elements to a HyperLogLog.")
                    .redis("PFADD", -2, KeySpec.ONE, DENYOOM, FAST),
            read(HYPERLOGLOG, "hyperloglog.pfcount", "Returns the approximate number of different elements.")
                    .redis("PFCOUNT", -2, KeySpec.ALL),
            take(HYPERLOGLOG, "hyperloglog.pfmerge", "Adds the elements of other HyperLogLogs to one.")
                    .redis("PFMERGE", -2, KeySpec.ALL, DENYOOM),
            read(CommandFamily.KV, "kv.lcs", "Returns the longest common subsequence of two values.")
                    .redis("LCS", -3, KeySpec.TWO)
                    .countedAs("getrange"));

    private BitmapDescriptors() {}

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(CommandFamily family, String name, String summary) {
        return write(family, name, summary).needs(Permission.READ, Permission.WRITE);
    }

    private static CommandSpec write(CommandFamily family, String name, String summary) {
        return CommandSpec.write(family, name, summary).unnamed();
    }

    private static CommandSpec read(CommandFamily family, String name, String summary) {
        return CommandSpec.read(family, name, summary).unnamed();
    }
}
