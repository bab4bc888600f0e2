package io.synap.bench.broker;

import io.synap.bench.load.LoadThreads;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/**
 * Open connections that together publish or consume a given number of messages. It is used to fill a
 * queue, and to measure publishing and consuming separately. Confined to the measuring thread.
 */
public final class ConnectionPool implements AutoCloseable {
    private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final int batch;
    final List<BenchPublisher> publishers = new ArrayList<>();
    final List<BenchConsumer> takers = new ArrayList<>();
    private final LoadThreads threads;

    private ConnectionPool(int size, int batch) {
        this.batch = batch;
        this.threads = new LoadThreads(size);
    }

    public static ConnectionPool of(
            int publishers,
            int takers,
            int batch,
            BenchConnectionFactory<BenchPublisher> publishing,
            BenchConnectionFactory<BenchConsumer> taking)
            throws IOException, InterruptedException {
        ConnectionPool connectionPool = new ConnectionPool(Math.max(publishers, takers), batch);
        try {
            for (int i = 0; i < publishers; i++) {
                connectionPool.publishers.add(publishing.connect());
            }
            for (int i = 0; i < takers; i++) {
                connectionPool.takers.add(taking.connect());
            }
            return connectionPool;
        } catch (IOException | InterruptedException | RuntimeException e) {
            connectionPool.close();
            throw e;
        }
    }

    /** Publishes this many messages; returns the nanoseconds until the last one is confirmed. */
    public long publish(long count) throws IOException, InterruptedException {
        List<Callable<Long>> shares = new ArrayList<>();
        for (int i = 0; i < publishers.size(); i++) {
            BenchPublisher publisher = publishers.get(i);
            long share = share(count, i, publishers.size());
            shares.add(() -> {
                for (long left = share; left > 0; left -= batch) {
                    publisher.publish((int) Math.min(left, batch));
                }
                return share;
            });
        }
        return timed(shares);
    }

    /**
     * Takes this many messages, which must exist; returns the nanoseconds until the last one is acknowledged. The
     * number must be a multiple of what all consumers together take at once.
     */
    public long take(long count) throws IOException, InterruptedException {
        if (count % ((long) batch * takers.size()) != 0) {
            throw new IllegalArgumentException(count + " is not a multiple of " + batch + " × " + takers.size());
        }
        List<Callable<Long>> shares = new ArrayList<>();
        for (int i = 0; i < takers.size(); i++) {
            BenchConsumer benchConsumer = takers.get(i);
            long share = share(count, i, takers.size());
            shares.add(() -> takeShare(benchConsumer, share));
        }
        return timed(shares);
    }

    private long takeShare(BenchConsumer benchConsumer, long share) throws IOException, InterruptedException {
        long lastSeen = System.nanoTime();
        for (long left = share; left > 0; ) {
            int taken = benchConsumer.take();
            left -= taken;
            if (taken > 0) {
                lastSeen = System.nanoTime();
            } else if (System.nanoTime() - lastSeen > IDLE_NANOS_MAX) {
                throw new MeasurementException(left + " expected messages did not arrive");
            }
        }
        return share;
    }

    private static long share(long count, int index, int size) {
        return count * (index + 1) / size - count * index / size;
    }

    private long timed(List<Callable<Long>> shares) throws IOException, InterruptedException {
        long start = System.nanoTime();
        var _ = threads.sum(shares);
        return System.nanoTime() - start;
    }

    @Override
    public void close() throws IOException {
        for (BenchPublisher publisher : publishers) {
            publisher.close();
        }
        for (BenchConsumer benchConsumer : takers) {
            benchConsumer.close();
        }
        threads.close();
    }
}
