package io.synap.bench.client;

import java.util.concurrent.CompletionStage;

/**
 * A client library, used as its documentation recommends. Confined to the measuring thread; stages complete on any
 * thread.
 */
public interface ClientBenchDriver extends AutoCloseable {
    CompletionStage<?> set(String key, String value);

    /** Completes with the key's value. A missing key yields null or an empty string, depending on the driver. */
    CompletionStage<String> get(String key);

    /** Sends the pending calls, if the library does not do it automatically. */
    default void flush() {}

    @Override
    void close();
}
