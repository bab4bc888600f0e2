package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.NULL;
import static io.synap.protocol.command.JsonType.NUMBER;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.table.CommonCollectionFields.ADDED;
import static io.synap.protocol.table.CommonCollectionFields.CH;
import static io.synap.protocol.table.CommonCollectionFields.COUNT;
import static io.synap.protocol.table.CommonCollectionFields.KEY;
import static io.synap.protocol.table.CommonCollectionFields.MEMBER;
import static io.synap.protocol.table.CommonCollectionFields.MEMBERS;
import static io.synap.protocol.table.CommonCollectionFields.NX;
import static io.synap.protocol.table.CommonCollectionFields.XX;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.ifGiven;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.option;
import static io.synap.protocol.table.RespCommandMapping.withoutEffect;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/** Maps the geospatial JSON commands to Redis commands. Immutable. */
final class GeoRespMappings {
    private static final FieldSchema GEO_POINT =
            type("GeoPoint", any("lon", "The longitude in degrees."), any("lat", "The latitude in degrees."));
    private static final FieldSchema GEO_PLACE = type(
            "GeoPlace",
            any("member", "The member."),
            number("distance", "The distance, in the unit of the request; null if a member is absent.")
                    .orNull(),
            integer("hash", "The position as the score of the sorted set."),
            field("coord", GEO_POINT, "The position."));

    private static final Argument MEMBER1 = RespArgumentType.VALUE.named("member1", "The member.");
    private static final Argument MEMBER2 = RespArgumentType.VALUE.named("member2", "The member.");
    private static final Argument UNIT =
            RespArgumentType.choice("unit", "The unit of lengths; m if it is absent.", "m", "km", "mi", "ft");
    private static final Argument RADIUS = RespArgumentType.NUMBER.named("radius", "The radius.");
    private static final Argument SORT = RespArgumentType.choice("sort", "The order by distance.", "asc", "desc");

    private static final Result RESULTS =
            RespReplyConversion.PLACES.named("results", arrayOf(GEO_PLACE), "The members that were found.");
    private static final Argument LOCATIONS =
            RespArgumentType.LOCATIONS.named("locations", "Objects with member, lon and lat.");
    private static final Result COORDINATES = RespReplyConversion.POINTS.named(
            "coordinates", "For each member an object with lon and lat; null if it is absent.");
    private static final Result GEOHASHES =
            RespReplyConversion.VALUES.named("geohashes", "The geohash of each member; null if it is absent.");
    private static final Result DISTANCE = RespReplyConversion.NUMBER.named(
            "distance", anyOf(NUMBER, NULL), "The distance, in the unit of the request; null if a member is absent.");
    private static final Argument CENTER_LON = RespArgumentType.NUMBER.named("center_lon", "The longitude in degrees.");
    private static final Argument CENTER_LAT = RespArgumentType.NUMBER.named("center_lat", "The latitude in degrees.");
    private static final Argument FROM_LONLAT =
            RespArgumentType.NUMBERS.named("from_lonlat", "The longitude and the latitude of the centre.");
    private static final Argument BY_RADIUS =
            RespArgumentType.NUMBERS.named("by_radius", "The radius and its unit, such as [5,\"km\"].");
    private static final Argument BY_BOX =
            RespArgumentType.NUMBERS.named("by_box", "The width, the height and their unit.");
    private static final List<Part> SEARCH_OPTIONS = List.of(
            ifGiven(SORT),
            option("COUNT", COUNT),
            word("WITHDIST"),
            word("WITHHASH"),
            word("WITHCOORD"),
            withoutEffect("with_dist", JsonType.BOOLEAN),
            withoutEffect("with_hash", JsonType.BOOLEAN),
            withoutEffect("with_coord", JsonType.BOOLEAN));

    static final List<RespCommandMapping> ALL = List.of(
            mapping("geospatial.geoadd", "GEOADD", KEY, NX, XX, CH, LOCATIONS)
                    .returns(ADDED, echo(KEY))
                    .route(post("/api/v1/geo/{key}/members"))
                    .route(post("/geospatial/{key}/geoadd").compatible()),
            mapping("geospatial.geopos", "GEOPOS", KEY, MEMBERS)
                    .returns(COORDINATES, echo(KEY))
                    .route(post("/geospatial/{key}/geopos").compatible()),
            mapping("geospatial.geohash", "GEOHASH", KEY, MEMBERS)
                    .returns(GEOHASHES, echo(KEY))
                    .route(post("/geospatial/{key}/geohash").compatible()),
            mapping("geospatial.geodist", "GEODIST", KEY, MEMBER1, MEMBER2, UNIT.withDefault("m"))
                    .returns(DISTANCE, echo(KEY), echo(MEMBER1), echo(MEMBER2), echo(UNIT))
                    .route(get("/geospatial/{key}/geodist/{member1}/{member2}").compatible()),
            mapping(
                            "geospatial.georadius",
                            "GEORADIUS_RO",
                            KEY,
                            CENTER_LON.alias("lon"),
                            CENTER_LAT.alias("lat"),
                            RADIUS,
                            UNIT.withDefault("m"))
                    .appendArguments(SEARCH_OPTIONS)
                    .returns(RESULTS, echo(KEY))
                    .route(get("/geospatial/{key}/georadius").compatible()),
            mapping("geospatial.georadiusbymember", "GEORADIUSBYMEMBER_RO", KEY, MEMBER, RADIUS, UNIT.withDefault("m"))
                    .appendArguments(SEARCH_OPTIONS)
                    .returns(RESULTS, echo(KEY))
                    .route(get("/geospatial/{key}/georadiusbymember/{member}").compatible()),
            mapping(
                            "geospatial.geosearch",
                            "GEOSEARCH",
                            KEY,
                            option(
                                    "FROMMEMBER",
                                    RespArgumentType.VALUE.named("from_member", "The member at the centre.")),
                            option("FROMLONLAT", FROM_LONLAT),
                            option("BYRADIUS", BY_RADIUS),
                            option("BYBOX", BY_BOX))
                    .appendArguments(SEARCH_OPTIONS)
                    .returns(RESULTS, echo(KEY))
                    .route(post("/api/v1/geo/{key}/search"))
                    .route(post("/geospatial/{key}/geosearch").compatible()));

    private GeoRespMappings() {}
}
