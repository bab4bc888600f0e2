package io.synap.bench.broker;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Keys as messages: a publisher sets new keys, one at a time, and there is no consumer. Thread-safe. */
public final class KeyWriteClient implements BrokerClient {
    private final AtomicLong keys = new AtomicLong();
    private final KvConnection.Protocol protocol;

    public KeyWriteClient(KvConnection.Protocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public BrokerPublisher publisher(int port, String name) throws IOException {
        KvConnection link = protocol.connect(port);
        return BrokerPublisher.over(link, count -> {
            for (int i = 0; i < count; i++) {
                link.set(new long[] {keys.getAndIncrement()}, 1);
            }
        });
    }

    @Override
    public long held(int port, String name) throws IOException {
        try (KvConnection link = protocol.connect(port)) {
            return link.size();
        }
    }

    @Override
    public BrokerConsumer taker(int port, String name, int batch) {
        throw new UnsupportedOperationException("keys are only written");
    }
}
