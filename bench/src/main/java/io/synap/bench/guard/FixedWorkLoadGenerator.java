package io.synap.bench.guard;

import io.synap.bench.server.BenchServer;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * Sends load to one server in slices of fixed size, so that two builds do identical work and get the same JIT profiles.
 * Confined to one thread.
 */
record FixedWorkLoadGenerator(Slice slice, List<Closeable> connections) implements Closeable {
    /** A fixed amount of work that takes a few milliseconds. */
    @FunctionalInterface
    interface Slice {
        /** Blocks until the server has completed the slice, and returns the number of operations. */
        long run() throws IOException, InterruptedException;
    }

    /** Connects to a server, and creates the resources that the workload needs. */
    @FunctionalInterface
    interface Opener {
        FixedWorkLoadGenerator open(BenchServer server) throws IOException, InterruptedException;
    }

    static FixedWorkLoadGenerator of(Slice slice, Closeable... connections) {
        return new FixedWorkLoadGenerator(slice, List.of(connections));
    }

    @Override
    public void close() throws IOException {
        for (Closeable connection : connections) {
            connection.close();
        }
    }
}
