package io.synap.bench.load;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;

/**
 * Sends requests as fast as the server answers: loads keys, and generates a mixed load for some time. Thread-safe, no
 * state.
 */
public final class ClosedLoopGenerator {
    private static final int LOAD_BATCH = 512;
    private static final int MIXED_BATCH = 16;
    private static final int SET_PERCENT = 20;

    private ClosedLoopGenerator() {}

    /** Sets the keys {@code from} (inclusive) to {@code to} (exclusive), each exactly once. */
    public static void load(int port, long from, long to, int connections) throws IOException, InterruptedException {
        List<Callable<Long>> slices = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            long first = from + (to - from) * i / connections;
            long last = from + (to - from) * (i + 1) / connections;
            slices.add(() -> loadSlice(port, first, last));
        }
        LoadThreads.runAll(slices);
    }

    /** Sends 80 % GET and 20 % SET for loaded keys. Returns the number of operations. */
    public static long runMixed(int port, long keys, int connections, Duration duration)
            throws IOException, InterruptedException {
        return runMixed(port, keys, connections, duration, SET_PERCENT);
    }

    /** Sends GET and SET with the given percentage of SET. Returns the number of operations. */
    public static long runMixed(int port, long keys, int connections, Duration duration, int setPercent)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + duration.toNanos();
        List<Callable<Long>> clients = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            long seed = i;
            clients.add(() -> mixedClient(port, keys, setPercent, deadline, seed));
        }
        return LoadThreads.runAll(clients);
    }

    private static long loadSlice(int port, long first, long last) throws IOException {
        try (PipelinedLoadConnection connection = new PipelinedLoadConnection(port, LoadProtocol.KEYS)) {
            for (long key = first; key < last; ) {
                for (int i = 0; i < LOAD_BATCH && key < last; i++) {
                    connection.request(key++, /* write= */ true);
                }
                connection.flush();
            }
        }
        return last - first;
    }

    private static long mixedClient(int port, long keys, int setPercent, long deadline, long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        long done = 0;
        try (PipelinedLoadConnection connection = new PipelinedLoadConnection(port, LoadProtocol.KEYS)) {
            while (System.nanoTime() < deadline) {
                for (int i = 0; i < MIXED_BATCH; i++) {
                    connection.request(random.nextLong(keys), random.nextInt(100) < setPercent);
                }
                connection.flush();
                done += MIXED_BATCH;
            }
        }
        return done;
    }
}
