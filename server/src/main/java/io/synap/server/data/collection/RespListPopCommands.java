package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/**
 * The Redis commands that pop or move list elements. Confined to one event loop.
 *
 * <p>Keys are addressed by argument index. Each command writes its reply and checks that the transport can deliver it
 * ({@code reserveReply}) before it removes elements, so that a refused reply loses no data.
 */
final class RespListPopCommands {
    private static final ValueType LIST = ValueType.LIST;

    private final CollectionAccessor collections;

    RespListPopCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        table.add(ListDescriptors.LPOP, locked(1, request -> pop(request, /* left= */ true)));
        table.add(ListDescriptors.RPOP, locked(1, request -> pop(request, /* left= */ false)));
        table.add(ListDescriptors.BLPOP, request -> popOrWait(request, /* left= */ true));
        table.add(ListDescriptors.BRPOP, request -> popOrWait(request, /* left= */ false));
        table.add(ListDescriptors.LMPOP, request -> multiPop(request, /* isBlocking= */ false));
        table.add(ListDescriptors.BLMPOP, request -> multiPop(request, /* isBlocking= */ true));
        table.add(
                ListDescriptors.RPOPLPUSH,
                request -> moveOrBlock(request, /* fromLeft= */ false, /* toLeft= */ true, MultiKeyPop.NO_WAIT));
        table.add(
                ListDescriptors.BRPOPLPUSH,
                request -> moveOrBlock(
                        request,
                        /* fromLeft= */ false,
                        /* toLeft= */ true,
                        CollectionArgumentParser.timeoutMillis(request, 3)));
        table.add(
                ListDescriptors.LMOVE,
                request -> moveOrBlock(request, isLeft(request, 3), isLeft(request, 4), MultiKeyPop.NO_WAIT));
        table.add(
                ListDescriptors.BLMOVE,
                request -> moveOrBlock(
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
            throw request.arityError();
        }
        boolean hasCount = request.count() == 3;
        long count = hasCount ? CollectionArgumentParser.popCount(request, 2) : 1;
        CollectionCursor list = collections.open(request, 1, LIST);
        if (list.size() > 0) {
            popAndReply(request, 1, list, left, count, hasCount);
        } else if (hasCount) {
            request.reply().nullArray();
        } else {
            request.reply().nullBulk();
        }
    }

    private void popOrWait(RespCommandContext request, boolean left) {
        long timeoutMillis = CollectionArgumentParser.timeoutMillis(request, request.count() - 1);
        MultiKeyPop.execute(collections, request, LIST, 1, request.count() - 2, timeoutMillis, (keyIndex, list) -> {
            MultiKeyPop.beginReply(request, 2, keyIndex);
            popAndReply(request, keyIndex, list, left, 1, /* asArray= */ false);
        });
    }

    private void multiPop(RespCommandContext request, boolean isBlocking) {
        MultiKeyPop.Arguments pop = MultiKeyPop.Arguments.parse(request, isBlocking ? 2 : 1, "LEFT", "RIGHT");
        long timeoutMillis = isBlocking ? CollectionArgumentParser.timeoutMillis(request, 1) : MultiKeyPop.NO_WAIT;
        MultiKeyPop.execute(
                collections, request, LIST, pop.firstKey(), pop.lastKey(), timeoutMillis, (keyIndex, list) -> {
                    MultiKeyPop.beginReply(request, 2, keyIndex);
                    popAndReply(request, keyIndex, list, pop.isFirst(), pop.count(), /* asArray= */ true);
                });
    }

    /** Replies with elements of one end, and removes them. */
    private void popAndReply(
            RespCommandContext request,
            int keyIndex,
            CollectionCursor list,
            boolean left,
            long countMax,
            boolean asArray) {
        long size = list.size();
        long count = Math.min(countMax, size);
        if (asArray) {
            request.reply().array(Math.toIntExact(count));
        }
        RangeReplyWriter.reply(request, list, left ? 0 : size - 1, count, !left, CollectionItemWriter.MEMBER);
        request.reserveReply();
        remove(request, keyIndex, left, size, count);
    }

    private void remove(RespCommandContext request, int keyIndex, boolean left, long size, long count) {
        CollectionOperationWriter writer = collections
                .writer()
                .beginRemoveRanges(LIST, request.checkedKeyAddress(keyIndex), request.length(keyIndex));
        write(
                request,
                left ? KeyspaceEventType.LPOP : KeyspaceEventType.RPOP,
                writer.range(left ? 0 : size - count, count).end());
    }

    private void moveOrBlock(RespCommandContext request, boolean fromLeft, boolean toLeft, long timeoutMillis) {
        if (!CollectionAccessor.hasLogSpace(request)) {
            return;
        }
        request.access().begin(request.shardMaskOf(1, 2));
        try {
            long source = MultiKeyPop.findEntry(request, LIST, 1, 1);
            if (source != 0) {
                moveElement(request, collections.open(request, 1, source), fromLeft, toLeft);
                return;
            }
        } finally {
            request.access().commit();
        }
        // The source is empty. Inside MULTI or a script, a blocking command returns null instead of waiting.
        if (timeoutMillis == MultiKeyPop.NO_WAIT || request.isAtomic()) {
            request.reply().nullBulk();
        } else {
            request.blockOnKeys(LIST, 1, 1, timeoutMillis);
        }
    }

    /** Pushes before it pops, because the push can be refused, and a list that is rotated must never become empty. */
    private void moveElement(RespCommandContext request, CollectionCursor source, boolean fromLeft, boolean toLeft) {
        // If source and destination are the same list, it is one element longer after the push.
        long size = source.size() + (request.argumentsEqual(1, 2) ? 1 : 0);
        source.seek(fromLeft ? 0 : source.size() - 1);
        CollectionItemWriter.MEMBER.write(source, request.reply());
        request.reserveReply();
        CollectionOperationWriter writer =
                collections.writer().beginPush(request.checkedKeyAddress(2), request.length(2), toLeft, 0);
        write(
                request,
                toLeft ? KeyspaceEventType.LPUSH : KeyspaceEventType.RPUSH,
                writer.member(source.member(), source.memberLength()).end());
        remove(request, 1, fromLeft, size, 1);
    }
}
