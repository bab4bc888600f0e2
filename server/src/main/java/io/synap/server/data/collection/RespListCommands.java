package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/** The commands on lists, except those that pop. Confined to one event loop. */
final class RespListCommands {
    private static final ValueType LIST = ValueType.LIST;

    private final CollectionAccessor collections;

    RespListCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        table.add(ListDescriptors.LPUSH, request -> push(request, /* atHead= */ true, 0));
        table.add(ListDescriptors.RPUSH, request -> push(request, /* atHead= */ false, 0));
        table.add(
                ListDescriptors.LPUSHX,
                request -> push(request, /* atHead= */ true, CollectionOperationWriter.IF_PRESENT));
        table.add(
                ListDescriptors.RPUSHX,
                request -> push(request, /* atHead= */ false, CollectionOperationWriter.IF_PRESENT));
        table.add(
                ListDescriptors.LLEN,
                locked(
                        1,
                        request -> request.reply()
                                .integer(collections.read(request, 1, LIST).size())));
        table.add(ListDescriptors.LINDEX, locked(1, this::get));
        table.add(ListDescriptors.LSET, locked(1, this::set));
        table.add(ListDescriptors.LRANGE, locked(1, this::range));
        table.add(ListDescriptors.LTRIM, locked(1, this::trim));
        table.add(
                ListDescriptors.LPOS,
                request -> request.runResumable(new RespListSearchCommand.Positions(collections, request)));
        table.add(
                ListDescriptors.LREM,
                request -> request.runResumable(new RespListSearchCommand.Removal(collections, request)));
        table.add(
                ListDescriptors.LINSERT,
                request -> request.runResumable(new RespListSearchCommand.Insertion(collections, request)));
    }

    private void push(RespCommandContext request, boolean atHead, int options) {
        collections.writer().beginPush(request.checkedKeyAddress(1), request.length(1), atHead, options);
        OperationOutcome outcome = write(
                request,
                atHead ? KeyspaceEventType.LPUSH : KeyspaceEventType.RPUSH,
                collections.addMembersAndEnd(request, 2));
        request.reply().integer(outcome.itemNumber(CollectionOperationWriter.SIZE));
    }

    /** The rank of the index in the second argument; -1 if there is no such element. */
    private static long rank(RespCommandContext request, long size) {
        long index = request.integer(2);
        return index < -size || index >= size ? -1 : index < 0 ? index + size : index;
    }

    private void get(RespCommandContext request) {
        CollectionCursor list = collections.read(request, 1, LIST);
        long rank = list.size() == 0 ? -1 : rank(request, list.size());
        if (rank >= 0 && list.seek(rank)) {
            CollectionItemWriter.MEMBER.write(list, request.reply());
        } else {
            request.reply().nullBulk();
        }
    }

    private void set(RespCommandContext request) {
        long size = collections.open(request, 1, LIST).size();
        if (size == 0) {
            throw new SynapException(ErrorCode.KEY_NOT_FOUND, "no such key");
        }
        long rank = rank(request, size);
        if (rank < 0) {
            throw CollectionArgumentParser.error("index out of range");
        }
        collections.writer().beginSet(request.checkedKeyAddress(1), request.length(1), rank);
        write(request, KeyspaceEventType.LSET, collections.addMembersAndEnd(request, 3));
        request.reply().ok();
    }

    private void range(RespCommandContext request) {
        long start = request.integer(2);
        long stop = request.integer(3);
        CollectionCursor list = collections.read(request, 1, LIST);
        long count = RangeReplyWriter.count(start, stop, list.size());
        request.reply().array(Math.toIntExact(count));
        RangeReplyWriter.reply(
                request,
                list,
                RangeReplyWriter.firstRank(start, list.size()),
                count,
                /* backwards= */ false,
                CollectionItemWriter.MEMBER);
    }

    private void trim(RespCommandContext request) {
        long start = request.integer(2);
        long stop = request.integer(3);
        long size = collections.open(request, 1, LIST).size();
        long retainedCount = RangeReplyWriter.count(start, stop, size);
        if (retainedCount < size) {
            long firstRetained = retainedCount == 0 ? 0 : RangeReplyWriter.firstRank(start, size);
            CollectionOperationWriter writer =
                    collections.writer().beginRemoveRanges(LIST, request.checkedKeyAddress(1), request.length(1));
            // Remove the head, then the tail. Each range is a start and a count in the list as the previous removal
            // left it.
            write(
                    request,
                    KeyspaceEventType.LTRIM,
                    writer.range(0, firstRetained)
                            .range(retainedCount, size - firstRetained - retainedCount)
                            .end());
        }
        request.reply().ok();
    }
}
