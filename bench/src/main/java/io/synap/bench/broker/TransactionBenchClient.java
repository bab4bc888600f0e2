package io.synap.bench.broker;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adapts conditional transactions to the broker benchmarks: each published message sets three new keys, if the first of
 * them is absent. Consuming is not supported. Thread-safe.
 */
public final class TransactionBenchClient implements BrokerBenchClient {
    private static final int WRITES = 3;

    /** A connection that runs transactions. Confined to one thread. */
    interface Connection extends Closeable {
        /** Sets consecutive keys in one transaction. Throws an exception if the first key exists. */
        void setAllIfFirstIsAbsent(long firstKey, int count) throws IOException;

        /** The number of keys in the server. */
        long size() throws IOException;
    }

    public enum Protocol {
        SYNAP,
        ETCD
    }

    private final AtomicLong nextKey = new AtomicLong();
    private final Protocol protocol;

    public TransactionBenchClient(Protocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public boolean usesHttpPort() {
        return protocol == Protocol.SYNAP;
    }

    private Connection connect(int port) throws IOException {
        return switch (protocol) {
            case SYNAP -> new SynapTransactionConnection(port);
            case ETCD -> new EtcdConnection(port);
        };
    }

    @Override
    public BenchPublisher publisher(int port, String name) throws IOException {
        Connection connection = connect(port);
        return BenchPublisher.over(connection, count -> {
            for (int i = 0; i < count; i++) {
                connection.setAllIfFirstIsAbsent(nextKey.getAndAdd(WRITES), WRITES);
            }
        });
    }

    @Override
    public long messageCount(int port, String name) throws IOException {
        try (Connection connection = connect(port)) {
            return connection.size() / WRITES;
        }
    }

    @Override
    public BenchConsumer consumer(int port, String name, int batch) {
        throw new UnsupportedOperationException("transactions only write");
    }
}
