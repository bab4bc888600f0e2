package io.synap.client.job;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.wire.JsonDocuments;
import io.synap.client.wire.Value;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** Converts payloads and results, which are JSON values inside other JSON, with the application's codecs. Stateless. */
final class JobJson {
    private JobJson() {}

    static <T> String encode(Codec<T> codec, T value) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(codec.encode(value)))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("the codec of a job must encode JSON, but its bytes are not UTF-8", e);
        }
    }

    static <T> T decode(Codec<T> codec, Value value, Supplier<String> description) {
        return Decoding.decode(codec, JsonDocuments.of(value).getBytes(StandardCharsets.UTF_8), description);
    }
}
