package io.synap.server.data.collection.sorted;

import static io.synap.protocol.command.CommandFlag.DENYOOM;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on positions in sorted sets. Immutable. */
public final class GeoDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            write("geoadd", "Adds members with their positions.").redis("GEOADD", -5, KeySpec.ONE, DENYOOM),
            read("geopos", "Returns the positions of members.").redis("GEOPOS", -2, KeySpec.ONE),
            read("geodist", "Returns the distance between two members.").redis("GEODIST", -4, KeySpec.ONE),
            read("geohash", "Returns the positions of members as geohashes.").redis("GEOHASH", -2, KeySpec.ONE),
            read("geosearch", "Returns the members in a circle or box.").redis("GEOSEARCH", -7, KeySpec.ONE),
            take("geosearchstore", "Stores the members in a circle or box.")
                    .redis("GEOSEARCHSTORE", -8, KeySpec.TWO, DENYOOM),
            take("georadius", "Returns or stores the members around a position.")
                    .redis("GEORADIUS", -6, KeySpec.ONE.storing(6), DENYOOM)
                    .with(CommandTrait.RETURNS_DATA),
            read("georadius_ro", "Returns the members around a position.").redis("GEORADIUS_RO", -6, KeySpec.ONE),
            take("georadiusbymember", "Returns or stores the members around a member.")
                    .redis("GEORADIUSBYMEMBER", -5, KeySpec.ONE.storing(5), DENYOOM)
                    .with(CommandTrait.RETURNS_DATA),
            read("georadiusbymember_ro", "Returns the members around a member.")
                    .redis("GEORADIUSBYMEMBER_RO", -5, KeySpec.ONE));

    private GeoDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.GEO, "geospatial." + verb, summary)
                .unnamed();
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.GEO, "geospatial." + verb, summary)
                .unnamed();
    }

    /** A write that also returns or copies what is stored. */
    private static CommandSpec take(String verb, String summary) {
        return write(verb, summary).needs(Permission.READ, Permission.WRITE);
    }
}
