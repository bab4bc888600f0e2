package io.synap.bench.system;

import java.io.IOException;

/** Measures the elapsed time, and the CPU time of a server and of this process, from its creation. Immutable. */
public final class CpuStopwatch {
    private static final long PID = ProcessHandle.current().pid();

    private final ServerCpuClock server;
    private final long nanos = System.nanoTime();
    private final long serverMicros;
    private final long generatorMicros;

    public CpuStopwatch(ServerCpuClock server) throws IOException {
        this.server = server;
        serverMicros = server.micros();
        generatorMicros = CpuClock.micros(PID);
    }
    /** The times so far, divided among this many operations. */
    public OperationCost per(long count) throws IOException {
        return new OperationCost(
                count * 1e9 / (System.nanoTime() - nanos),
                (double) (server.micros() - serverMicros) / count,
                (double) (CpuClock.micros(PID) - generatorMicros) / count);
    }
}
