package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.find;
import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.DecimalTextCodec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * The Redis hash commands, except those for field TTLs. Confined to one event loop.
 *
 * <p>Arguments are addressed by index: 0 is the command name, and 1 the key. {@code locked(1, handler)} runs a handler
 * with that key's shard locked, and {@code find} moves the cursor to the field that an argument names.
 */
final class RespHashCommands {
    private static final ValueType HASH = ValueType.HASH;

    private final CollectionAccessor collections;
    private final NativeByteString numberText = new NativeByteString();

    RespHashCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        RespCommandTable lockingTable = table.decorated((_, handler) -> locked(1, handler));
        table.add(HashDescriptors.HSET, request -> request.reply().integer(set(request, 0)));
        table.add(
                HashDescriptors.HSETNX,
                request -> request.reply().integer(set(request, CollectionOperationWriter.IF_ABSENT)));
        table.add(HashDescriptors.HMSET, request -> {
            set(request, 0);
            request.reply().ok();
        });
        table.add(HashDescriptors.HDEL, request -> collections.remove(request, HASH, KeyspaceEventType.HDEL));
        lockingTable.add(HashDescriptors.HINCRBY, this::increment);
        lockingTable.add(HashDescriptors.HINCRBYFLOAT, this::incrementFloat);
        lockingTable.add(HashDescriptors.HGET, request -> replyValue(request, read(request), 2));
        lockingTable.add(HashDescriptors.HMGET, this::getMany);
        lockingTable.add(HashDescriptors.HEXISTS, request -> request.reply().integer(find(request, read(request), 2)));
        lockingTable.add(HashDescriptors.HSTRLEN, this::valueLength);
        lockingTable.add(
                HashDescriptors.HLEN,
                request -> request.reply().integer(read(request).size()));
        lockingTable.add(HashDescriptors.HGETALL, this::getAll);
        lockingTable.add(HashDescriptors.HKEYS, request -> replyEachItem(request, CollectionItemWriter.MEMBER));
        lockingTable.add(HashDescriptors.HVALS, request -> replyEachItem(request, CollectionItemWriter.VALUE));
        lockingTable.add(
                HashDescriptors.HRANDFIELD,
                request -> RespRandomMemberCommand.execute(
                        collections, request, HASH, "WITHVALUES", CollectionItemWriter.FIELD_AND_VALUE));
        lockingTable.add(
                HashDescriptors.HSCAN,
                request -> RespCollectionScanCommand.execute(
                        collections, request, HASH, "NOVALUES", CollectionItemWriter.FIELD_AND_VALUE));
    }

    private CollectionCursor read(RespCommandContext request) {
        return collections.read(request, 1, HASH);
    }

    /** Stores the field-value pairs of the request, and returns the number of added fields. */
    private long set(RespCommandContext request, int options) {
        if (request.count() % 2 != 0) {
            throw request.arityError();
        }
        CollectionOperationWriter writer =
                collections.writer().beginPut(HASH, request.checkedKeyAddress(1), request.length(1), options);
        return write(request, KeyspaceEventType.HSET, addPairsAndEnd(request, 2, writer))
                .number();
    }

    /** Adds the fields and values from an argument on, and ends the operation. */
    static long addPairsAndEnd(RespCommandContext request, int first, CollectionOperationWriter writer) {
        for (int i = first; i < request.count(); i += 2) {
            writer.member(request.address(i), request.length(i)).value(request.address(i + 1), request.length(i + 1));
        }
        return writer.end();
    }

    /** Writes the value of the field in an argument, or null. */
    private static void replyValue(RespCommandContext request, CollectionCursor hash, int fieldIndex) {
        if (find(request, hash, fieldIndex)) {
            CollectionItemWriter.VALUE.write(hash, request.reply());
        } else {
            request.reply().nullBulk();
        }
    }

    private void getMany(RespCommandContext request) {
        CollectionCursor hash = read(request);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            replyValue(request, hash, i);
        }
    }

    private void valueLength(RespCommandContext request) {
        CollectionCursor hash = read(request);
        request.reply().integer(find(request, hash, 2) ? hash.valueLength() : 0);
    }

    private void getAll(RespCommandContext request) {
        CollectionCursor hash = read(request);
        request.reply().map(Math.toIntExact(hash.size()));
        RangeReplyWriter.replyAll(request, hash, CollectionItemWriter.FIELD_AND_VALUE);
    }

    private void replyEachItem(RespCommandContext request, CollectionItemWriter itemWriter) {
        CollectionCursor hash = read(request);
        request.reply().array(Math.toIntExact(hash.size()));
        RangeReplyWriter.replyAll(request, hash, itemWriter);
    }

    private void increment(RespCommandContext request) {
        long delta = request.integer(3);
        CollectionCursor hash = collections.open(request, 1, HASH);
        boolean exists = find(request, hash, 2);
        if (exists && !RespText.isLong(hash.value(), hash.valueLength())) {
            throw new SynapException(ErrorCode.NOT_INTEGER, "hash value is not an integer");
        }
        long base = exists ? RespText.toLong(hash.value(), hash.valueLength()) : 0;
        long sum = base + delta;
        // Overflow: the sum's sign differs from that of both operands.
        if (((base ^ sum) & (delta ^ sum)) < 0) {
            throw new SynapException(ErrorCode.OVERFLOW);
        }
        RespText.putLong(numberText.reserve(RespText.decimalLength(sum)), sum);
        putNumber(request, KeyspaceEventType.HINCRBY);
        request.reply().integer(sum);
    }

    private void incrementFloat(RespCommandContext request) {
        String text = DecimalTextCodec.text(request.address(3), request.length(3));
        BigDecimal delta = DecimalTextCodec.decimal(text);
        if (delta == null) {
            throw DecimalTextCodec.isInfinity(text)
                    ? new SynapException(ErrorCode.NAN_OR_INFINITY, "value is NaN or Infinity")
                    : new SynapException(ErrorCode.NOT_FLOAT);
        }
        CollectionCursor hash = collections.open(request, 1, HASH);
        String stored = find(request, hash, 2) ? DecimalTextCodec.text(hash.value(), hash.valueLength()) : "0";
        BigDecimal base = DecimalTextCodec.decimal(stored);
        if (base == null && !DecimalTextCodec.isInfinity(stored)) {
            throw new SynapException(ErrorCode.NOT_FLOAT, "hash value is not a float");
        }
        byte @Nullable [] sum = base == null ? null : DecimalTextCodec.sum(base, delta);
        if (sum == null) {
            throw new SynapException(ErrorCode.NAN_OR_INFINITY);
        }
        numberText.set(sum);
        putNumber(request, KeyspaceEventType.HINCRBYFLOAT);
        request.reply().bulk(sum);
    }

    private void putNumber(RespCommandContext request, KeyspaceEventType event) {
        CollectionOperationWriter writer = collections
                .writer()
                .beginPut(
                        HASH, request.checkedKeyAddress(1), request.length(1), CollectionOperationWriter.KEEP_DEADLINES)
                .member(request.address(2), request.length(2))
                .value(numberText.address(), numberText.length());
        write(request, event, writer.end());
    }
}
