package io.synap.bench.client;

import io.lettuce.core.LettuceVersion;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.util.concurrent.CompletionStage;

/** Lettuce with one connection. Either with its defaults, or with flushing by the caller after many calls. */
public final class LettuceBenchDriver implements ClientBenchDriver {
    private final RedisClient client;
    private final StatefulRedisConnection<String, String> connection;
    private final RedisAsyncCommands<String, String> commands;
    private final boolean flushedByCaller;

    public LettuceBenchDriver(int respPort, boolean flushedByCaller) {
        this.client = RedisClient.create(RedisURI.create("127.0.0.1", respPort));
        this.connection = client.connect();
        this.commands = connection.async();
        this.flushedByCaller = flushedByCaller;
        connection.setAutoFlushCommands(!flushedByCaller);
    }

    public static String version() {
        return LettuceVersion.getVersion();
    }

    @Override
    public CompletionStage<?> set(String key, String value) {
        return commands.set(key, value);
    }

    @Override
    public CompletionStage<String> get(String key) {
        return commands.get(key);
    }

    @Override
    public void flush() {
        if (flushedByCaller) {
            connection.flushCommands();
        }
    }

    @Override
    public void close() {
        connection.close();
        client.shutdown();
    }
}
