package io.synap.client.kv;

import static io.synap.client.kv.KvArgumentChecks.key;
import static io.synap.client.kv.KvArgumentChecks.keys;

import io.synap.client.codec.Codec;
import io.synap.client.live.LivePublisher;
import io.synap.client.live.PagePublisher;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireValue;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Keys and their values. The codec converts values to bytes. Immutable and thread-safe.
 *
 * <p>Every method returns at once. Invalid arguments throw an exception at once; errors of the server fail the stage
 * with a {@link io.synap.client.error.SynapClientException}. {@link #blocking} has the same methods as blocking calls.
 *
 * {@snippet :
 * Kv<String> kv = client.kv();
 * kv.set("greeting", "hello")
 *         .thenCompose(done -> kv.get("greeting"))
 *         .thenAccept(found -> System.out.println(found.orElse("nothing")));
 *
 * BlockingKv<String> waiting = kv.blocking();
 * waiting.set("session:7", "Ann", Duration.ofMinutes(30));
 * long visits = waiting.increment("visits");
 * }
 */
public final class Kv<V> {
    private static final Call.Decoder<Void> VOID_DECODER = new Call.Decoder<>() {
        @Override
        @SuppressWarnings("NullAway") // Void has no other value.
        public Void decode(WireValue payload) {
            return null;
        }
    };
    private static final Call.Decoder<Boolean> SUCCESS_FLAG_DECODER = payload -> flag(payload, "success");
    private static final Call.Decoder<Boolean> RESULT_FLAG_DECODER = payload -> flag(payload, "result");
    private static final Call.Decoder<Boolean> DELETED_FLAG_DECODER = payload -> flag(payload, "deleted");
    private static final Call.Decoder<Boolean> EXISTS_FLAG_DECODER = payload -> flag(payload, "exists");
    private static final Call.Decoder<Long> LENGTH_DECODER = payload -> number(payload, "length");
    private static final Call.Decoder<Long> COUNTER_DECODER = payload -> number(payload, "value");

    private final Caller caller;
    private final Executor executor;
    private final Codec<V> codec;
    private final KvValueDecoder<V> valueDecoder;
    private final ClientKvBatchRequests<V> batches;

    /** @param executor runs subscribers */
    public Kv(Caller caller, Executor executor, Codec<V> codec) {
        this.caller = caller;
        this.executor = executor;
        this.codec = Objects.requireNonNull(codec, "codec");
        this.valueDecoder = new KvValueDecoder<>(codec);
        this.batches = new ClientKvBatchRequests<>(caller, codec, valueDecoder);
    }

    /** The blocking version. */
    public BlockingKv<V> blocking() {
        caller.ensureNoTransaction("a blocking call");
        return new BlockingKv<>(this);
    }

    /** Returns the value of a key; empty if the key does not exist. */
    public CompletionStage<Optional<V>> get(String key) {
        return caller.call(ClientKvCommands.GET, keyArguments(key), payload -> valueDecoder.valueIfAny(key, payload));
    }

    /** Returns the value with its version and its time to live; empty if the key does not exist. */
    public CompletionStage<Optional<Versioned<V>>> getWithVersion(String key) {
        return caller.call(
                ClientKvCommands.GET,
                keyArguments(key).flag("version", true),
                payload -> payload.isNull() ? Optional.empty() : Optional.of(versioned(key, payload)));
    }

    /**
     * Returns the values of the keys that exist, in the order of the keys. Many keys are read with several commands, so
     * the values may be from different moments.
     */
    public CompletionStage<Map<String, V>> getAll(Collection<String> keys) {
        return batches.getAll(keys(keys));
    }

    /** Sets a key unconditionally, without a TTL. */
    public CompletionStage<Void> set(String key, V value) {
        return caller.call(ClientKvCommands.SET, keyArguments(key).bytes("value", encode(value)), VOID_DECODER);
    }

    /** Sets a key that expires after this time, at least a millisecond. */
    public CompletionStage<Void> set(String key, V value, Duration ttl) {
        long millis = KvArgumentChecks.ttlMillis(ttl);
        return caller.call(
                ClientKvCommands.SET,
                keyArguments(key).bytes("value", encode(value)).integer("ttl_ms", millis),
                VOID_DECODER);
    }

    /** Sets a key if the condition in the options is met. The result tells whether the key was set. */
    public CompletionStage<SetResult<V>> set(String key, V value, SetOptions options) {
        return batches.set(keyArguments(key).bytes("value", encode(value)), key, options);
    }

    /** Sets several keys atomically. The server limits their number; default: 1,000. */
    public CompletionStage<Void> setAll(Map<String, V> pairs) {
        return caller.call(ClientKvCommands.SET_ALL, batches.encodePairs(pairs), VOID_DECODER);
    }

    /** Sets several keys atomically if none of them exists; returns whether they were set. */
    public CompletionStage<Boolean> setAllIfAbsent(Map<String, V> pairs) {
        return caller.call(ClientKvCommands.SET_ALL_IF_ABSENT, batches.encodePairs(pairs), SUCCESS_FLAG_DECODER);
    }

    /** Sets a key and returns its previous value. */
    public CompletionStage<Optional<V>> getSet(String key, V value) {
        return caller.call(
                ClientKvCommands.GET_SET,
                keyArguments(key).bytes("value", encode(value)),
                payload -> valueDecoder.valueIfAny(key, payload));
    }

    /**
     * Deletes a key and returns its value. It is not retried after a lost connection, because the value would be lost.
     */
    public CompletionStage<Optional<V>> getDelete(String key) {
        return caller.call(
                ClientKvCommands.GET_DELETE,
                keyArguments(key),
                payload -> valueDecoder.removedValueIfAny(key, payload));
    }

    /** Returns the value of a key and sets its time to live. */
    public CompletionStage<Optional<V>> getAndExpire(String key, Duration ttl) {
        return caller.call(
                ClientKvCommands.GET_EXPIRE,
                keyArguments(key).integer("ttl_ms", KvArgumentChecks.ttlMillis(ttl)),
                payload -> valueDecoder.valueIfAny(key, payload));
    }

    /** Deletes a key; returns whether it existed. */
    public CompletionStage<Boolean> delete(String key) {
        return caller.call(ClientKvCommands.DELETE, keyArguments(key), DELETED_FLAG_DECODER);
    }

    /** Deletes a key if it has this version; returns whether it was deleted. */
    public CompletionStage<Boolean> deleteIfVersion(String key, long version) {
        if (version < 1) {
            throw new IllegalArgumentException("version must be at least 1, but is " + version);
        }
        return ClientKvBatchRequests.falseOnVersionMismatch(caller.call(
                ClientKvCommands.DELETE, keyArguments(key).integer("if_version", version), DELETED_FLAG_DECODER));
    }

    /** Deletes keys in batches of 500, each of which is atomic. Returns how many existed. */
    public CompletionStage<Long> deleteAll(Collection<String> keys) {
        return batches.deleteAll(keys(keys));
    }

    public CompletionStage<Boolean> exists(String key) {
        return caller.call(ClientKvCommands.EXISTS, keyArguments(key), EXISTS_FLAG_DECODER);
    }

    /** Sets the time to live of a key; false if the key does not exist. */
    public CompletionStage<Boolean> expire(String key, Duration ttl) {
        return caller.call(
                ClientKvCommands.EXPIRE,
                keyArguments(key).integer("ttl_ms", KvArgumentChecks.ttlMillis(ttl)),
                RESULT_FLAG_DECODER);
    }

    /** Sets the time when a key expires; false if the key does not exist. */
    public CompletionStage<Boolean> expireAt(String key, Instant deadline) {
        return caller.call(
                ClientKvCommands.EXPIRE,
                keyArguments(key).integer("expire_at_ms", KvArgumentChecks.deadlineMillis(deadline)),
                RESULT_FLAG_DECODER);
    }

    /** Removes the TTL of a key; false if the key does not exist or has no TTL. */
    public CompletionStage<Boolean> persist(String key) {
        return caller.call(ClientKvCommands.PERSIST, keyArguments(key), RESULT_FLAG_DECODER);
    }

    /** Returns when a key expires. */
    public CompletionStage<Expiry> ttl(String key) {
        return caller.call(
                ClientKvCommands.TTL, keyArguments(key), payload -> ClientKvBatchRequests.decodeExpiry(payload.tree()));
    }

    /** Adds 1 to an integer and returns the result. A missing key counts as 0. Fails with NOT_INTEGER or OVERFLOW. */
    public CompletionStage<Long> increment(String key) {
        return increment(key, 1);
    }

    public CompletionStage<Long> increment(String key, long amount) {
        return caller.call(ClientKvCommands.INCREMENT, keyArguments(key).integer("amount", amount), COUNTER_DECODER);
    }

    /** Subtracts 1, like {@link #increment(String)}. */
    public CompletionStage<Long> decrement(String key) {
        return decrement(key, 1);
    }

    public CompletionStage<Long> decrement(String key, long amount) {
        return caller.call(ClientKvCommands.DECREMENT, keyArguments(key).integer("amount", amount), COUNTER_DECODER);
    }

    /**
     * Adds to a decimal number and returns the result. A missing key counts as 0. Fails with NOT_FLOAT if the value is
     * not a number.
     */
    public CompletionStage<BigDecimal> incrementFloat(String key, BigDecimal amount) {
        return caller.call(
                ClientKvCommands.INCREMENT_FLOAT,
                keyArguments(key)
                        .text("amount", Objects.requireNonNull(amount, "amount").toPlainString()),
                payload -> new BigDecimal(payload.tree().get("value").text()));
    }

    /** Like {@link #incrementFloat(String, BigDecimal)}, but returns the {@code double} nearest to the result. */
    public CompletionStage<Double> incrementFloat(String key, double amount) {
        if (!Double.isFinite(amount)) {
            throw new IllegalArgumentException("amount must be finite, but is " + amount);
        }
        return caller.call(
                ClientKvCommands.INCREMENT_FLOAT,
                keyArguments(key).text("amount", Double.toString(amount)),
                payload -> Double.valueOf(payload.tree().get("value").text()));
    }

    /** Appends to the value of a key, or sets a missing key. Returns the new length in bytes. */
    public CompletionStage<Long> append(String key, V suffix) {
        return caller.call(ClientKvCommands.APPEND, keyArguments(key).bytes("value", encode(suffix)), LENGTH_DECODER);
    }

    /** Returns the length of a value in bytes; 0 if the key does not exist. */
    public CompletionStage<Long> length(String key) {
        return caller.call(ClientKvCommands.LENGTH, keyArguments(key), LENGTH_DECODER);
    }

    /**
     * Returns a part of a value, from the first to the last byte inclusive. Negative positions count from the end. The
     * result is empty if the range contains no bytes.
     */
    public CompletionStage<byte[]> getRange(String key, long first, long last) {
        return caller.call(
                ClientKvCommands.GET_RANGE,
                keyArguments(key).integer("start", first).integer("end", last),
                payload -> Objects.requireNonNullElse(payload.bytesOrNull(), new byte[0]));
    }

    /**
     * Overwrites a part of a value, starting at an offset. A shorter value is padded with zero bytes. Returns the new
     * length in bytes.
     */
    public CompletionStage<Long> setRange(String key, long offset, byte[] part) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset must not be negative, but is " + offset);
        }
        return caller.call(
                ClientKvCommands.SET_RANGE,
                keyArguments(key).integer("offset", offset).bytes("value", Objects.requireNonNull(part, "part")),
                LENGTH_DECODER);
    }

    /**
     * Renames a key and replaces an existing key with the new name. Fails with KEY_NOT_FOUND if the key does not exist.
     */
    public CompletionStage<Void> rename(String from, String to) {
        return caller.call(ClientKvCommands.RENAME, moveArguments(from, to), VOID_DECODER);
    }

    /**
     * Renames a key if the new name does not exist; returns whether it was renamed. Fails with KEY_NOT_FOUND if the key
     * does not exist.
     */
    public CompletionStage<Boolean> renameIfAbsent(String from, String to) {
        return ClientKvBatchRequests.falseIfKeyExists(
                caller.call(ClientKvCommands.RENAME_IF_ABSENT, moveArguments(from, to), SUCCESS_FLAG_DECODER));
    }

    /**
     * Copies a key if the target does not exist; returns whether it was copied. Fails with KEY_NOT_FOUND if the key
     * does not exist.
     */
    public CompletionStage<Boolean> copy(String from, String to) {
        return ClientKvBatchRequests.falseIfKeyExists(
                caller.call(ClientKvCommands.COPY, moveArguments(from, to), SUCCESS_FLAG_DECODER));
    }

    /** Copies a key and replaces an existing target. Fails with KEY_NOT_FOUND if the key does not exist. */
    public CompletionStage<Void> copyOver(String from, String to) {
        return caller.call(ClientKvCommands.COPY, moveArguments(from, to).flag("replace", true), VOID_DECODER);
    }

    /** Returns the type of a key's value, such as "string"; empty if the key does not exist. */
    public CompletionStage<Optional<String>> type(String key) {
        return caller.call(
                ClientKvCommands.TYPE,
                keyArguments(key),
                payload -> Optional.of(payload.tree().get("type").text()).filter(type -> !type.equals("none")));
    }

    /** Returns the memory that a key uses, in bytes; 0 if the key does not exist. */
    public CompletionStage<Long> memoryUsage(String key) {
        return caller.call(ClientKvCommands.MEMORY, keyArguments(key), payload -> number(payload, "bytes"));
    }

    /** Returns a random key; empty if there are no keys. */
    public CompletionStage<Optional<String>> randomKey() {
        return caller.call(
                ClientKvCommands.RANDOM,
                Arguments.none(),
                payload -> payload.tree().get("key").textIfAny());
    }

    /** Publishes all keys that match the query, as fast as the subscriber requests them. */
    public PagePublisher<String> scan(ScanQuery query) {
        return query.publisher(caller, executor);
    }

    /** Watches keys that match at least one of these patterns, starting with new changes. */
    public Flow.Publisher<KeyEvent<V>> watch(String... patterns) {
        return watch(KeyWatch.of(patterns));
    }

    /**
     * Watches keys: publishes their changes with the new values. After a lost connection it continues where it stopped;
     * if the server no longer has the missed events, it publishes {@link KeyEvent.Missed}. It requires a server with
     * persistence.
     */
    public Flow.Publisher<KeyEvent<V>> watch(KeyWatch watch) {
        return new LivePublisher<>(
                caller.transport(),
                executor,
                ClientKvCommands.WATCH,
                watch.arguments(),
                watch.buffer(),
                watch.cursor(),
                new KeyEventDecoder<>(codec));
    }

    /** Returns the number of keys. */
    public CompletionStage<Long> size() {
        return caller.call(ClientKvCommands.SIZE, Arguments.none(), payload -> number(payload, "size"));
    }

    /** Deletes all keys; returns how many existed. */
    public CompletionStage<Long> flush() {
        return caller.call(ClientKvCommands.FLUSH, Arguments.none(), payload -> number(payload, "flushed"));
    }

    public CompletionStage<KvStats> stats() {
        return caller.call(
                ClientKvCommands.STATS, Arguments.none(), payload -> ClientKvBatchRequests.decodeStats(payload.tree()));
    }

    /** Returns a view of this API with a different call deadline. */
    public Kv<V> within(Duration deadline) {
        return new Kv<>(caller.within(deadline), executor, codec);
    }

    private Versioned<V> versioned(String key, WireValue payload) {
        WireValue ttl = payload.get("ttl_ms");
        return new Versioned<>(
                valueDecoder.value(key, payload.get("value")),
                number(payload, "version"),
                ttl.isNull()
                        ? Optional.empty()
                        : Optional.of(Duration.ofMillis(ttl.tree().integer())));
    }

    private byte[] encode(V value) {
        return codec.encode(Objects.requireNonNull(value, "value"));
    }

    private static Arguments keyArguments(String key) {
        return Arguments.none().text("key", key(key));
    }

    private static Arguments moveArguments(String from, String to) {
        return Arguments.none()
                .text("source", KvArgumentChecks.requireNonEmpty("from", from))
                .text("destination", KvArgumentChecks.requireNonEmpty("to", to));
    }

    private static boolean flag(WireValue payload, String name) {
        return payload.get(name).tree().flag();
    }

    private static long number(WireValue payload, String name) {
        return payload.get(name).tree().integer();
    }
}
