package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;
import static io.synap.server.data.collection.CollectionAccessor.locked;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.sorted.SortedSetRangeQuery.Unit;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import org.jspecify.annotations.Nullable;

/** The commands on ranges of sorted sets. Confined to one event loop. */
final class RespSortedSetRangeCommands {
    private final CollectionAccessor collections;
    private final SortedSetRangeQuery query = new SortedSetRangeQuery();

    RespSortedSetRangeCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        RespCommandTable lockingTable = table.decorated((_, handler) -> locked(1, handler));
        lockingTable.add(SortedSetDescriptors.ZRANGE, request -> range(request, null, /* reversed= */ false));
        lockingTable.add(SortedSetDescriptors.ZREVRANGE, request -> range(request, Unit.RANK, /* reversed= */ true));
        lockingTable.add(
                SortedSetDescriptors.ZRANGEBYSCORE, request -> range(request, Unit.SCORE, /* reversed= */ false));
        lockingTable.add(
                SortedSetDescriptors.ZREVRANGEBYSCORE, request -> range(request, Unit.SCORE, /* reversed= */ true));
        lockingTable.add(
                SortedSetDescriptors.ZRANGEBYLEX, request -> range(request, Unit.MEMBER, /* reversed= */ false));
        lockingTable.add(
                SortedSetDescriptors.ZREVRANGEBYLEX, request -> range(request, Unit.MEMBER, /* reversed= */ true));
        lockingTable.add(SortedSetDescriptors.ZCOUNT, request -> count(request, Unit.SCORE));
        lockingTable.add(SortedSetDescriptors.ZLEXCOUNT, request -> count(request, Unit.MEMBER));
        lockingTable.add(
                SortedSetDescriptors.ZREMRANGEBYRANK,
                request -> remove(request, Unit.RANK, KeyspaceEventType.ZREMRANGEBYRANK));
        lockingTable.add(
                SortedSetDescriptors.ZREMRANGEBYSCORE,
                request -> remove(request, Unit.SCORE, KeyspaceEventType.ZREMRANGEBYSCORE));
        lockingTable.add(
                SortedSetDescriptors.ZREMRANGEBYLEX,
                request -> remove(request, Unit.MEMBER, KeyspaceEventType.ZREMRANGEBYLEX));
        table.add(
                SortedSetDescriptors.ZRANGESTORE,
                request -> request.runResumable(new RespRangeStoreCommand(collections, request)));
    }

    private void range(RespCommandContext request, @Nullable Unit unit, boolean reversed) {
        query.parse(request, 2, unit, reversed, /* isStore= */ false);
        CollectionCursor items = collections.read(request, 1, SORTED_SET);
        query.select(request, items);
        query.reply(request, items);
    }

    private void count(RespCommandContext request, Unit unit) {
        query.parseBounds(request, 2, unit);
        query.select(request, collections.read(request, 1, SORTED_SET));
        request.reply().integer(query.count());
    }

    private void remove(RespCommandContext request, Unit unit, KeyspaceEventType event) {
        query.parseBounds(request, 2, unit);
        query.select(request, collections.open(request, 1, SORTED_SET));
        if (query.count() > 0) {
            CollectionOperationWriter out =
                    collections.writer().beginRemoveRanges(SORTED_SET, request.checkedKeyAddress(1), request.length(1));
            var _ = CollectionAccessor.write(
                    request, event, out.range(query.first(), query.count()).end());
        }
        request.reply().integer(query.count());
    }
}
