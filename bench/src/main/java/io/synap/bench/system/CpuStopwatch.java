package io.synap.bench.system;

import java.io.IOException;

/** Measures the elapsed time, and the CPU time of a server and of this process, from its creation. Immutable. */
public final class CpuStopwatch {
    private static final long PID = ProcessHandle.current().pid();

    private final ServerCpuClock server;
    private final long startNanos = System.nanoTime();
    private final long serverMicros;
    private final long generatorMicros;

    public CpuStopwatch(ServerCpuClock server) throws IOException {
        this.server = server;
        serverMicros = server.micros();
        generatorMicros = CpuClock.micros(PID);
    }
    /** Returns the throughput and the CPU time per operation, for this many operations since creation. */
    public OperationCost costPerOperation(long count) throws IOException {
        return new OperationCost(
                count * 1e9 / (System.nanoTime() - startNanos),
                (double) (server.micros() - serverMicros) / count,
                (double) (CpuClock.micros(PID) - generatorMicros) / count);
    }
}
