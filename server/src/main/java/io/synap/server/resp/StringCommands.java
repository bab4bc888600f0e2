package io.synap.server.resp;

import io.synap.engine.family.Outcome;
import io.synap.engine.kv.Entry;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.ValueType;
import io.synap.server.kv.KvCommands;
import io.synap.server.node.Access;

/** Commands that read and change values, except SET. Confined to one event loop. */
final class StringCommands {
    /** Maximum number of keys that MGET reads at the same moment, since it locks their shards. */
    private static final int ATOMIC_KEYS_MAX = 1024;

    private final OldValue result;

    StringCommands(Reply reply) {
        this.result = new OldValue(reply);
    }

    void register(CommandTable table) {
        table.add("GET", StringCommands::get);
        table.add("MGET", StringCommands::getAll);
        table.add("MSET", call -> setAll(call, false));
        table.add("MSETNX", call -> setAll(call, true));
        table.add("APPEND", StringCommands::append);
        table.add("STRLEN", StringCommands::strlen);
        table.add("GETRANGE", StringCommands::getRange);
        table.add("SUBSTR", StringCommands::getRange);
        table.add("SETRANGE", StringCommands::setRange);
        table.add("INCR", call -> increment(call, 1));
        table.add("DECR", call -> increment(call, -1));
        table.add("INCRBY", call -> increment(call, call.integer(2)));
        table.add("DECRBY", StringCommands::decrementBy);
        table.add("INCRBYFLOAT", this::incrementFloat);
    }

    private static void get(Call call) {
        if (!KeyReader.value(call, 1, call.reply())) {
            call.missed();
            call.reply().nullBulk();
        }
    }

    private static void strlen(Call call) {
        int length = KeyReader.valueLength(call, 1);
        if (length < 0) {
            call.missed();
        }
        call.reply().integer(Math.max(0, length));
    }

    private static void getAll(Call call) {
        int keys = call.count() - 1;
        if (keys > ATOMIC_KEYS_MAX) {
            getMany(call);
            return;
        }
        call.reply().array(keys);
        long shards = 0;
        for (int i = 1; i <= keys; i++) {
            shards |= 1L << Slots.shardOf(call.key(i), call.length(i));
        }
        Access access = call.access();
        access.lock(shards);
        try {
            for (int i = 1; i <= keys; i++) {
                valueOrNull(call, i, access.findLocked(call.key(i), call.length(i)), call.reply());
            }
        } finally {
            access.unlock(shards);
        }
    }

    private static void getMany(Call call) {
        Progress progress = call.progress();
        Reply values = progress.gathered(call);
        while (progress.next() < call.count()) {
            if (call.isSliceOver(1)) {
                return;
            }
            int argument = progress.next();
            long entry = call.access().openEntry(call.key(argument), call.length(argument));
            try {
                valueOrNull(call, argument, entry, values);
            } finally {
                call.access().close();
            }
            progress.did(1);
        }
        call.reply().array(call.count() - 1);
        call.reply().append(values);
    }

    /** MGET answers null for a key of another type. */
    private static void valueOrNull(Call call, int argument, long entry, Reply reply) {
        long key = call.key(argument);
        int length = call.length(argument);
        if (entry == 0) {
            call.access().missed(key, length);
        }
        if (entry == 0 || !Entry.isString(entry)) {
            reply.nullBulk();
        } else {
            reply.value(entry, call.access().shard(Slots.shardOf(key, length)));
        }
    }

    private static void setAll(Call call, boolean onlyIfAllAbsent) {
        if (call.count() % 2 == 0) {
            throw call.arity();
        }
        KvCommands kv = call.kv();
        kv.beginSetAll();
        for (int i = 1; i < call.count(); i += 2) {
            kv.addToSetAll(call.nameAt(i), call.argument(i + 1), 0);
        }
        boolean done = kv.setAll(onlyIfAllAbsent);
        if (onlyIfAllAbsent) {
            call.reply().integer(done);
        } else {
            call.reply().ok();
        }
    }

    private static void append(Call call) {
        number(call, call.kv().append(call.nameAt(1), call.argument(2)));
    }

    private static void getRange(Call call) {
        long start = call.integer(2);
        long end = call.integer(3);
        Access access = call.access();
        long entry = access.openEntry(call.key(1), call.length(1), ValueType.STRING);
        try {
            if (entry == 0) {
                access.missed(call.key(1), call.length(1));
                call.missed();
            }
            long total = entry == 0 ? 0 : Entry.valueLength(entry);
            if (start < 0 && end < 0 && start > end) {
                call.reply().bulk("");
                return;
            }
            long from = Math.max(0, start < 0 ? total + start : start);
            long to = Math.min(total - 1, Math.max(0, end < 0 ? total + end : end));
            if (from > to || total == 0) {
                call.reply().bulk("");
            } else {
                call.reply().range(entry, access.openShard(), (int) from, (int) (to - from + 1));
            }
        } finally {
            access.close();
        }
    }

    private static void setRange(Call call) {
        long offset = call.integer(2);
        if (offset < 0) {
            throw new SynapException(ErrorCode.OFFSET_OUT_OF_RANGE);
        }
        long grows = call.length(3) == 0 ? 0 : Math.min(offset, Integer.MAX_VALUE);
        if (!call.hasLogSpace(call.length(1) + grows + call.length(3))) {
            return;
        }
        number(call, call.kv().setRange(call.nameAt(1), offset, call.argument(3)));
    }

    private static void increment(Call call, long delta) {
        number(call, call.kv().increment(call.nameAt(1), delta));
    }

    private static void decrementBy(Call call) {
        long delta = call.integer(2);
        if (delta == Long.MIN_VALUE) {
            throw Call.error("decrement would overflow");
        }
        increment(call, -delta);
    }

    private static void number(Call call, Outcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private void incrementFloat(Call call) {
        int shard = Slots.shardOf(call.key(1), call.length(1));
        OldValue sink = result.in(call.loop().node().engine().shard(shard));
        Outcome outcome = call.kv().incrementFloat(call.nameAt(1), call.argument(2), sink);
        if (!call.rejected(outcome)) {
            sink.finish();
        }
    }
}
