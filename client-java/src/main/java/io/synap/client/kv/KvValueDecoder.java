package io.synap.client.kv;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.WireValue;
import java.util.List;
import java.util.Optional;

/** Decodes values from responses. If the codec fails, the error names the key. Immutable. */
final class KvValueDecoder<V> {
    private final Codec<V> codec;

    KvValueDecoder(Codec<V> codec) {
        this.codec = codec;
    }

    /** A single value; empty for null. */
    Optional<V> valueIfAny(String key, WireValue payload) {
        byte[] bytes = payload.bytesOrNull();
        return bytes == null ? Optional.empty() : Optional.of(value(key, bytes));
    }

    /** As {@link #valueIfAny}, for a value that the call has removed. */
    Optional<V> removedValueIfAny(String key, WireValue payload) {
        try {
            return valueIfAny(key, payload);
        } catch (SynapClientException e) {
            throw e.withTaken(List.of(payload.tree().bytes()));
        }
    }

    V value(String key, WireValue payload) {
        byte[] bytes = payload.bytesOrNull();
        return value(key, bytes == null ? new byte[0] : bytes);
    }

    private V value(String key, byte[] bytes) {
        return Decoding.decode(codec, bytes, () -> "the value of '" + key + "'");
    }
}
