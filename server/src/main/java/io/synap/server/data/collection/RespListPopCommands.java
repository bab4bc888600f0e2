package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/** The commands that pop elements of lists or move them. Confined to one event loop. */
final class RespListPopCommands {
    private static final ValueType LIST = ValueType.LIST;

    private final CollectionAccessor keys;

    RespListPopCommands(CollectionAccessor keys) {
        this.keys = keys;
    }

    void register(RespCommandTable table) {
        table.add(ListDescriptors.LPOP, locked(1, request -> pop(request, true)));
        table.add(ListDescriptors.RPOP, locked(1, request -> pop(request, false)));
        table.add(ListDescriptors.BLPOP, request -> popOrWait(request, true));
        table.add(ListDescriptors.BRPOP, request -> popOrWait(request, false));
        table.add(ListDescriptors.LMPOP, request -> popSeveral(request, false));
        table.add(ListDescriptors.BLMPOP, request -> popSeveral(request, true));
        table.add(ListDescriptors.RPOPLPUSH, request -> move(request, false, true, MultiKeyPop.NO_WAIT));
        table.add(
                ListDescriptors.BRPOPLPUSH,
                request -> move(request, false, true, CollectionArgumentParser.timeoutMillis(request, 3)));
        table.add(
                ListDescriptors.LMOVE,
                request -> move(request, isLeft(request, 3), isLeft(request, 4), MultiKeyPop.NO_WAIT));
        table.add(
                ListDescriptors.BLMOVE,
                request -> move(
                        request,
                        isLeft(request, 3),
                        isLeft(request, 4),
                        CollectionArgumentParser.timeoutMillis(request, 5)));
    }

    private static boolean isLeft(RespCommandContext request, int index) {
        return CollectionArgumentParser.isFirstOf(request, index, "LEFT", "RIGHT");
    }

    private void pop(RespCommandContext request, boolean left) {
        if (request.count() > 3) {
            throw request.arity();
        }
        boolean several = request.count() == 3;
        long count = several ? CollectionArgumentParser.count(request, 2) : 1;
        CollectionCursor list = keys.open(request, 1, LIST);
        if (list.size() > 0) {
            take(request, 1, list, left, count, several);
        } else if (several) {
            request.reply().nullArray();
        } else {
            request.reply().nullBulk();
        }
    }

    private void popOrWait(RespCommandContext request, boolean left) {
        long timeoutMillis = CollectionArgumentParser.timeoutMillis(request, request.count() - 1);
        MultiKeyPop.execute(keys, request, LIST, 1, request.count() - 2, timeoutMillis, (key, list) -> {
            MultiKeyPop.beginReply(request, 2, key);
            take(request, key, list, left, 1, false);
        });
    }

    private void popSeveral(RespCommandContext request, boolean waits) {
        MultiKeyPop.Several pop = MultiKeyPop.Several.parse(request, waits ? 2 : 1, "LEFT", "RIGHT");
        long timeoutMillis = waits ? CollectionArgumentParser.timeoutMillis(request, 1) : MultiKeyPop.NO_WAIT;
        MultiKeyPop.execute(keys, request, LIST, pop.firstKey(), pop.lastKey(), timeoutMillis, (key, list) -> {
            MultiKeyPop.beginReply(request, 2, key);
            take(request, key, list, pop.isFirst(), pop.count(), true);
        });
    }

    /** Replies with elements of one end, and removes them. */
    private void take(
            RespCommandContext request, int key, CollectionCursor list, boolean left, long most, boolean asArray) {
        long size = list.size();
        long count = Math.min(most, size);
        if (asArray) {
            request.reply().array(Math.toIntExact(count));
        }
        RangeReplyWriter.reply(request, list, left ? 0 : size - 1, count, !left, CollectionItemWriter.MEMBER);
        request.reserveReply();
        remove(request, key, left, size, count);
    }

    private void remove(RespCommandContext request, int key, boolean left, long size, long count) {
        CollectionOperationWriter writer = keys.writer().removeRanges(LIST, request.key(key), request.length(key));
        write(
                request,
                left ? KeyspaceEventType.LPOP : KeyspaceEventType.RPOP,
                writer.range(left ? 0 : size - count, count).end());
    }

    private void move(RespCommandContext request, boolean fromLeft, boolean toLeft, long timeoutMillis) {
        if (!CollectionAccessor.hasLogSpace(request)) {
            return;
        }
        request.access().begin(request.shardsOf(1, 2));
        try {
            long source = MultiKeyPop.find(request, LIST, 1, 1);
            if (source != 0) {
                move(request, keys.open(request, 1, source), fromLeft, toLeft);
                return;
            }
        } finally {
            request.access().commit();
        }
        if (timeoutMillis == MultiKeyPop.NO_WAIT || request.isAtomic()) {
            request.reply().nullBulk();
        } else {
            request.block(LIST, 1, 1, timeoutMillis);
        }
    }

    /** It pushes first: that can be refused, and a list that is rotated never becomes empty. */
    private void move(RespCommandContext request, CollectionCursor source, boolean fromLeft, boolean toLeft) {
        long size = source.size() + (request.same(1, 2) ? 1 : 0);
        source.seek(fromLeft ? 0 : source.size() - 1);
        CollectionItemWriter.MEMBER.write(source, request.reply());
        request.reserveReply();
        CollectionOperationWriter writer = keys.writer().push(request.key(2), request.length(2), toLeft, 0);
        write(
                request,
                toLeft ? KeyspaceEventType.LPUSH : KeyspaceEventType.RPUSH,
                writer.member(source.member(), source.memberLength()).end());
        remove(request, 1, fromLeft, size, 1);
    }
}
