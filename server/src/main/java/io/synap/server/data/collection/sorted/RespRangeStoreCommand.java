package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.SlicedCollectionCommand;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.List;

/** ZRANGESTORE. Confined to one event loop; an instance is one command. */
final class RespRangeStoreCommand extends SlicedCollectionCommand {
    private final SortedSetRangeQuery query = new SortedSetRangeQuery();
    private List<CollectionCursor> sources = List.of();

    RespRangeStoreCommand(CollectionAccessor collections, RespCommandContext request) {
        super(collections, ValueType.SORTED_SET, 2, 2, 1);
        query.parse(request, 3, null, false, true);
    }

    @Override
    protected void start(List<CollectionCursor> sources) {
        this.sources = sources;
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        CollectionCursor items = sources.getFirst();
        query.select(request, items);
        SortedResultCommand.checkStoreSize(request, query.count());
        var _ = items.seek(query.first());
        store(request, ValueType.SORTED_SET, KeyspaceEventType.ZRANGESTORE, query.count(), out -> {
            out.member(items.member(), items.memberLength()).score(items.score());
            var _ = items.next();
        });
        return true;
    }
}
