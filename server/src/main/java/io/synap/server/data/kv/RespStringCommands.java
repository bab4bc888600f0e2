package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * The Redis string commands, except SET and its variants. Arguments are addressed by index, where 0 is the command
 * name. An {@code entry} is the native address of a stored key, or 0 if it is absent. Confined to one event loop.
 */
final class RespStringCommands {

    private final KvService kv;
    private final OldValueReplyWriter resultWriter;

    RespStringCommands(RespReplyEncoder reply, KvService kv) {
        this.kv = kv;
        this.resultWriter = new OldValueReplyWriter(reply);
    }

    void register(RespCommandTable table) {
        table.add(KvValueDescriptors.GET, RespStringCommands::get);
        table.add(KvValueDescriptors.MGET, RespStringCommands::getAll);
        table.add(KvValueDescriptors.MSET, call -> setAll(call, /* onlyIfAllAbsent= */ false));
        table.add(KvValueDescriptors.MSETNX, call -> setAll(call, /* onlyIfAllAbsent= */ true));
        table.add(KvValueDescriptors.APPEND, this::append);
        table.add(KvValueDescriptors.STRLEN, RespStringCommands::strlen);
        table.add(KvValueDescriptors.GETRANGE, RespStringCommands::getRange);
        table.add(KvValueDescriptors.SUBSTR, RespStringCommands::getRange);
        table.add(KvValueDescriptors.SETRANGE, this::setRange);
        table.add(KvValueDescriptors.INCR, call -> increment(call, 1));
        table.add(KvValueDescriptors.DECR, call -> increment(call, -1));
        table.add(KvValueDescriptors.INCRBY, call -> increment(call, call.integer(2)));
        table.add(KvValueDescriptors.DECRBY, this::decrementBy);
        table.add(KvValueDescriptors.INCRBYFLOAT, this::incrementFloat);
    }

    private static void get(RespCommandContext call) {
        if (!RespKeyReader.writeValue(call, 1, call.reply())) {
            call.recordMiss();
            call.reply().nullBulk();
        }
    }

    private static void strlen(RespCommandContext call) {
        int length = RespKeyReader.valueLength(call, 1);
        if (length < 0) {
            call.recordMiss();
        }
        call.reply().integer(Math.max(0, length));
    }

    private static void getAll(RespCommandContext call) {
        int keyCount = call.count() - 1;
        call.reply().array(keyCount);
        ShardAccessor accessor = call.access();
        accessor.begin(call.shardMaskOf(1, keyCount));
        try {
            for (int i = 1; i <= keyCount; i++) {
                writeValueOrNull(call, i, accessor.findLocked(call.checkedKeyAddress(i), call.length(i)));
            }
        } finally {
            accessor.commit(/* onlyReadKeys= */ true);
        }
    }

    /** MGET replies with null for a key of another type. */
    private static void writeValueOrNull(RespCommandContext call, int argument, long entry) {
        long key = call.checkedKeyAddress(argument);
        int length = call.length(argument);
        if (entry == 0) {
            call.access().notifyKeyMiss(key, length);
        }
        if (entry == 0 || !KeyValueEntry.isString(entry)) {
            call.reply().nullBulk();
        } else {
            call.reply().value(entry, call.access().shard(HashSlots.shardOf(key, length)));
        }
    }

    private void setAll(RespCommandContext call, boolean onlyIfAllAbsent) {
        if (call.count() % 2 == 0) {
            throw call.arityError();
        }
        kv.beginSetAll();
        for (int i = 1; i < call.count(); i += 2) {
            kv.addToSetAll(call.checkedName(i), call.argument(i + 1), 0, 0);
        }
        boolean done = kv.setAll(onlyIfAllAbsent ? OperationFlags.IF_ABSENT : 0);
        if (onlyIfAllAbsent) {
            call.reply().integer(done);
        } else {
            call.reply().ok();
        }
    }

    private void append(RespCommandContext call) {
        replyNumber(call, kv.append(call.checkedName(1), call.argument(2)));
    }

    private static void getRange(RespCommandContext call) {
        long start = call.integer(2);
        long end = call.integer(3);
        ShardAccessor accessor = call.access();
        long entry = accessor.openEntry(call.checkedKeyAddress(1), call.length(1), ValueType.STRING);
        try {
            if (entry == 0) {
                accessor.notifyKeyMiss(call.checkedKeyAddress(1), call.length(1));
                call.recordMiss();
            }
            long total = entry == 0 ? 0 : KeyValueEntry.valueLength(entry);
            if (start < 0 && end < 0 && start > end) {
                call.reply().bulk("");
                return;
            }
            long from = Math.max(0, start < 0 ? total + start : start);
            long to = Math.min(total - 1, Math.max(0, end < 0 ? total + end : end));
            if (from > to || total == 0) {
                call.reply().bulk("");
            } else {
                call.reply().valueRange(entry, accessor.lockedShard(), (int) from, (int) (to - from + 1));
            }
        } finally {
            accessor.close();
        }
    }

    private void setRange(RespCommandContext call) {
        long offset = call.integer(2);
        if (offset < 0) {
            throw new SynapException(ErrorCode.OFFSET_OUT_OF_RANGE);
        }
        long growthBytes = call.length(3) == 0 ? 0 : Math.min(offset, Integer.MAX_VALUE);
        // If the write-ahead log is full, the command is retried later.
        if (!call.ensureLogSpaceOrPostpone(call.length(1) + growthBytes + call.length(3))) {
            return;
        }
        replyNumber(call, kv.setRange(call.checkedName(1), offset, call.argument(3)));
    }

    private void increment(RespCommandContext call, long delta) {
        replyNumber(call, kv.increment(call.checkedName(1), delta));
    }

    private void decrementBy(RespCommandContext call) {
        long delta = call.integer(2);
        if (delta == Long.MIN_VALUE) {
            throw RespCommandContext.error("decrement would overflow");
        }
        increment(call, -delta);
    }

    private static void replyNumber(RespCommandContext call, OperationOutcome outcome) {
        if (!call.replyIfRejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private void incrementFloat(RespCommandContext call) {
        int shard = HashSlots.shardOf(call.checkedKeyAddress(1), call.length(1));
        // For INCRBYFLOAT, the sink receives the value after the increment.
        OldValueReplyWriter sink =
                resultWriter.prepare(call.loop().node().engine().shard(shard));
        OperationOutcome outcome = kv.incrementFloat(call.checkedName(1), call.argument(2), sink);
        if (!call.replyIfRejected(outcome)) {
            sink.finish();
        }
    }
}
