package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.OperationFlags;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.Map;

/** The commands on several keys. Confined to one event loop. */
final class MultiKeyOperations {
    private static final int OPERATION_OVERHEAD_BYTES = 96;
    private static final int DELETIONS_PER_TURN = 256;
    private static final int READS_PER_TURN = 1024;
    private static final int READ_BYTES_PER_TURN = 512 * 1024;

    private final KvServiceAdapter store;
    private final CommandLimits limits;
    /** The keys that the client of the present command may set. */
    private ResourceAccessFilter allowed = ResourceAccessFilter.ALL;

    /** Receives the entry of each key, 0 if the key is absent or a collection, under the shard's lock. */
    interface Reader {
        void read(ResultEncoder out, long entry);
    }

    MultiKeyOperations(KvServiceAdapter store, CommandLimits limits) {
        this.store = store;
        this.limits = limits;
    }

    /** Returns the array {@code keys}, whose elements are strings or bytes. The client may use all of them. */
    JsonNode keys(CommandCall call) {
        JsonNode keys = call.payload().array(KvFields.KEYS, limits.batchMax());
        ResourceAccessFilter allowed = call.allowed();
        boolean servesAll = store.access().groups().servesAll();
        long shards = 0;
        for (JsonNode key : keys) {
            if (!key.isTextual() && !key.isBinary()) {
                throw JsonObjectReader.invalid("field 'keys' must hold strings");
            }
            if (!allowed.isAll() || !servesAll) {
                store.key(key);
                allowed.require(store.key);
                shards |= 1L << HashSlots.shardOf(store.key.address(), store.key.length());
            }
        }
        store.access().ensureServed(shards);
        return keys;
    }

    /** Runs work on keys while their shards are locked. Returns false, and runs nothing, if they are too many for that. */
    boolean atomically(JsonNode keys, boolean writes, Runnable work) {
        if (keys.size() > ShardTransaction.ATOMIC_KEYS_MAX) {
            return false;
        }
        long shards = 0;
        long logBytes = 0;
        for (JsonNode key : keys) {
            store.key(key);
            shards |= 1L << HashSlots.shardOf(store.key.address(), store.key.length());
            logBytes += OPERATION_OVERHEAD_BYTES + store.key.length();
        }
        if (writes) {
            store.ensureLogCapacity(logBytes);
        }
        store.access().begin(shards);
        try {
            if (writes) {
                store.access().batches().admitSession(shards);
            }
            work.run();
        } finally {
            store.access().commit();
        }
        return true;
    }

    /** Reads the keys into the open array of the reply, and ends the reply. */
    void read(CommandCall call, JsonNode keys, Reader reader) {
        SlicedReplyWriter reading = reading(keys, reader);
        // A transaction has locked the shards, and has its own limit for results.
        if (store.access().isInTransaction() || !atomically(keys, false, () -> readAtOnce(reading, call.out()))) {
            call.defer(reading);
        }
    }

    /** Writes all slices in this turn. The reply counts as memory of requests while it grows, like one that is deferred. */
    static void readAtOnce(SlicedReplyWriter reading, ResultEncoder out) {
        RequestHeapBudget memory = RequestHeapBudget.OF_PROCESS;
        long held = 0;
        try {
            while (!reading.write(out)) {
                // The array of an output is up to twice as large as its content.
                long needed = Math.max(held, 2L * out.size());
                if (!memory.takeToRead(needed - held, 0)) {
                    throw needed > memory.bytesMax()
                            ? new SynapException(ErrorCode.REPLY_TOO_LARGE)
                            : memory.exhausted();
                }
                held = needed;
            }
        } finally {
            memory.release(held);
        }
    }

    private SlicedReplyWriter reading(JsonNode keys, Reader reader) {
        return new SlicedReplyWriter() {
            private int next;

            @Override
            public boolean write(ResultEncoder out) {
                KeyScanVisitor visitor = entry -> reader.read(out, KeyValueEntry.isString(entry) ? entry : 0);
                int before = out.size();
                int end = Math.min(keys.size(), next + READS_PER_TURN);
                while (next < end && out.size() - before < READ_BYTES_PER_TURN) {
                    store.key(keys.get(next));
                    if (!store.read(visitor)) {
                        reader.read(out, 0);
                    }
                    next++;
                    if (out.size() > limits.replyBytesMax()) {
                        throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
                    }
                }
                if (next < keys.size()) {
                    return false;
                }
                out.endArray().endObject();
                return true;
            }
        };
    }

    /** Deletes the keys of a request, and replies with their number. */
    void delete(CommandCall call) {
        JsonNode keys = keys(call);
        if (!atomically(keys, true, () -> deletion(keys, keys.size()).write(call.out()))) {
            // A key that is too long refuses the request before its first deletion.
            keys.forEach(store::key);
            call.holdLaterCommands();
            call.defer(deletion(keys, DELETIONS_PER_TURN));
        }
    }

    /** Deletes a limited number of the keys in each turn of the event loop. If the log is full, it continues later. */
    private SlicedReplyWriter deletion(JsonNode keys, int keysPerTurn) {
        return new SlicedReplyWriter() {
            private int next;
            private int deleted;

            @Override
            public boolean write(ResultEncoder out) {
                int end = Math.min(keys.size(), next + keysPerTurn);
                while (next < end) {
                    store.key(keys.get(next));
                    deleted += store.delete(-1, false) ? 1 : 0;
                    next++;
                }
                if (next < keys.size()) {
                    return false;
                }
                out.beginObject().name("deleted").number(deleted).endObject();
                return true;
            }
        };
    }

    /**
     * Sets all pairs in one step. {@code pairs} is an object, or an array of {@code {key, value, ttl_ms?}} or {@code [key,
     * value]}; without it, {@code key} and {@code value} are one pair.
     *
     * @return the number of pairs; -1 if a key existed and that was not allowed
     */
    int set(CommandCall call, JsonObjectReader fields, boolean onlyIfAllAbsent) {
        allowed = call.allowed();
        KvService commands = store.commands();
        commands.beginSetAll();
        int count = 0;
        long bytes = 0;
        JsonNode pairs = fields.find(KvFields.PAIRS);
        if (pairs == null || pairs.isNull()) {
            bytes += add(fields);
            count = 1;
        } else if (pairs.isObject()) {
            checkCount(pairs.size());
            for (Map.Entry<String, JsonNode> pair : pairs.properties()) {
                store.key(pair.getKey());
                bytes += add(pair.getValue());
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
        store.ensureLogCapacity(bytes);
        return commands.setAll(onlyIfAllAbsent ? OperationFlags.IF_ABSENT : 0) ? count : -1;
    }

    private void checkCount(int count) {
        if (count > limits.batchMax()) {
            throw JsonObjectReader.invalid("field 'pairs' holds more than " + limits.batchMax() + " elements");
        }
    }

    private long addPair(JsonObjectReader fields, JsonNode pair) {
        if (!pair.isArray()) {
            return add(fields.element(KvFields.PAIRS, pair));
        }
        if (pair.size() != 2) {
            throw JsonObjectReader.invalid("a pair that is an array must be [key, value]");
        }
        store.key(pair.get(0));
        return add(pair.get(1));
    }

    /** Adds {@link KvServiceAdapter#key} with this value. */
    private long add(JsonNode value) {
        ValueJsonCodec.read(value, store.value);
        return addToBatch(0);
    }

    private long add(JsonObjectReader fields) {
        store.key(fields);
        ValueJsonCodec.read(fields, store.value);
        return addToBatch(TtlArgumentParser.read(fields, store.now()));
    }

    private long addToBatch(long deadline) {
        allowed.require(store.key);
        store.commands().addToSetAll(store.key, store.value, 0, store.stored(deadline));
        return (long) OPERATION_OVERHEAD_BYTES + store.key.length() + store.value.length();
    }

    int limit(RequestParameters arguments) {
        return ListPagination.limit(arguments, limits);
    }

    /** Writes a key with the metadata of its value. */
    void describe(ResultEncoder out, long entry, boolean withMemory) {
        out.beginObject();
        ValueJsonCodec.key(out, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
        out.name("version").number(KeyValueEntry.version(entry));
        out.name("length")
                .number(
                        KeyValueEntry.isString(entry)
                                ? KeyValueEntry.valueLength(entry)
                                : CollectionCursor.size(entry, store.access().now()));
        if (!KeyValueEntry.isString(entry)) {
            out.name("type").text(KeyValueEntry.type(entry).text());
        }
        long deadline = store.deadline(entry);
        if (deadline != 0) {
            out.name("expire_at_ms").number(deadline);
        }
        if (withMemory) {
            out.name("memory_bytes").number(KeyValueEntry.bytes(entry));
        }
        out.endObject();
    }
}
