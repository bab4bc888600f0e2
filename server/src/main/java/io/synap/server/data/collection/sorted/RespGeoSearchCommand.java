package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Collections;
import java.util.Iterator;

/**
 * Executes GEOSEARCH or GEORADIUS: scans the score range of each geohash cell that covers the area, and keeps the
 * members that lie inside. A {@code row} is the native address of a match in the {@link SortBuffer}. Confined to one
 * event loop; an instance is one command.
 */
final class RespGeoSearchCommand extends SortedResultCommand {
    private final GeoQuery.Form form;
    private GeoQuery query;
    private GeoArea area;
    private Iterator<GeoArea.Scores> cells = Collections.emptyIterator();

    /** The exclusive upper score of the current cell. */
    private double cellEnd;

    private boolean hasMember;

    private RespGeoSearchCommand(CollectionAccessor collections, GeoQuery.Form form, GeoQuery query) {
        super(collections, form.source, form.source, query.destination);
        this.form = form;
        this.query = query;
        this.area = query.area();
    }

    static void execute(CollectionAccessor collections, RespCommandContext request, GeoQuery.Form form) {
        GeoQuery query;
        request.access().begin(request.shardMaskOf(form.source, form.source));
        try {
            query = new GeoQuery(request, form, collections.open(request, form.source, SORTED_SET));
        } finally {
            request.access().commit();
        }
        request.runResumable(new RespGeoSearchCommand(collections, form, query));
    }

    @Override
    void begin(RespCommandContext request) {
        // The member at the centre may have moved since the arguments were checked.
        query = new GeoQuery(request, form, sources.getFirst());
        area = query.area();
        cells = area.cells().iterator();
        hasMember = false;
    }

    @Override
    boolean collect(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        for (int i = 0; i < ITEMS_PER_STEP; i++) {
            if (query.stopsAtCount && rows.size() == query.count) {
                return true;
            }
            if (hasMember && items.score() < cellEnd) {
                addIfInArea(items);
                hasMember = items.next();
            } else if (cells.hasNext()) {
                GeoArea.Scores cell = cells.next();
                cellEnd = (double) cell.to();
                hasMember = items.seek(items.countBelowScore((double) cell.from(), /* orEqual= */ false));
            } else {
                return true;
            }
        }
        return false;
    }

    /**
     * Adds the current member if it is in the area, with its distance as the sort key and its geohash score as extra
     * bytes.
     */
    private void addIfInArea(CollectionCursor items) {
        double meters = area.metersTo(items.score());
        if (meters >= 0 && (query.stopsAtCount || rows.mayBeInTopK(query.count, meters, query.descending))) {
            RawMemory.putLong(
                    rows.addReservingDetail(items, meters, Double.BYTES), Double.doubleToRawLongBits(items.score()));
        }
    }

    @Override
    boolean sort(RespCommandContext request) {
        return query.sorted ? rows.sortStep(SortBuffer.TieBreak.UNCHANGED, query.descending) : rows.indexStep();
    }

    @Override
    void store(RespCommandContext request) {
        KeyspaceEventType event = form == GeoQuery.Form.GEOSEARCHSTORE
                ? KeyspaceEventType.GEOSEARCHSTORE
                : KeyspaceEventType.GEORADIUSSTORE;
        storeRows(request, event, count(), query.storesDistance ? this::distance : RespGeoSearchCommand::position);
    }

    @Override
    protected void finish(RespCommandContext request) {
        request.reply().array(count());
        reply(request, count(), this::write);
    }

    private int count() {
        return (int) Math.min(rows.size(), query.count);
    }

    private double distance(long row) {
        return SortBuffer.score(row) / query.metersPerUnit;
    }

    private static double position(long row) {
        return SortBuffer.readDouble(SortBuffer.detail(row));
    }

    private void write(RespReplyEncoder reply, long row) {
        if (query.detailCount() > 0) {
            reply.array(1 + query.detailCount());
        }
        reply.bulk(row, OffHeapMemberBuffer.length(row));
        if (query.withDistance) {
            RespGeoCommands.replyDistance(reply, distance(row));
        }
        if (query.withHash) {
            reply.integer(Geohash.bits(position(row)));
        }
        if (query.withPosition) {
            RespGeoCommands.replyPosition(reply, position(row));
        }
    }
}
