package io.synap.bench.system;

import java.io.IOException;

/** The CPU time that the measured server has used so far, in microseconds. */
@FunctionalInterface
public interface ServerCpuClock {
    long micros() throws IOException;
}
