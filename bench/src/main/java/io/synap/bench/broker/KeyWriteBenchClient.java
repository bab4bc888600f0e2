package io.synap.bench.broker;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adapts a key-value store to the broker benchmarks: each published message sets one new key. Consuming is not
 * supported. Thread-safe.
 */
public final class KeyWriteBenchClient implements BrokerBenchClient {
    private final AtomicLong nextKey = new AtomicLong();
    private final KvBenchConnection.Protocol protocol;

    public KeyWriteBenchClient(KvBenchConnection.Protocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public BenchPublisher publisher(int port, String name) throws IOException {
        KvBenchConnection connection = protocol.connect(port);
        return BenchPublisher.over(connection, count -> {
            for (int i = 0; i < count; i++) {
                connection.set(new long[] {nextKey.getAndIncrement()}, 1);
            }
        });
    }

    @Override
    public long messageCount(int port, String name) throws IOException {
        try (KvBenchConnection connection = protocol.connect(port)) {
            return connection.size();
        }
    }

    @Override
    public BenchConsumer consumer(int port, String name, int batch) {
        throw new UnsupportedOperationException("keys are only written");
    }
}
