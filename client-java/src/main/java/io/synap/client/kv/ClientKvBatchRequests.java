package io.synap.client.kv;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Helpers of {@link Kv}: splits multi-key calls into batches, turns expected errors of conditional writes into results,
 * and decodes compound responses. Immutable and thread-safe.
 */
final class ClientKvBatchRequests<V> {
    /** The number of keys in one command: half of the server's default limit. */
    static final int KEYS_PER_COMMAND = 500;

    private final Caller caller;
    private final Codec<V> codec;
    private final KvValueDecoder<V> valueDecoder;

    ClientKvBatchRequests(Caller caller, Codec<V> codec, KvValueDecoder<V> valueDecoder) {
        this.caller = caller;
        this.codec = codec;
        this.valueDecoder = valueDecoder;
    }

    CompletionStage<Map<String, V>> getAll(Collection<String> keys) {
        List<List<String>> batches = splitIntoBatches(keys);
        List<CompletableFuture<Map<String, V>>> futures = new ArrayList<>(batches.size());
        for (List<String> batch : batches) {
            futures.add(caller.call(
                            ClientKvCommands.GET_ALL,
                            Arguments.none().texts("keys", batch),
                            payload -> decodeValues(batch, payload))
                    .toCompletableFuture());
        }
        if (futures.size() == 1) {
            return futures.get(0);
        }
        return allOf(futures).thenApply(done -> {
            Map<String, V> valuesByKey = new LinkedHashMap<>();
            futures.forEach(each -> valuesByKey.putAll(each.join()));
            return valuesByKey;
        });
    }

    CompletionStage<Long> deleteAll(Collection<String> keys) {
        List<CompletableFuture<Long>> futures = new ArrayList<>();
        for (List<String> batch : splitIntoBatches(keys)) {
            futures.add(caller.call(
                            ClientKvCommands.DELETE_ALL,
                            Arguments.none().texts("keys", batch),
                            payload -> payload.get("deleted").tree().integer())
                    .toCompletableFuture());
        }
        return allOf(futures)
                .thenApply(done ->
                        futures.stream().mapToLong(CompletableFuture::join).sum());
    }

    /**
     * Completes when all stages have completed. It fails with the original exception of the first failure, like a
     * single call.
     */
    private static CompletableFuture<Void> allOf(List<? extends CompletableFuture<?>> futures) {
        CompletableFuture<Void> all = new CompletableFuture<>();
        var unused = CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
                .whenComplete((done, failed) -> {
                    if (failed == null) {
                        all.complete(null);
                    } else {
                        all.completeExceptionally(Caller.cause(failed));
                    }
                });
        return all;
    }

    private static List<List<String>> splitIntoBatches(Collection<String> keys) {
        List<String> distinct = new ArrayList<>(new LinkedHashSet<>(keys));
        List<List<String>> batches = new ArrayList<>();
        for (int from = 0; from < distinct.size(); from += KEYS_PER_COMMAND) {
            batches.add(distinct.subList(from, Math.min(distinct.size(), from + KEYS_PER_COMMAND)));
        }
        return batches;
    }

    private Map<String, V> decodeValues(List<String> keys, WireValue payload) {
        List<WireValue> read = payload.get("values").elements();
        Map<String, V> valuesByKey = new LinkedHashMap<>();
        for (int i = 0; i < keys.size() && i < read.size(); i++) {
            String key = keys.get(i);
            valueDecoder.valueIfAny(key, read.get(i)).ifPresent(value -> valuesByKey.put(key, value));
        }
        return valuesByKey;
    }

    Arguments encodePairs(Map<String, V> pairs) {
        if (pairs.isEmpty()) {
            throw new IllegalArgumentException("pairs must not be empty");
        }
        List<Arguments> each = new ArrayList<>(pairs.size());
        pairs.forEach((key, value) -> each.add(Arguments.none()
                .text("key", KvArgumentChecks.key(key))
                .bytes("value", codec.encode(Objects.requireNonNull(value, "value")))));
        return Arguments.none().objects("pairs", each);
    }

    CompletionStage<SetResult<V>> set(Arguments arguments, String key, SetOptions options) {
        options.addTo(arguments);
        return recoverFromVersionMismatch(
                new SetResult<>(/* written= */ false, OptionalLong.empty(), Optional.empty()),
                caller.call(ClientKvCommands.SET, arguments, payload -> decodeSetResult(key, payload)));
    }

    private SetResult<V> decodeSetResult(String key, WireValue payload) {
        boolean written = payload.get("written").tree().flag();
        return new SetResult<>(
                written,
                written ? OptionalLong.of(payload.get("version").tree().integer()) : OptionalLong.empty(),
                valueDecoder.valueIfAny(key, payload.get("old_value")));
    }

    static CompletionStage<Boolean> falseOnVersionMismatch(CompletionStage<Boolean> call) {
        return recoverFromVersionMismatch(/* fallback= */ false, call);
    }

    private static <T> CompletionStage<T> recoverFromVersionMismatch(T fallback, CompletionStage<T> call) {
        return Caller.recover(fallback, ErrorCode.VERSION_MISMATCH, call);
    }

    static CompletionStage<Boolean> falseIfKeyExists(CompletionStage<Boolean> call) {
        return Caller.recover(/* fallback= */ false, ErrorCode.KEY_EXISTS, call);
    }

    static Expiry decodeExpiry(Value response) {
        if (!response.get("exists").flag()) {
            return new Expiry.NoKey();
        }
        Value deadline = response.get("expire_at_ms");
        return deadline.isNull()
                ? new Expiry.Never()
                : new Expiry.At(
                        Instant.ofEpochMilli(deadline.integer()),
                        Duration.ofMillis(response.get("ttl_ms").integer()));
    }

    static KvStats decodeStats(Value response) {
        Value operations = response.get("operations");
        return new KvStats(
                response.get("total_keys").integer(),
                response.get("expiring_keys").integer(),
                response.get("total_memory_bytes").integer(),
                operations.get("gets").integer(),
                operations.get("sets").integer(),
                operations.get("dels").integer(),
                operations.get("hits").integer(),
                operations.get("misses").integer(),
                response.get("hit_rate").fraction());
    }
}
