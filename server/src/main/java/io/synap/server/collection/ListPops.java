package io.synap.server.collection;

import static io.synap.server.collection.CollectionKeys.locked;
import static io.synap.server.collection.CollectionKeys.write;

import io.synap.engine.kv.Items;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.server.notify.KeyEvent;

/** The commands that pop elements of lists or move them. Confined to one event loop. */
final class ListPops {
    private static final ValueType LIST = ValueType.LIST;

    private final CollectionKeys keys;

    ListPops(CollectionKeys keys) {
        this.keys = keys;
    }

    void register(CollectionCommands.Table table) {
        table.add("LPOP", locked(1, request -> pop(request, true)));
        table.add("RPOP", locked(1, request -> pop(request, false)));
        table.add("BLPOP", request -> popOrWait(request, true));
        table.add("BRPOP", request -> popOrWait(request, false));
        table.add("LMPOP", request -> popSeveral(request, false));
        table.add("BLMPOP", request -> popSeveral(request, true));
        table.add("RPOPLPUSH", request -> move(request, false, true, Pops.NO_WAIT));
        table.add("BRPOPLPUSH", request -> move(request, false, true, Arguments.timeoutMillis(request, 3)));
        table.add("LMOVE", request -> move(request, isLeft(request, 3), isLeft(request, 4), Pops.NO_WAIT));
        table.add(
                "BLMOVE",
                request -> move(request, isLeft(request, 3), isLeft(request, 4), Arguments.timeoutMillis(request, 5)));
    }

    private static boolean isLeft(Request request, int index) {
        return Arguments.isFirstOf(request, index, "LEFT", "RIGHT");
    }

    private void pop(Request request, boolean left) {
        if (request.count() > 3) {
            throw request.arity();
        }
        boolean several = request.count() == 3;
        long count = several ? Arguments.count(request, 2) : 1;
        Items list = keys.open(request, 1, LIST);
        if (list.size() > 0) {
            take(request, 1, list, left, count, several);
        } else if (several) {
            request.reply().nullArray();
        } else {
            request.reply().nullBulk();
        }
    }

    private void popOrWait(Request request, boolean left) {
        long timeoutMillis = Arguments.timeoutMillis(request, request.count() - 1);
        Pops.execute(keys, request, LIST, 1, request.count() - 2, timeoutMillis, (key, list) -> {
            Pops.beginReply(request, 2, key);
            take(request, key, list, left, 1, false);
        });
    }

    private void popSeveral(Request request, boolean waits) {
        Pops.Several pop = Pops.Several.parse(request, waits ? 2 : 1, "LEFT", "RIGHT");
        long timeoutMillis = waits ? Arguments.timeoutMillis(request, 1) : Pops.NO_WAIT;
        Pops.execute(keys, request, LIST, pop.firstKey(), pop.lastKey(), timeoutMillis, (key, list) -> {
            Pops.beginReply(request, 2, key);
            take(request, key, list, pop.isFirst(), pop.count(), true);
        });
    }

    /** Replies with elements of one end, and removes them. */
    private void take(Request request, int key, Items list, boolean left, long most, boolean asArray) {
        long size = list.size();
        long count = Math.min(most, size);
        if (asArray) {
            request.reply().array(Math.toIntExact(count));
        }
        Ranges.reply(request, list, left ? 0 : size - 1, count, !left, ItemFormat.MEMBER);
        request.reserveReply();
        remove(request, key, left, size, count);
    }

    private void remove(Request request, int key, boolean left, long size, long count) {
        CollectionWriter writer = keys.writer().removeRanges(LIST, request.key(key), request.length(key));
        write(
                request,
                left ? KeyEvent.LPOP : KeyEvent.RPOP,
                writer.range(left ? 0 : size - count, count).end());
    }

    private void move(Request request, boolean fromLeft, boolean toLeft, long timeoutMillis) {
        if (!CollectionKeys.hasLogSpace(request)) {
            return;
        }
        request.access().begin(CollectionKeys.shards(request, 1, 2));
        try {
            long source = Pops.find(request, LIST, 1, 1);
            if (source != 0) {
                move(request, keys.open(request, 1, source), fromLeft, toLeft);
                return;
            }
        } finally {
            request.access().commit();
        }
        if (timeoutMillis == Pops.NO_WAIT || request.isAtomic()) {
            request.reply().nullBulk();
        } else {
            request.block(LIST, 1, 1, timeoutMillis);
        }
    }

    /** It pushes first: that can be refused, and a list that is rotated never becomes empty. */
    private void move(Request request, Items source, boolean fromLeft, boolean toLeft) {
        long size = source.size() + (request.same(1, 2) ? 1 : 0);
        source.seek(fromLeft ? 0 : source.size() - 1);
        ItemFormat.MEMBER.write(source, request.reply());
        request.reserveReply();
        CollectionWriter writer = keys.writer().push(request.key(2), request.length(2), toLeft, 0);
        write(
                request,
                toLeft ? KeyEvent.LPUSH : KeyEvent.RPUSH,
                writer.member(source.member(), source.memberLength()).end());
        remove(request, 1, fromLeft, size, 1);
    }
}
