package io.synap.bench.load;

import java.io.IOException;
import java.util.SplittableRandom;

/** One connection that sends the same sequence of SET and GET to every server. Confined to one thread. */
public final class KvBatchLoad implements AutoCloseable {
    private static final int KEYS = 10_000;
    private static final int BATCH = 64;

    private final PipelinedConnection connection;
    private final SplittableRandom random = new SplittableRandom(0);

    /** Connects, and sets all keys. */
    public KvBatchLoad(int port) throws IOException, InterruptedException {
        ClosedLoopGenerator.load(port, 0, KEYS, 1);
        connection = new PipelinedConnection(port, BATCH);
    }

    /** Sends these batches one after the other; returns the number of requests. */
    public long send(int batches, int setPercent) throws IOException {
        for (int batch = 0; batch < batches; batch++) {
            for (int i = 0; i < BATCH; i++) {
                if (random.nextInt(100) < setPercent) {
                    connection.set(random.nextInt(KEYS));
                } else {
                    connection.get(random.nextInt(KEYS));
                }
            }
            connection.flush();
        }
        return (long) batches * BATCH;
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
