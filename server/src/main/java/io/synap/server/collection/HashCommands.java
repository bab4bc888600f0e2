package io.synap.server.collection;

import static io.synap.server.collection.CollectionKeys.find;
import static io.synap.server.collection.CollectionKeys.locked;
import static io.synap.server.collection.CollectionKeys.write;

import io.synap.engine.kv.DecimalText;
import io.synap.engine.kv.Items;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.resp.RespText;
import io.synap.server.notify.KeyEvent;
import io.synap.server.value.NativeText;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** The commands on hashes, except those for field TTLs. Confined to one event loop. */
final class HashCommands {
    private static final ValueType HASH = ValueType.HASH;

    private final CollectionKeys keys;
    private final NativeText number = new NativeText();

    HashCommands(CollectionKeys keys) {
        this.keys = keys;
    }

    void register(CollectionCommands.Table table) {
        table.add("HSET", request -> request.reply().integer(set(request, 0)));
        table.add("HSETNX", request -> request.reply().integer(set(request, CollectionWriter.IF_ABSENT)));
        table.add("HMSET", request -> {
            set(request, 0);
            request.reply().ok();
        });
        table.add("HDEL", request -> keys.remove(request, HASH, KeyEvent.HDEL));
        table.add("HINCRBY", locked(1, this::increment));
        table.add("HINCRBYFLOAT", locked(1, this::incrementFloat));
        table.add("HGET", locked(1, request -> value(request, read(request), 2)));
        table.add("HMGET", locked(1, this::values));
        table.add("HEXISTS", locked(1, request -> request.reply().integer(find(request, read(request), 2))));
        table.add("HSTRLEN", locked(1, this::length));
        table.add(
                "HLEN",
                locked(1, request -> request.reply().integer(read(request).size())));
        table.add("HGETALL", locked(1, this::all));
        table.add("HKEYS", locked(1, request -> each(request, ItemFormat.MEMBER)));
        table.add("HVALS", locked(1, request -> each(request, ItemFormat.VALUE)));
        table.add(
                "HRANDFIELD",
                locked(
                        1,
                        request -> RandomItems.execute(keys, request, HASH, "WITHVALUES", ItemFormat.FIELD_AND_VALUE)));
        table.add(
                "HSCAN",
                locked(1, request -> ItemScan.execute(keys, request, HASH, "NOVALUES", ItemFormat.FIELD_AND_VALUE)));
    }

    private Items read(Request request) {
        return keys.read(request, 1, HASH);
    }

    private long set(Request request, int options) {
        if (request.count() % 2 != 0) {
            throw request.arity();
        }
        CollectionWriter writer = keys.writer().put(HASH, request.key(1), request.length(1), options);
        return write(request, KeyEvent.HSET, pairs(request, 2, writer)).number();
    }

    /** Adds the fields and values from an argument on, and ends the operation. */
    static long pairs(Request request, int first, CollectionWriter writer) {
        for (int i = first; i < request.count(); i += 2) {
            writer.member(request.address(i), request.length(i)).value(request.address(i + 1), request.length(i + 1));
        }
        return writer.end();
    }

    /** Writes the value of the field in an argument, or null. */
    private static void value(Request request, Items hash, int field) {
        if (find(request, hash, field)) {
            ItemFormat.VALUE.write(hash, request.reply());
        } else {
            request.reply().nullBulk();
        }
    }

    private void values(Request request) {
        Items hash = read(request);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            value(request, hash, i);
        }
    }

    private void length(Request request) {
        Items hash = read(request);
        request.reply().integer(find(request, hash, 2) ? hash.valueLength() : 0);
    }

    private void all(Request request) {
        Items hash = read(request);
        request.reply().map(Math.toIntExact(hash.size()));
        Ranges.replyAll(request, hash, ItemFormat.FIELD_AND_VALUE);
    }

    private void each(Request request, ItemFormat format) {
        Items hash = read(request);
        request.reply().array(Math.toIntExact(hash.size()));
        Ranges.replyAll(request, hash, format);
    }

    private void increment(Request request) {
        long delta = request.integer(3);
        Items hash = keys.open(request, 1, HASH);
        boolean exists = find(request, hash, 2);
        if (exists && !RespText.isLong(hash.value(), hash.valueLength())) {
            throw new SynapException(ErrorCode.NOT_INTEGER, "hash value is not an integer");
        }
        long base = exists ? RespText.toLong(hash.value(), hash.valueLength()) : 0;
        long sum = base + delta;
        if (((base ^ sum) & (delta ^ sum)) < 0) {
            throw new SynapException(ErrorCode.OVERFLOW);
        }
        RespText.putLong(number.reserve(RespText.length(sum)), sum);
        putNumber(request, KeyEvent.HINCRBY);
        request.reply().integer(sum);
    }

    private void incrementFloat(Request request) {
        String text = DecimalText.text(request.address(3), request.length(3));
        BigDecimal delta = DecimalText.decimal(text);
        if (delta == null) {
            throw DecimalText.isInfinity(text)
                    ? new SynapException(ErrorCode.NAN_OR_INFINITY, "value is NaN or Infinity")
                    : new SynapException(ErrorCode.NOT_FLOAT);
        }
        Items hash = keys.open(request, 1, HASH);
        String stored = find(request, hash, 2) ? DecimalText.text(hash.value(), hash.valueLength()) : "0";
        BigDecimal base = DecimalText.decimal(stored);
        if (base == null && !DecimalText.isInfinity(stored)) {
            throw new SynapException(ErrorCode.NOT_FLOAT, "hash value is not a float");
        }
        byte @Nullable [] sum = base == null ? null : DecimalText.sum(base, delta);
        if (sum == null) {
            throw new SynapException(ErrorCode.NAN_OR_INFINITY);
        }
        number.set(sum);
        putNumber(request, KeyEvent.HINCRBYFLOAT);
        request.reply().bulk(sum);
    }

    private void putNumber(Request request, KeyEvent event) {
        CollectionWriter writer = keys.writer()
                .put(HASH, request.key(1), request.length(1), CollectionWriter.KEEP_DEADLINES)
                .member(request.address(2), request.length(2))
                .value(number.address(), number.length());
        write(request, event, writer.end());
    }
}
