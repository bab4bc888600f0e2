package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/** Decodes the common fields of responses. Stateless. */
final class LogResponseDecoder {
    private LogResponseDecoder() {}

    static Instant time(Value millis) {
        return Instant.ofEpochMilli(millis.integer());
    }

    static <T> List<T> list(Value array, Function<Value, T> reader) {
        return array.elements().stream().map(reader).toList();
    }
}
