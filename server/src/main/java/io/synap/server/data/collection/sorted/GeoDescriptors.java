package io.synap.server.data.collection.sorted;

import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;

/** The commands on positions in sorted sets. Immutable. */
public final class GeoDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.GEO);

    static final CommandSpec GEOADD = ALL.write("geospatial.geoadd", "Adds members with their coordinates.")
            .redisOnly("GEOADD", -5, KeySpec.ONE, DENYOOM);
    static final CommandSpec GEOPOS =
            ALL.read("geospatial.geopos", "Returns the coordinates of members.").redisOnly("GEOPOS", -2, KeySpec.ONE);
    static final CommandSpec GEODIST = ALL.read("geospatial.geodist", "Returns the distance between two members.")
            .redisOnly("GEODIST", -4, KeySpec.ONE);
    static final CommandSpec GEOHASH = ALL.read(
                    "geospatial.geohash", "Returns the coordinates of members as geohashes.")
            .redisOnly("GEOHASH", -2, KeySpec.ONE);
    static final CommandSpec GEOSEARCH = ALL.read("geospatial.geosearch", "Returns the members in a circle or box.")
            .redisOnly("GEOSEARCH", -7, KeySpec.ONE);
    static final CommandSpec GEOSEARCHSTORE = ALL.readWrite(
                    "geospatial.geosearchstore", "Stores the members in a circle or box.")
            .redisOnly("GEOSEARCHSTORE", -8, KeySpec.TWO, DENYOOM);
    static final CommandSpec GEORADIUS = ALL.writeReturningData(
                    "geospatial.georadius", "Returns or stores the members around a position.")
            .redisOnly("GEORADIUS", -6, KeySpec.ONE.withStoreOptionFrom(6), DENYOOM);
    static final CommandSpec GEORADIUS_RO = ALL.read(
                    "geospatial.georadius_ro", "Returns the members around a position.")
            .redisOnly("GEORADIUS_RO", -6, KeySpec.ONE);
    static final CommandSpec GEORADIUSBYMEMBER = ALL.writeReturningData(
                    "geospatial.georadiusbymember", "Returns or stores the members around a member.")
            .redisOnly("GEORADIUSBYMEMBER", -5, KeySpec.ONE.withStoreOptionFrom(5), DENYOOM);
    static final CommandSpec GEORADIUSBYMEMBER_RO = ALL.read(
                    "geospatial.georadiusbymember_ro", "Returns the members around a member.")
            .redisOnly("GEORADIUSBYMEMBER_RO", -5, KeySpec.ONE);

    private GeoDescriptors() {}
}
