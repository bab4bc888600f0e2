package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;
import static io.synap.server.data.collection.CollectionAccessor.locked;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.math.BigDecimal;
import java.math.RoundingMode;

/** The geo commands. Confined to one event loop. */
final class RespGeoCommands {
    private static final double METERS_PER_FOOT = 0.3048;

    /** The rounded value that Redis uses. */
    private static final double METERS_PER_MILE = 1609.34;

    private static final int COORDINATE_DECIMALS = 17;

    private final CollectionAccessor collections;

    RespGeoCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        table.add(GeoDescriptors.GEOADD, this::add);
        table.add(GeoDescriptors.GEOPOS, locked(1, this::positions));
        table.add(GeoDescriptors.GEOHASH, locked(1, this::hashes));
        table.add(GeoDescriptors.GEODIST, locked(1, this::distance));
        for (GeoQuery.Form form : GeoQuery.Form.values()) {
            table.add(form.command, request -> RespGeoSearchCommand.execute(collections, request, form));
        }
    }

    private void add(RespCommandContext request) {
        int conditions = 0;
        boolean countsChanges = false;
        int first = 2;
        for (; first < request.count(); first++) {
            if (request.is(first, "NX") || request.is(first, "XX")) {
                conditions |= request.is(first, "NX")
                        ? CollectionOperationWriter.IF_ABSENT
                        : CollectionOperationWriter.IF_PRESENT;
            } else if (request.is(first, "CH")) {
                countsChanges = true;
            } else {
                break;
            }
        }
        if (first == request.count() || (request.count() - first) % 3 != 0 || Integer.bitCount(conditions) > 1) {
            throw CollectionArgumentParser.syntaxError();
        }
        CollectionOperationWriter out =
                collections.writer().beginPut(SORTED_SET, request.checkedKeyAddress(1), request.length(1), conditions);
        for (int i = first; i < request.count(); i += 3) {
            double longitude = RespSortedSetCommands.parseDouble(request, i);
            double latitude = RespSortedSetCommands.parseDouble(request, i + 1);
            validatePosition(longitude, latitude);
            out.member(request.address(i + 2), request.length(i + 2)).score(Geohash.score(longitude, latitude));
        }
        RespSortedSetCommands.executeAddAndReply(request, out.end(), countsChanges);
    }

    static void validatePosition(double longitude, double latitude) {
        if (!Geohash.isValid(longitude, latitude)) {
            throw CollectionArgumentParser.error(
                    "invalid longitude,latitude pair " + formatFixed(longitude, 6) + "," + formatFixed(latitude, 6));
        }
    }

    /** Parses a distance unit, and returns its length in meters. */
    static double parseUnit(RespCommandContext request, int index) {
        if (request.is(index, "M") || request.is(index, "KM")) {
            return request.is(index, "M") ? 1 : 1000;
        }
        if (request.is(index, "FT") || request.is(index, "MI")) {
            return request.is(index, "FT") ? METERS_PER_FOOT : METERS_PER_MILE;
        }
        throw CollectionArgumentParser.error("unsupported unit provided. please use M, KM, FT, MI");
    }

    private void positions(RespCommandContext request) {
        CollectionCursor items = collections.read(request, 1, SORTED_SET);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            if (CollectionAccessor.find(request, items, i)) {
                replyPosition(request.reply(), items.score());
            } else {
                request.reply().nullArray();
            }
        }
    }

    private void hashes(RespCommandContext request) {
        CollectionCursor items = collections.read(request, 1, SORTED_SET);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            if (CollectionAccessor.find(request, items, i)) {
                request.reply().bulk(Geohash.text(items.score()));
            } else {
                request.reply().nullBulk();
            }
        }
    }

    private void distance(RespCommandContext request) {
        if (request.count() > 5) {
            throw CollectionArgumentParser.syntaxError();
        }
        double unit = request.count() == 5 ? parseUnit(request, 4) : 1;
        CollectionCursor items = collections.read(request, 1, SORTED_SET);
        double from = CollectionAccessor.find(request, items, 2) ? items.score() : Double.NaN;
        if (Double.isNaN(from) || !CollectionAccessor.find(request, items, 3)) {
            request.reply().nullBulk();
            return;
        }
        double to = items.score();
        double meters = Geohash.meters(
                Geohash.longitude(from), Geohash.latitude(from), Geohash.longitude(to), Geohash.latitude(to));
        replyDistance(request.reply(), meters / unit);
    }

    static void replyPosition(RespReplyEncoder reply, double score) {
        reply.array(2);
        reply.doubleValue(formatCoordinate(Geohash.longitude(score)));
        reply.doubleValue(formatCoordinate(Geohash.latitude(score)));
    }

    /** A distance has four decimals, and is a bulk string in RESP3 too. */
    static void replyDistance(RespReplyEncoder reply, double distance) {
        reply.bulk(BigDecimal.valueOf((long) Math.rint(distance * 10_000), 4).toPlainString());
    }

    private static String formatCoordinate(double degrees) {
        return rounded(degrees, COORDINATE_DECIMALS).stripTrailingZeros().toPlainString();
    }

    private static String formatFixed(double number, int decimals) {
        if (Double.isInfinite(number)) {
            return DoubleTextCodec.format(number);
        }
        return (Math.copySign(1, number) < 0 ? "-" : "")
                + rounded(Math.abs(number), decimals).toPlainString();
    }

    private static BigDecimal rounded(double number, int decimals) {
        return new BigDecimal(number).setScale(decimals, RoundingMode.HALF_EVEN);
    }
}
