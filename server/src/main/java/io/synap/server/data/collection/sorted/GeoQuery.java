package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;

/** Parses the arguments of GEOSEARCH, GEORADIUS and their variants. Confined to one event loop. */
final class GeoQuery {
    /** The command variants, each with the argument indexes of its source key and of its first option. */
    @SuppressWarnings("ImmutableEnumChecker") // Descriptors are frozen.
    enum Form {
        GEORADIUS(GeoDescriptors.GEORADIUS, 1, 6),
        GEORADIUS_RO(GeoDescriptors.GEORADIUS_RO, 1, 6),
        GEORADIUSBYMEMBER(GeoDescriptors.GEORADIUSBYMEMBER, 1, 5),
        GEORADIUSBYMEMBER_RO(GeoDescriptors.GEORADIUSBYMEMBER_RO, 1, 5),
        GEOSEARCH(GeoDescriptors.GEOSEARCH, 1, 2),
        GEOSEARCHSTORE(GeoDescriptors.GEOSEARCHSTORE, 2, 3);

        final CommandSpec command;

        /** The argument with the key that is searched. */
        final int source;

        private final int firstOption;

        Form(CommandSpec command, int source, int firstOption) {
            this.command = command;
            this.source = source;
            this.firstOption = firstOption;
        }

        private boolean isSearch() {
            return this == GEOSEARCH || this == GEOSEARCHSTORE;
        }
    }

    boolean withDistance;
    boolean withHash;
    boolean withPosition;
    boolean sorted;
    boolean descending;

    /** The ANY option: the search stops at the first COUNT matches instead of finding the nearest. */
    boolean stopsAtCount;

    long count = Long.MAX_VALUE;

    /** The argument index of the destination key; 0 for none. */
    int destination;

    boolean storesDistance;

    /** The length of the distance unit in meters. */
    double metersPerUnit = 1;

    private final Form form;
    private boolean hasCount;

    /** The argument index of the member at the centre; 0 for none. */
    private int memberIndex;

    private boolean hasPosition;
    private double longitude;
    private double latitude;

    private boolean isCircle;
    private boolean isBox;
    private double halfWidth;
    private double halfHeight;

    /** @param source the sorted set to search, in which a member given as the centre is looked up */
    GeoQuery(RespCommandContext request, Form form, CollectionCursor source) {
        this.form = form;
        this.destination = form == Form.GEOSEARCHSTORE ? 1 : 0;
        if (form == Form.GEORADIUS || form == Form.GEORADIUS_RO) {
            readPosition(request, 2);
            readCircle(request, 4);
        } else if (!form.isSearch() && source.size() > 0) {
            readMember(request, 2, source);
            readCircle(request, 3);
        }
        for (int i = form.firstOption; i < request.count(); ) {
            i += readFlag(request, i)
                    ? 1
                    : form.isSearch() ? readSearchOption(request, i, source) : readOption(request, i);
        }
        validate(request);
        // COUNT without ANY returns the nearest members, so it implies sorting.
        sorted |= hasCount && !stopsAtCount;
    }

    private boolean readFlag(RespCommandContext request, int index) {
        if (request.is(index, "WITHDIST")) {
            withDistance = true;
        } else if (request.is(index, "WITHHASH")) {
            withHash = true;
        } else if (request.is(index, "WITHCOORD")) {
            withPosition = true;
        } else if (request.is(index, "ANY")) {
            stopsAtCount = true;
        } else if (request.is(index, "ASC") || request.is(index, "DESC")) {
            sorted = true;
            descending = request.is(index, "DESC");
        } else if (request.is(index, "STOREDIST") && form == Form.GEOSEARCHSTORE) {
            storesDistance = true;
        } else {
            return false;
        }
        return true;
    }

    /** Parses one option of GEOSEARCH, and returns the number of arguments consumed. */
    private int readSearchOption(RespCommandContext request, int index, CollectionCursor source) {
        int remaining = request.count() - index - 1;
        if (request.is(index, "FROMMEMBER") && remaining >= 1 && !hasPosition) {
            readMember(request, index + 1, source);
            return 2;
        }
        if (request.is(index, "FROMLONLAT") && remaining >= 2 && memberIndex == 0) {
            readPosition(request, index + 1);
            return 3;
        }
        if (request.is(index, "BYRADIUS") && remaining >= 2 && !isBox) {
            readCircle(request, index + 1);
            return 3;
        }
        if (request.is(index, "BYBOX") && remaining >= 3 && !isCircle) {
            readBox(request, index + 1);
            return 4;
        }
        return readOption(request, index);
    }

    private int readOption(RespCommandContext request, int index) {
        boolean mayStore = form == Form.GEORADIUS || form == Form.GEORADIUSBYMEMBER;
        if (index + 1 < request.count() && request.is(index, "COUNT")) {
            hasCount = true;
            count = request.integer(index + 1);
            if (count <= 0) {
                throw CollectionArgumentParser.error("COUNT must be > 0");
            }
        } else if (index + 1 < request.count() && mayStore) {
            storesDistance = CollectionArgumentParser.isFirstOf(request, index, "STOREDIST", "STORE");
            destination = index + 1;
        } else {
            throw CollectionArgumentParser.syntaxError();
        }
        return 2;
    }

    private void readPosition(RespCommandContext request, int index) {
        hasPosition = true;
        longitude = RespSortedSetCommands.parseDouble(request, index);
        latitude = RespSortedSetCommands.parseDouble(request, index + 1);
        RespGeoCommands.validatePosition(longitude, latitude);
    }

    private void readMember(RespCommandContext request, int index, CollectionCursor source) {
        memberIndex = index;
        if (CollectionAccessor.find(request, source, memberIndex)) {
            longitude = Geohash.longitude(source.score());
            latitude = Geohash.latitude(source.score());
        } else if (source.size() > 0) {
            throw CollectionArgumentParser.error("could not decode requested zset member");
        }
    }

    private void readCircle(RespCommandContext request, int index) {
        isCircle = true;
        halfWidth = length(request, index, "radius");
        halfHeight = halfWidth;
        if (halfWidth < 0) {
            throw CollectionArgumentParser.error("radius cannot be negative");
        }
        metersPerUnit = RespGeoCommands.parseUnit(request, index + 1);
    }

    private void readBox(RespCommandContext request, int index) {
        isBox = true;
        halfWidth = length(request, index, "width") / 2;
        halfHeight = length(request, index + 1, "height") / 2;
        if (halfWidth < 0 || halfHeight < 0) {
            throw CollectionArgumentParser.error("height or width cannot be negative");
        }
        metersPerUnit = RespGeoCommands.parseUnit(request, index + 2);
    }

    private static double length(RespCommandContext request, int index, String name) {
        double length = DoubleTextCodec.parse(request.address(index), request.length(index));
        if (Double.isNaN(length)) {
            throw CollectionArgumentParser.error("need numeric " + name);
        }
        return length;
    }

    private void validate(RespCommandContext request) {
        if (destination > 0 && detailCount() > 0) {
            throw CollectionArgumentParser.error((form.isSearch() ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")
                    + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        if (form.isSearch() && !hasPosition && memberIndex == 0) {
            throw CollectionArgumentParser.error(
                    "exactly one of FROMMEMBER or FROMLONLAT can be specified for " + request.text(0));
        }
        if (form.isSearch() && !isCircle && !isBox) {
            throw CollectionArgumentParser.error(
                    "exactly one of BYRADIUS and BYBOX can be specified for " + request.text(0));
        }
        if (stopsAtCount && !hasCount) {
            throw CollectionArgumentParser.error("the ANY argument requires COUNT argument");
        }
    }

    /** The number of elements that follow each member in the reply. */
    int detailCount() {
        return (withDistance ? 1 : 0) + (withHash ? 1 : 0) + (withPosition ? 1 : 0);
    }

    GeoArea area() {
        return new GeoArea(longitude, latitude, halfWidth * metersPerUnit, halfHeight * metersPerUnit, isBox);
    }
}
