package io.synap.bench.broker;

import java.io.IOException;

/** Opens a publisher or consumer connection on each call. */
@FunctionalInterface
public interface BenchConnectionFactory<T> {
    T connect() throws IOException, InterruptedException;
}
