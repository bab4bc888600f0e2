package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.Map;

/**
 * Implements MGET, MSET and multi-key deletion for the JSON and protobuf APIs. Each is atomic for any number of keys.
 * Confined to one event loop.
 */
final class MultiKeyOperations {
    private static final int OPERATION_OVERHEAD_BYTES = 96;
    private static final int READS_PER_SLICE = 1024;
    private static final int READ_BYTES_PER_SLICE = 512 * 1024;

    private final KvServiceAdapter adapter;
    private final CommandLimits limits;
    /** The keys that the client of the current command may set. */
    private ResourceAccessFilter accessFilter = ResourceAccessFilter.ALL;

    /** Receives the entry of each key, 0 if the key is absent or a collection, under the shard's lock. */
    interface EntryResultWriter {
        void writeEntry(ResultEncoder out, long entry);
    }

    MultiKeyOperations(KvServiceAdapter adapter, CommandLimits limits) {
        this.adapter = adapter;
        this.limits = limits;
    }

    /**
     * Returns the array {@code keys}, after checking that its elements are strings or bytes, permitted for the client,
     * and served here.
     */
    JsonNode validatedKeys(CommandCall call) {
        JsonNode keys = call.payload().array(KvFields.KEYS, limits.batchMax());
        ResourceAccessFilter accessFilter = call.accessFilter();
        boolean servesAll = adapter.access().groups().servesAll();
        long shards = 0;
        for (JsonNode key : keys) {
            if (!key.isTextual() && !key.isBinary()) {
                throw JsonObjectReader.invalid("field 'keys' must hold strings");
            }
            if (!accessFilter.allowsAllNames() || !servesAll) {
                adapter.readKey(key);
                accessFilter.require(adapter.key);
                shards |= 1L << HashSlots.shardOf(adapter.key.address(), adapter.key.length());
            }
        }
        adapter.access().requireShardsServed(shards);
        return keys;
    }

    /** Runs work on keys while their shards are locked. */
    void runAtomically(JsonNode keys, boolean writes, Runnable work) {
        long shards = 0;
        long logBytes = 0;
        for (JsonNode key : keys) {
            adapter.readKey(key);
            shards |= 1L << HashSlots.shardOf(adapter.key.address(), adapter.key.length());
            logBytes += OPERATION_OVERHEAD_BYTES + adapter.key.length();
        }
        if (writes) {
            adapter.ensureLogCapacity(logBytes);
        }
        adapter.access().begin(shards);
        try {
            if (writes) {
                // Run admission control for the client's idempotency session before any key is changed.
                adapter.access().batches().admitSession(shards);
                adapter.access().batches().requireRecordCapacity(keys.size(), logBytes);
            }
            work.run();
        } finally {
            adapter.access().commit(/* onlyReadKeys= */ !writes);
        }
    }

    /** Reads the keys into the open array of the reply, and ends the reply. */
    void readAndRespond(CommandCall call, JsonNode keys, EntryResultWriter entryWriter) {
        SlicedReplyWriter slicedRead = slicedRead(keys, entryWriter);
        // Inside a transaction, defer() is already atomic, because the shards are locked, and it enforces the
        // transaction's own result limit.
        if (adapter.access().isInTransaction()) {
            call.defer(slicedRead);
        } else {
            runAtomically(keys, /* writes= */ false, () -> writeAllSlices(slicedRead, call.out()));
        }
    }

    /**
     * Writes all slices without yielding. The growing response counts towards the request heap budget, like a deferred
     * one.
     */
    static void writeAllSlices(SlicedReplyWriter slicedRead, ResultEncoder out) {
        RequestHeapBudget budget = RequestHeapBudget.GLOBAL;
        long reservedBytes = 0;
        try {
            while (!slicedRead.write(out)) {
                // An encoder's buffer is up to twice as large as its content.
                long needed = Math.max(reservedBytes, 2L * out.size());
                if (!budget.tryReserveForParsing(needed - reservedBytes, 0)) {
                    throw needed > budget.bytesMax()
                            ? new SynapException(ErrorCode.REPLY_TOO_LARGE)
                            : budget.overloadedError();
                }
                reservedBytes = needed;
            }
        } finally {
            budget.release(reservedBytes);
        }
    }

    private SlicedReplyWriter slicedRead(JsonNode keys, EntryResultWriter entryWriter) {
        return new SlicedReplyWriter() {
            private int nextKeyIndex;

            @Override
            public boolean write(ResultEncoder out) {
                KeyScanVisitor visitor =
                        entry -> entryWriter.writeEntry(out, KeyValueEntry.isString(entry) ? entry : 0);
                int sizeBefore = out.size();
                int end = Math.min(keys.size(), nextKeyIndex + READS_PER_SLICE);
                while (nextKeyIndex < end && out.size() - sizeBefore < READ_BYTES_PER_SLICE) {
                    adapter.readKey(keys.get(nextKeyIndex));
                    if (!adapter.readEntry(visitor)) {
                        entryWriter.writeEntry(out, 0);
                    }
                    nextKeyIndex++;
                    if (out.size() > limits.replyBytesMax()) {
                        throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
                    }
                }
                if (nextKeyIndex < keys.size()) {
                    return false;
                }
                out.endArray().endObject();
                return true;
            }
        };
    }

    /** Deletes the keys of a request, and replies with their number. */
    void deleteAndRespond(CommandCall call) {
        JsonNode keys = validatedKeys(call);
        runAtomically(
                keys,
                /* writes= */ true,
                () -> {
                    int deleted = 0;
                    for (JsonNode key : keys) {
                        adapter.readKey(key);
                        deleted += adapter.delete(-1, /* returnOld= */ false) ? 1 : 0;
                    }
                    call.out().beginObject().name("deleted").number(deleted).endObject();
                });
    }

    /**
     * Sets all pairs in one step. {@code pairs} is an object, or an array of {@code {key, value, ttl_ms?}} or {@code [key,
     * value]}; without it, {@code key} and {@code value} are one pair.
     *
     * @return the number of pairs; -1 if a key existed and that was not allowed
     */
    int setPairs(CommandCall call, JsonObjectReader fields, boolean onlyIfAllAbsent) {
        accessFilter = call.accessFilter();
        KvService kvService = adapter.kvService();
        kvService.beginSetAll();
        int count = 0;
        long bytes = 0;
        JsonNode pairs = fields.find(KvFields.PAIRS);
        if (pairs == null || pairs.isNull()) {
            bytes += addObjectPair(fields);
            count = 1;
        } else if (pairs.isObject()) {
            checkCount(pairs.size());
            for (Map.Entry<String, JsonNode> pair : pairs.properties()) {
                adapter.readKey(pair.getKey());
                bytes += addCurrentKey(pair.getValue());
                count++;
            }
        } else {
            for (JsonNode pair : fields.array(KvFields.PAIRS, limits.batchMax())) {
                bytes += addPair(fields, pair);
                count++;
            }
        }
        if (count == 0) {
            throw JsonObjectReader.invalid("field 'pairs' is empty");
        }
        adapter.ensureLogCapacity(bytes);
        return kvService.setAll(onlyIfAllAbsent ? OperationFlags.IF_ABSENT : 0) ? count : -1;
    }

    private void checkCount(int count) {
        if (count > limits.batchMax()) {
            throw JsonObjectReader.invalid("field 'pairs' holds more than " + limits.batchMax() + " elements");
        }
    }

    /** Adds one key-value pair to the batch, and returns its estimated log bytes. */
    private long addPair(JsonObjectReader fields, JsonNode pair) {
        if (!pair.isArray()) {
            return addObjectPair(fields.element(KvFields.PAIRS, pair));
        }
        if (pair.size() != 2) {
            throw JsonObjectReader.invalid("a pair that is an array must be [key, value]");
        }
        adapter.readKey(pair.get(0));
        return addCurrentKey(pair.get(1));
    }

    /** Adds {@link KvServiceAdapter#key} with this value to the batch, and returns its estimated log bytes. */
    private long addCurrentKey(JsonNode value) {
        ValueJsonCodec.read(value, adapter.value);
        return addToBatch(0);
    }

    private long addObjectPair(JsonObjectReader fields) {
        adapter.readKey(fields);
        ValueJsonCodec.read(fields, adapter.value);
        return addToBatch(TtlArgumentParser.read(fields, adapter.wallClockMillis()));
    }

    private long addToBatch(long deadline) {
        accessFilter.require(adapter.key);
        adapter.kvService().addToSetAll(adapter.key, adapter.value, 0, adapter.toNodeTime(deadline));
        return (long) OPERATION_OVERHEAD_BYTES + adapter.key.length() + adapter.value.length();
    }

    int pageLimit(RequestParameters arguments) {
        return ListPagination.limit(arguments, limits);
    }

    /** Writes a key with the metadata of its value. */
    void writeKeyInfo(ResultEncoder out, long entry, boolean withMemory) {
        out.beginObject();
        ValueJsonCodec.writeKey(out, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
        out.name("version").number(KeyValueEntry.version(entry));
        out.name("length")
                .number(
                        KeyValueEntry.isString(entry)
                                ? KeyValueEntry.valueLength(entry)
                                : CollectionCursor.size(entry, adapter.access().now()));
        if (!KeyValueEntry.isString(entry)) {
            out.name("type").text(KeyValueEntry.type(entry).text());
        }
        long deadline = adapter.wallClockDeadline(entry);
        if (deadline != 0) {
            out.name("expire_at_ms").number(deadline);
        }
        if (withMemory) {
            out.name("memory_bytes").number(KeyValueEntry.bytes(entry));
        }
        out.endObject();
    }
}
