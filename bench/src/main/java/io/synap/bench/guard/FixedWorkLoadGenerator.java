package io.synap.bench.guard;

import io.synap.bench.server.BenchServer;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * The connections to one server, which send a fixed amount of work at a time. Two builds thus do the same work, and
 * their compilers see the same calls. Confined to one thread.
 */
record FixedWorkLoadGenerator(Slice slice, List<Closeable> connections) implements Closeable {
    /** Work of some milliseconds. */
    @FunctionalInterface
    interface Slice {
        /** Returns the number of operations, when the server has done all of them. */
        long run() throws IOException, InterruptedException;
    }

    /** Connects to a server, and creates there what the load needs. */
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
