package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.SlicedCollectionCommand;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.List;

/** ZRANGESTORE. Confined to one event loop; an instance is one command. */
final class RespRangeStoreCommand extends SlicedCollectionCommand {
    private static final int SOURCE_ARGUMENT = 2;
    private static final int DESTINATION_ARGUMENT = 1;
    private static final int MIN_BOUND_ARGUMENT = 3;

    private final SortedSetRangeQuery query = new SortedSetRangeQuery();
    private List<CollectionCursor> sources = List.of();

    RespRangeStoreCommand(CollectionAccessor collections, RespCommandContext request) {
        super(collections, ValueType.SORTED_SET, SOURCE_ARGUMENT, SOURCE_ARGUMENT, DESTINATION_ARGUMENT);
        query.parse(request, MIN_BOUND_ARGUMENT, /* boundUnit= */ null, /* backwards= */ false, /* isStore= */ true);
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
