package io.synap.server.data.kv;

import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandScatter;
import io.synap.server.core.dispatch.PartialGather;
import io.synap.server.core.node.KeyCounts;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.kv.KvService.MoveResult;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys and writes the results that several key-value commands share. "The key" is always the one in
 * {@link KvServiceAdapter#key}. An {@code entry} is the native address of a stored key, valid while its shard is
 * locked. Confined to one event loop.
 */
public final class KvReplyWriter {
    /** JavaScript's {@code Number.MAX_SAFE_INTEGER}. */
    private static final long SAFE_INTEGER_MAX = (1L << 53) - 1;

    private final KvServiceAdapter adapter;
    private final NativeByteString keyBuffer = new NativeByteString();
    private final StorageEngine engine;
    private final ServerAdmin admin;
    private final RandomGenerator random;
    final KvValueReader valueReader = new KvValueReader();

    KvReplyWriter(KvServiceAdapter adapter, StorageEngine engine, ServerAdmin admin, RandomGenerator random) {
        this.adapter = adapter;
        this.engine = engine;
        this.admin = admin;
        this.random = random;
    }

    static SynapException notFound() {
        return new SynapException(ErrorCode.KEY_NOT_FOUND);
    }

    /** Retains the large value of an open entry, to be sent after the shard's lock is released. */
    public LargeValueBody retainLargeValue(long entry, LargeValueBody.Form form, LargeValueBody.Frame frame) {
        return new LargeValueBody(adapter.access().lockedShard().retainLarge(entry), form, frame);
    }

    /** Writes a value as a string or an array of numbers; bytes that are not text as an object with base64. */
    void writeValue(ResultEncoder out, long entry, LargeValueBody.Form form) {
        long address = valueReader.address(entry);
        int length = KeyValueEntry.valueLength(entry);
        if (form == LargeValueBody.Form.OCTETS) {
            out.beginArray().octets(address, length);
            out.endArray();
        } else {
            ValueJsonCodec.writeValue(out, address, length);
        }
    }

    /** Writes a value with its key, version and remaining time to live. */
    public void writeWithMetadata(ResultEncoder out, long entry) {
        out.beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        ValueJsonCodec.writeField(out, "value", KeyValueEntry.value(entry), KeyValueEntry.valueLength(entry));
        LargeValueJsonEnvelope.writeTrailer(out, KeyValueEntry.version(entry), ttlMillis(entry));
    }

    /** Like {@link #writeWithMetadata}, for a large value that is sent after the shard's lock is released. */
    public LargeValueBody retainWithMetadata(long entry) {
        return retainLargeValue(
                entry,
                LargeValueBody.Form.TEXT,
                new LargeValueJsonEnvelope(adapter.key.toArray(), KeyValueEntry.version(entry), ttlMillis(entry)));
    }

    /**
     * Frames a large value without metadata. In JSON, a value that is not UTF-8 is wrapped in an object with its base64
     * form.
     */
    static final LargeValueBody.Frame VALUE_ONLY_FRAME = new LargeValueBody.Frame() {
        @Override
        public void before(ResultEncoder out, boolean isUtf8) {
            if (!isUtf8 && !out.isBinary()) {
                out.beginObject().name("encoding").text("base64").name("value_base64");
            }
        }

        @Override
        public void after(ResultEncoder out, boolean isUtf8) {
            if (!isUtf8 && !out.isBinary()) {
                out.endObject();
            }
        }
    };

    /**
     * Writes the value after an increment, and its version. The value is also written as text if JavaScript would round
     * it.
     */
    static void writeIncrementResult(CommandCall call, OperationOutcome outcome) {
        call.version(outcome.version());
        long sum = outcome.number();
        ResultEncoder out = call.out().beginObject();
        out.name("value").number(sum);
        if (sum > SAFE_INTEGER_MAX || sum < -SAFE_INTEGER_MAX) {
            out.name("value_text").text(Long.toString(sum));
        }
        out.name("version").number(outcome.version()).endObject();
    }

    /** Writes the new length of a value and its version. */
    static void writeNewLength(CommandCall call, OperationOutcome outcome) {
        call.version(outcome.version());
        call.out()
                .beginObject()
                .name("length")
                .number(outcome.number())
                .name("version")
                .number(outcome.version())
                .endObject();
    }

    /** Writes a decimal sum as text, and its version. */
    void writeFloatIncrementResult(CommandCall call, OperationOutcome outcome) {
        call.version(outcome.version());
        ResultEncoder out = call.out().beginObject().name("value");
        // After INCRBYFLOAT, the adapter's old-value buffer holds the sum.
        ValueJsonCodec.writeValueOrNull(out, adapter.oldValue());
        out.name("version").number(outcome.version()).endObject();
    }

    /** Writes the length of the value; 0 if the key is absent. */
    void writeLength(ResultEncoder out) {
        out.beginObject().name("length").number(adapter.valueLength()).endObject();
    }

    /**
     * Writes the key's TTL and expiry time in seconds and milliseconds, as nulls if it has no expiry. Returns whether
     * the key exists.
     */
    boolean writeExpiryFields(ResultEncoder out) {
        long[] deadline = new long[1];
        boolean found = adapter.peek(entry -> deadline[0] = adapter.wallClockDeadline(entry));
        long deadlineMillis = deadline[0];
        long millis = Math.max(0, deadlineMillis - adapter.wallClockMillis());
        out.name("ttl").any(deadlineMillis == 0 ? null : roundToSeconds(millis));
        out.name("ttl_ms").any(deadlineMillis == 0 ? null : millis);
        out.name("expire_at").any(deadlineMillis == 0 ? null : roundToSeconds(deadlineMillis));
        out.name("expire_at_ms").any(deadlineMillis == 0 ? null : deadlineMillis);
        return found;
    }

    /** Writes the result of a rename or a copy, or throws its error. */
    void writeMoveResult(ResultEncoder out, MoveResult move) {
        switch (move) {
            case DONE -> {}
            case SOURCE_ABSENT -> throw notFound();
            case TARGET_EXISTS -> throw new SynapException(ErrorCode.KEY_EXISTS);
        }
        out.beginObject().name("success").flag(true).name("source");
        ValueJsonCodec.writeValue(out, adapter.key.address(), adapter.key.length());
        out.name("destination");
        ValueJsonCodec.writeValue(out, adapter.destination.address(), adapter.destination.length());
        out.endObject();
    }

    /** The remaining time to live in milliseconds; -1 if there is no deadline. */
    long ttlMillis(long entry) {
        long deadline = adapter.wallClockDeadline(entry);
        return deadline == 0 ? -1 : Math.max(0, deadline - adapter.wallClockMillis());
    }

    /** Rounds milliseconds to the nearest second, as Redis does, without overflowing. */
    static long roundToSeconds(long millis) {
        return millis / 1000 + (millis % 1000 + 500) / 1000;
    }

    /**
     * Reads a part of the value. Both ends are included, and a negative index counts from the end. Null if the key is
     * absent.
     */
    @Nullable
    NativeByteString readRange(long start, long end, NativeByteString target) {
        boolean found = adapter.readString(entry -> {
            long length = KeyValueEntry.valueLength(entry);
            long from = Math.max(0, start < 0 ? length + start : start);
            long to = Math.min(length - 1, end < 0 ? length + end : end);
            int count = (int) Math.max(0, to - from + 1);
            long address = target.reserve(count);
            if (count > 0) {
                KeyValueEntry.copyValue(entry, (int) from, count, address);
            }
        });
        return found ? target : null;
    }

    /** The key's version; 0 if the key is absent. */
    public long readKeyVersion() {
        long[] version = new long[1];
        adapter.peekWithoutMissEvent(entry -> version[0] = KeyValueEntry.version(entry));
        return version[0];
    }

    public boolean exists() {
        return adapter.peek(entry -> {});
    }

    String readTypeName() {
        String[] type = {"none"};
        adapter.peek(entry -> type[0] = KeyValueEntry.type(entry).text());
        return type[0];
    }

    void writeKeyName(ResultEncoder out, Bytes key) {
        ValueJsonCodec.writeValue(out, keyBuffer.set(key.toArray()).address(), keyBuffer.length());
    }

    /** Deletes all keys, and responds with their number. */
    void flushAllKeysAndRespond(CommandCall call) {
        Consumer<Long> reply =
                count -> call.out().beginObject().name("flushed").number(count).endObject();
        if (adapter.servesAllShards()) {
            reply.accept(adapter.flushAllKeys());
        } else {
            adapter.access().requireCanLogWrite();
            call.await(KeyspaceScatterGather.flushAllGroups(adapter.access()), reply);
        }
    }

    /** Responds with a random key of any shard group. */
    void respondWithRandomKey(CommandCall call) {
        if (adapter.servesAllShards()) {
            writeLocalRandomKey(call.out().beginObject().name("key"));
            call.out().endObject();
            return;
        }
        call.await(KeyspaceScatterGather.randomKey(adapter.access(), random.nextLong()), found -> {
            ResultEncoder out = call.out().beginObject().name("key");
            found.ifPresentOrElse(key -> writeKeyName(out, key), out::nullValue);
            out.endObject();
        });
    }

    /** Writes a random key; null if there is none. */
    private void writeLocalRandomKey(ResultEncoder out) {
        int sizeBefore = out.size();
        adapter.access()
                .keys()
                .randomEntry(
                        random.nextLong(),
                        entry -> ValueJsonCodec.writeValue(
                                out, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry)));
        if (out.size() == sizeBefore) {
            out.nullValue();
        }
    }

    /** The memory that the key and its value occupy, in bytes; 0 if the key is absent. */
    long memoryBytes() {
        long[] bytes = new long[1];
        adapter.peekWithoutMissEvent(entry -> bytes[0] = KeyValueEntry.bytes(entry));
        return bytes[0];
    }

    void writeMemoryUsage(ResultEncoder out) {
        long bytes = memoryBytes();
        out.beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("bytes").number(bytes).name("human").text(formatBytes(bytes)).endObject();
    }

    private static String formatBytes(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        long tenths = bytes * 10 / (bytes < 1 << 20 ? 1 << 10 : 1 << 20);
        return tenths / 10 + "." + tenths % 10 + (bytes < 1 << 20 ? "KB" : "MB");
    }

    long keyCount() {
        return adapter.access().keys().keyCount();
    }

    void writeStatistics(CommandCall call) {
        ResultEncoder out = call.out();
        ServerAdmin.KvCounts counts = admin.kvCounts();
        long reads = counts.hits() + counts.misses();
        out.beginObject()
                .name("total_keys")
                .number(keyCount())
                .name("expiring_keys")
                .number(KeyCounts.of(adapter.access(), 0).expiring())
                .name("total_memory_bytes")
                .number(engine.usedBytes())
                .name("operations")
                .beginObject()
                .name("gets")
                .number(counts.gets())
                .name("sets")
                .number(counts.sets())
                .name("dels")
                .number(counts.dels())
                .name("hits")
                .number(counts.hits())
                .name("misses")
                .number(counts.misses())
                .endObject()
                .name("hit_rate")
                .fraction(reads == 0 ? 0 : (double) counts.hits() / reads);
        List<Integer> missingGroups =
                CommandScatter.missingFromLocalResult(call, adapter.access().groups());
        PartialGather.writeMissing(out, missingGroups).endObject();
    }
}
