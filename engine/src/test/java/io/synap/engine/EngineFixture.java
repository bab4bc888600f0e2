package io.synap.engine;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** An engine with a manual clock and a test interface that uses strings. Confined to one thread. */
final class EngineFixture implements AutoCloseable {
    static final Expiry NO_EXPIRY = new Expiry.None();
    static final Condition ALWAYS = new Condition.Always();

    final StorageEngine engine;
    final OperationOutcome outcome = new OperationOutcome();
    long now = 1_000_000;
    /** The value returned by the last operation. */
    @Nullable
    String reported;

    EngineFixture() {
        this(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    }

    EngineFixture(EngineOptions options) {
        this(new StorageEngine(options));
    }

    EngineFixture(StorageEngine engine) {
        this.engine = engine;
    }

    OperationOutcome apply(Operation operation) {
        return withEncoded(operation, address -> applyEncoded(shardOfEncoded(address), address));
    }

    OperationOutcome apply(Shard shard, Operation operation) {
        return withEncoded(operation, address -> applyEncoded(shard, address));
    }

    OperationOutcome applyEncoded(Shard shard, long address) {
        reported = null;
        shard.lock();
        try {
            shard.apply(
                    address, now, outcome, entry -> reported = new String(valueOf(entry), StandardCharsets.ISO_8859_1));
        } finally {
            shard.unlock();
        }
        return outcome;
    }

    static <T> T withEncoded(Operation operation, LongFunction<T> use) {
        try (Arena memory = Arena.ofConfined()) {
            int lengthMax = OperationCodec.encodedLengthMax(operation);
            long address = memory.allocate(lengthMax).address();
            int length = OperationCodec.encode(operation, address);
            if (length > lengthMax) {
                throw new AssertionError("encoded longer than promised: " + operation);
            }
            return use.apply(address);
        }
    }

    OperationOutcome set(String key, String value) {
        return set(key, value, NO_EXPIRY, ALWAYS, false);
    }

    OperationOutcome set(String key, String value, Expiry expiry, Condition condition, boolean returnOld) {
        return apply(new KvOperation.Set(Bytes.utf8(key), Bytes.utf8(value), expiry, condition, returnOld));
    }

    OperationOutcome setExpiring(String key, String value, long millis) {
        return set(key, value, new Expiry.At(now + millis), ALWAYS, false);
    }

    OperationOutcome delete(String key) {
        return apply(new KvOperation.Delete(Bytes.utf8(key), ALWAYS, false, false));
    }

    OperationOutcome advance(Shard shard, long itemsMax) {
        return apply(shard, new ShardControlOperation.ExpireDueItems(itemsMax));
    }

    @Nullable
    String get(String key) {
        byte[] value = withEntry(key, EngineFixture::valueOf);
        return value == null ? null : new String(value, StandardCharsets.ISO_8859_1);
    }

    /** The deadline, 0 for none, or null if the key does not exist. */
    @Nullable
    Long deadline(String key) {
        return withEntry(key, KeyValueEntry::deadline);
    }

    <T> @Nullable T withEntry(String key, LongFunction<T> use) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        try (Arena memory = Arena.ofConfined()) {
            long address = memory.allocate(Math.max(1, bytes.length)).address();
            RawMemory.copy(bytes, 0, address, bytes.length);
            Shard shard = engine.shard(HashSlots.shardOf(address, bytes.length));
            shard.lock();
            try {
                long entry = shard.find(address, bytes.length, now);
                return entry == 0 ? null : use.apply(entry);
            } finally {
                shard.unlock();
            }
        }
    }

    Shard shardOf(String key) {
        return withEncoded(new KvOperation.Persist(Bytes.utf8(key)), operation -> {
            long name = EncodedOperation.keyAddress(operation);
            int length = EncodedOperation.keyLength(operation);
            return engine.shard(HashSlots.shardOf(name, length));
        });
    }

    static byte[] keyOf(long entry) {
        return RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    static byte[] valueOf(long entry) {
        int length = KeyValueEntry.valueLength(entry);
        try (Arena memory = Arena.ofConfined()) {
            long copy = memory.allocate(Math.max(1, length)).address();
            KeyValueEntry.copyValue(entry, 0, length, copy);
            return RawMemory.toArray(copy, length);
        }
    }

    private Shard shardOfEncoded(long operation) {
        return engine.shard(
                HashSlots.shardOf(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
    }

    @Override
    public void close() {
        engine.close();
    }
}
