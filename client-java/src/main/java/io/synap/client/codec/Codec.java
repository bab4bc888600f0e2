package io.synap.client.codec;

import io.synap.client.wire.Utf8Text;

/**
 * Converts values to bytes and back. Implementations must be thread-safe. An exception from {@code encode} is thrown to
 * the caller; an exception from {@code decode} fails the call with CODEC_FAILED.
 */
public interface Codec<T> {
    byte[] encode(T value);

    /** The codec may keep the array. */
    T decode(byte[] bytes);

    /** Returns the identity codec. It does not copy, so the arrays must not be modified. */
    static Codec<byte[]> bytes() {
        return new Codec<>() {
            @Override
            public byte[] encode(byte[] value) {
                return value;
            }

            @Override
            public byte[] decode(byte[] bytes) {
                return bytes;
            }
        };
    }

    /**
     * Returns the UTF-8 string codec. It rejects unpaired surrogates with INVALID_ARGUMENT, and cannot decode bytes
     * that are not UTF-8.
     */
    static Codec<String> text() {
        return new Codec<>() {
            @Override
            public byte[] encode(String value) {
                return Utf8Text.encode(value);
            }

            @Override
            public String decode(byte[] bytes) {
                return Utf8Text.decode(bytes);
            }
        };
    }
}
