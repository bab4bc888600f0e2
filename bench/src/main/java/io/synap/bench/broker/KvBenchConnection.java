package io.synap.bench.broker;

import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;

/**
 * A connection that sets and gets the numbered keys of {@link LoadRequestEncoder}, in a server's own protocol. The keys of one
 * call are sent together, and the call returns when all are answered. Confined to one thread.
 */
public abstract class KvBenchConnection implements Closeable {
    /** The maximum number of keys in one call. */
    public static final int BATCH_MAX = 512;

    public enum Protocol {
        RESP,
        MEMCACHED,
        HAZELCAST,
        ETCD;

        public KvBenchConnection connect(int port) throws IOException {
            return switch (this) {
                case RESP -> new RespKvBenchConnection(port);
                case MEMCACHED -> new MemcachedConnection(port);
                case HAZELCAST -> new HazelcastBenchClient(port);
                case ETCD -> new EtcdConnection(port);
            };
        }
    }

    final LoadRequestEncoder requests = new LoadRequestEncoder();

    KvBenchConnection() {}

    public abstract void set(long[] keys, int count) throws IOException;

    /** Throws an exception if a key is missing or has another value. */
    public abstract void get(long[] keys, int count) throws IOException;

    /** The number of keys in the server. */
    public abstract long size() throws IOException;

    /**
     * Fails unless the bytes are the expected value of the key.
     *
     * @param length negative if the key is missing
     */
    final void requireValue(long key, byte[] bytes, int from, int length) {
        if (length < 0) {
            throw new MeasurementException(LoadRequestEncoder.keyName(key) + " is missing");
        }
        if (!Arrays.equals(bytes, from, from + length, requests.valueBytes(key), 0, LoadRequestEncoder.VALUE_BYTES)) {
            throw new MeasurementException(LoadRequestEncoder.keyName(key) + " has a value that was never set");
        }
    }
}
