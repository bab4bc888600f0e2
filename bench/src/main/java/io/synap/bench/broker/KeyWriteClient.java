package io.synap.bench.broker;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Keys as messages: a publisher sets new keys, one at a time, and there is no consumer. Thread-safe. */
public abstract class KeyWriteClient implements BrokerClient {
    /** A connection that sets keys. Confined to one thread. */
    interface Link extends AutoCloseable {
        /** Returns when the server has confirmed the value. */
        void set(long key) throws IOException;

        @Override
        void close() throws IOException;
    }

    private final AtomicLong keys = new AtomicLong();

    /** SET over the Redis protocol. */
    public static KeyWriteClient resp() {
        return over(KvConnection.Protocol.RESP);
    }

    /** Hazelcast's {@code IMap.set}. */
    public static KeyWriteClient hazelcast() {
        return over(KvConnection.Protocol.HAZELCAST);
    }

    private static KeyWriteClient over(KvConnection.Protocol protocol) {
        return new KeyWriteClient() {
            @Override
            Link connect(int port) throws IOException {
                KvConnection link = protocol.connect(port);
                return new Link() {
                    @Override
                    public void set(long key) throws IOException {
                        link.set(new long[] {key}, 1);
                    }

                    @Override
                    public void close() throws IOException {
                        link.close();
                    }
                };
            }

            @Override
            public long held(int port, String name) throws IOException {
                try (KvConnection link = protocol.connect(port)) {
                    return link.size();
                }
            }
        };
    }

    /** etcd's Put over gRPC. */
    public static KeyWriteClient etcd() {
        return new KeyWriteClient() {
            @Override
            Link connect(int port) throws IOException {
                return new EtcdConnection(port);
            }

            @Override
            public long held(int port, String name) throws IOException {
                try (EtcdConnection link = new EtcdConnection(port)) {
                    return link.count();
                }
            }
        };
    }

    abstract Link connect(int port) throws IOException;

    @Override
    public void create(int port, String name) {
        // Keys need nothing that contains them.
    }

    @Override
    public BrokerPublisher publisher(int port, String name) throws IOException {
        Link link = connect(port);
        return new BrokerPublisher() {
            @Override
            public void publish(int count) throws IOException {
                for (int i = 0; i < count; i++) {
                    link.set(keys.getAndIncrement());
                }
            }

            @Override
            public void close() throws IOException {
                link.close();
            }
        };
    }

    @Override
    public BrokerConsumer taker(int port, String name, int batch) {
        throw new UnsupportedOperationException("keys are only written");
    }
}
