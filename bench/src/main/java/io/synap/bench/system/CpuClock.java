package io.synap.bench.system;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * The CPU time of a process, see clock_getcpuclockid(3). /proc has it only in steps of 10 ms, which is too coarse for
 * a measurement of a second. Thread-safe, no state.
 */
final class CpuClock {
    private static final MethodHandle CLOCK_GETCPUCLOCKID = function("clock_getcpuclockid");
    private static final MethodHandle CLOCK_GETTIME = function("clock_gettime");

    private CpuClock() {}

    /** The user and system time of all threads, including those that have ended. */
    static long micros(long pid) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment clock = arena.allocate(ValueLayout.JAVA_INT);
            MemorySegment time = arena.allocate(ValueLayout.JAVA_LONG, 2);
            if (!call(CLOCK_GETCPUCLOCKID, Math.toIntExact(pid), clock)
                    || !call(CLOCK_GETTIME, clock.get(ValueLayout.JAVA_INT, 0), time)) {
                throw new IOException("the process " + pid + " has ended");
            }
            return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * 1_000_000
                    + time.getAtIndex(ValueLayout.JAVA_LONG, 1) / 1_000;
        }
    }

    private static boolean call(MethodHandle function, int id, MemorySegment result) {
        try {
            return (int) function.invokeExact(id, result) == 0;
        } catch (Throwable e) {
            throw new IllegalStateException("the C library cannot be called", e);
        }
    }

    @SuppressWarnings("restricted") // the launcher enables native access
    private static MethodHandle function(String name) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name),
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS));
    }
}
