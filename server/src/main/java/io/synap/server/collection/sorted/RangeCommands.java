package io.synap.server.collection.sorted;

import static io.synap.protocol.operation.ValueType.SORTED_SET;
import static io.synap.server.collection.CollectionKeys.locked;

import io.synap.engine.kv.Items;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.server.collection.CollectionCommands;
import io.synap.server.collection.CollectionKeys;
import io.synap.server.collection.LongOperation;
import io.synap.server.collection.Request;
import io.synap.server.collection.sorted.RangeQuery.Unit;
import io.synap.server.notify.KeyEvent;
import org.jspecify.annotations.Nullable;

/** The commands on ranges of sorted sets. Confined to one event loop. */
final class RangeCommands {
    private final CollectionKeys keys;
    private final RangeQuery query = new RangeQuery();

    RangeCommands(CollectionKeys keys) {
        this.keys = keys;
    }

    void register(CollectionCommands.Table table) {
        table.add("ZRANGE", locked(1, request -> range(request, null, false)));
        table.add("ZREVRANGE", locked(1, request -> range(request, Unit.RANK, true)));
        table.add("ZRANGEBYSCORE", locked(1, request -> range(request, Unit.SCORE, false)));
        table.add("ZREVRANGEBYSCORE", locked(1, request -> range(request, Unit.SCORE, true)));
        table.add("ZRANGEBYLEX", locked(1, request -> range(request, Unit.MEMBER, false)));
        table.add("ZREVRANGEBYLEX", locked(1, request -> range(request, Unit.MEMBER, true)));
        table.add("ZCOUNT", locked(1, request -> count(request, Unit.SCORE)));
        table.add("ZLEXCOUNT", locked(1, request -> count(request, Unit.MEMBER)));
        table.add("ZREMRANGEBYRANK", locked(1, request -> remove(request, Unit.RANK, KeyEvent.ZREMRANGEBYRANK)));
        table.add("ZREMRANGEBYSCORE", locked(1, request -> remove(request, Unit.SCORE, KeyEvent.ZREMRANGEBYSCORE)));
        table.add("ZREMRANGEBYLEX", locked(1, request -> remove(request, Unit.MEMBER, KeyEvent.ZREMRANGEBYLEX)));
        CollectionCommands.Handler store = locked(2, this::store);
        table.add("ZRANGESTORE", request -> {
            if (CollectionKeys.hasLogSpace(request)) {
                store.execute(request);
            }
        });
    }

    private void range(Request request, @Nullable Unit unit, boolean reversed) {
        query.parse(request, 2, unit, reversed, false);
        Items items = keys.read(request, 1, SORTED_SET);
        query.select(request, items);
        query.reply(request, items);
    }

    private void store(Request request) {
        query.parse(request, 3, null, false, true);
        Items items = keys.read(request, 2, SORTED_SET);
        query.select(request, items);
        try (LongOperation out = Ordering.replace(keys, request, 1, SORTED_SET, query.count())) {
            for (long i = 0; i < query.count() && (i == 0 ? items.seek(query.first()) : items.next()); i++) {
                out.next().member(items.member(), items.memberLength()).score(items.score());
            }
            Ordering.write(request, out, KeyEvent.ZRANGESTORE, query.count());
        }
    }

    private void count(Request request, Unit unit) {
        query.parseEnds(request, 2, unit);
        query.select(request, keys.read(request, 1, SORTED_SET));
        request.reply().integer(query.count());
    }

    private void remove(Request request, Unit unit, KeyEvent event) {
        query.parseEnds(request, 2, unit);
        query.select(request, keys.open(request, 1, SORTED_SET));
        if (query.count() > 0) {
            CollectionWriter out = keys.writer().removeRanges(SORTED_SET, request.key(1), request.length(1));
            var _ = CollectionKeys.write(
                    request, event, out.range(query.first(), query.count()).end());
        }
        request.reply().integer(query.count());
    }
}
