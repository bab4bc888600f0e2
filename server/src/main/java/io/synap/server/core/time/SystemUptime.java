package io.synap.server.core.time;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/** The time since the machine's start. Unlike System.nanoTime, it includes sleep. Thread-safe. */
final class SystemUptime {
    /** CLOCK_BOOTTIME on Linux, CLOCK_MONOTONIC_RAW on macOS. */
    private static final int CLOCK = System.getProperty("os.name", "").startsWith("Mac") ? 4 : 7;

    private static final MethodHandle CLOCK_GETTIME = link();

    private SystemUptime() {}

    /** The uptime in milliseconds; -1 if the system has no such clock. */
    static long millis() {
        try (Arena arena = Arena.ofConfined()) {
            // A struct timespec: seconds, then nanoseconds.
            MemorySegment time = arena.allocate(ValueLayout.JAVA_LONG, 2);
            if ((int) CLOCK_GETTIME.invokeExact(CLOCK, time) != 0) {
                return -1;
            }
            return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * 1000
                    + time.getAtIndex(ValueLayout.JAVA_LONG, 1) / 1_000_000;
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("clock_gettime cannot be called", e);
        }
    }

    private static MethodHandle link() {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow("clock_gettime"),
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS));
    }
}
