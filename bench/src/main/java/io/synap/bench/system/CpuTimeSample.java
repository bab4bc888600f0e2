package io.synap.bench.system;

import java.io.IOException;

/**
 * Time and CPU time at one moment, or between two. CPU times are in microseconds, of the server and of this process.
 * Immutable.
 */
public record CpuTimeSample(long nanos, long serverMicros, long generatorMicros) {
    public static CpuTimeSample now(ServerCpuClock cpu) throws IOException {
        return new CpuTimeSample(
                System.nanoTime(),
                cpu.micros(),
                ProcFile.cpuMicros(ProcessHandle.current().pid()));
    }

    public CpuTimeSample since(CpuTimeSample earlier) {
        return new CpuTimeSample(
                nanos - earlier.nanos, serverMicros - earlier.serverMicros, generatorMicros - earlier.generatorMicros);
    }

    /** The rate per second for this count. */
    public double perSecond(long count) {
        return count * 1e9 / nanos;
    }

    /** The server's microseconds per item. */
    public double serverMicrosEach(long count) {
        return (double) serverMicros / count;
    }

    /** This process' microseconds per item. */
    public double generatorMicrosEach(long count) {
        return (double) generatorMicros / count;
    }
}
