package io.synap.bench.broker;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Keys as messages: a publisher sets new keys, one at a time, and there is no consumer. Thread-safe. */
public final class KeyWriteBenchClient implements BrokerBenchClient {
    private final AtomicLong keys = new AtomicLong();
    private final KvBenchConnection.Protocol protocol;

    public KeyWriteBenchClient(KvBenchConnection.Protocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public BenchPublisher publisher(int port, String name) throws IOException {
        KvBenchConnection link = protocol.connect(port);
        return BenchPublisher.over(link, count -> {
            for (int i = 0; i < count; i++) {
                link.set(new long[] {keys.getAndIncrement()}, 1);
            }
        });
    }

    @Override
    public long held(int port, String name) throws IOException {
        try (KvBenchConnection link = protocol.connect(port)) {
            return link.size();
        }
    }

    @Override
    public BenchConsumer taker(int port, String name, int batch) {
        throw new UnsupportedOperationException("keys are only written");
    }
}
