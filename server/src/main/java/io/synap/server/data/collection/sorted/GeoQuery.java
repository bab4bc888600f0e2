package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;

/** The arguments of a search for positions. Confined to one event loop. */
final class GeoQuery {
    /** The commands, by their names. */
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
    boolean any;
    long count = Long.MAX_VALUE;

    /** The argument with the key that it stores to; 0 for none. */
    int destination;

    boolean storesDistance;

    /** In meters. */
    double unit = 1;

    private final Form form;
    private boolean counted;

    /** The argument with the member at the centre; 0 for none. */
    private int member;

    private boolean hasPosition;
    private double longitude;
    private double latitude;

    private boolean isCircle;
    private boolean isBox;
    private double halfWidth;
    private double halfHeight;

    /** @param source is searched; which error comes first depends on it */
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
        check(request);
        // The nearest ones are meant.
        sorted |= counted && !any;
    }

    private boolean readFlag(RespCommandContext request, int at) {
        if (request.is(at, "WITHDIST")) {
            withDistance = true;
        } else if (request.is(at, "WITHHASH")) {
            withHash = true;
        } else if (request.is(at, "WITHCOORD")) {
            withPosition = true;
        } else if (request.is(at, "ANY")) {
            any = true;
        } else if (request.is(at, "ASC") || request.is(at, "DESC")) {
            sorted = true;
            descending = request.is(at, "DESC");
        } else if (request.is(at, "STOREDIST") && form == Form.GEOSEARCHSTORE) {
            storesDistance = true;
        } else {
            return false;
        }
        return true;
    }

    /** Returns the number of arguments that it has read. */
    private int readSearchOption(RespCommandContext request, int at, CollectionCursor source) {
        int rest = request.count() - at - 1;
        if (request.is(at, "FROMMEMBER") && rest >= 1 && !hasPosition) {
            readMember(request, at + 1, source);
            return 2;
        }
        if (request.is(at, "FROMLONLAT") && rest >= 2 && member == 0) {
            readPosition(request, at + 1);
            return 3;
        }
        if (request.is(at, "BYRADIUS") && rest >= 2 && !isBox) {
            readCircle(request, at + 1);
            return 3;
        }
        if (request.is(at, "BYBOX") && rest >= 3 && !isCircle) {
            readBox(request, at + 1);
            return 4;
        }
        return readOption(request, at);
    }

    private int readOption(RespCommandContext request, int at) {
        boolean mayStore = form == Form.GEORADIUS || form == Form.GEORADIUSBYMEMBER;
        if (at + 1 < request.count() && request.is(at, "COUNT")) {
            counted = true;
            count = request.integer(at + 1);
            if (count <= 0) {
                throw CollectionArgumentParser.error("COUNT must be > 0");
            }
        } else if (at + 1 < request.count() && mayStore) {
            storesDistance = CollectionArgumentParser.isFirstOf(request, at, "STOREDIST", "STORE");
            destination = at + 1;
        } else {
            throw CollectionArgumentParser.syntax();
        }
        return 2;
    }

    private void readPosition(RespCommandContext request, int at) {
        hasPosition = true;
        longitude = RespSortedSetCommands.number(request, at);
        latitude = RespSortedSetCommands.number(request, at + 1);
        RespGeoCommands.check(longitude, latitude);
    }

    private void readMember(RespCommandContext request, int at, CollectionCursor source) {
        member = at;
        if (CollectionAccessor.find(request, source, member)) {
            longitude = Geohash.longitude(source.score());
            latitude = Geohash.latitude(source.score());
        } else if (source.size() > 0) {
            throw CollectionArgumentParser.error("could not decode requested zset member");
        }
    }

    private void readCircle(RespCommandContext request, int at) {
        isCircle = true;
        halfWidth = length(request, at, "radius");
        halfHeight = halfWidth;
        if (halfWidth < 0) {
            throw CollectionArgumentParser.error("radius cannot be negative");
        }
        unit = RespGeoCommands.unit(request, at + 1);
    }

    private void readBox(RespCommandContext request, int at) {
        isBox = true;
        halfWidth = length(request, at, "width") / 2;
        halfHeight = length(request, at + 1, "height") / 2;
        if (halfWidth < 0 || halfHeight < 0) {
            throw CollectionArgumentParser.error("height or width cannot be negative");
        }
        unit = RespGeoCommands.unit(request, at + 2);
    }

    private static double length(RespCommandContext request, int at, String name) {
        double length = DoubleTextCodec.parse(request.address(at), request.length(at));
        if (Double.isNaN(length)) {
            throw CollectionArgumentParser.error("need numeric " + name);
        }
        return length;
    }

    private void check(RespCommandContext request) {
        if (destination > 0 && details() > 0) {
            throw CollectionArgumentParser.error((form.isSearch() ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")
                    + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        if (form.isSearch() && !hasPosition && member == 0) {
            throw CollectionArgumentParser.error(
                    "exactly one of FROMMEMBER or FROMLONLAT can be specified for " + request.text(0));
        }
        if (form.isSearch() && !isCircle && !isBox) {
            throw CollectionArgumentParser.error(
                    "exactly one of BYRADIUS and BYBOX can be specified for " + request.text(0));
        }
        if (any && !counted) {
            throw CollectionArgumentParser.error("the ANY argument requires COUNT argument");
        }
    }

    /** The number of elements that follow each member in the reply. */
    int details() {
        return (withDistance ? 1 : 0) + (withHash ? 1 : 0) + (withPosition ? 1 : 0);
    }

    GeoArea area() {
        return new GeoArea(longitude, latitude, halfWidth * unit, halfHeight * unit, isBox);
    }
}
