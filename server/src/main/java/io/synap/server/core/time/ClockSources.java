package io.synap.server.core.time;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.function.LongSupplier;

/**
 * The clocks of a node's time. Thread-safe.
 *
 * @param wall the wall clock of users and clients, which can be set
 * @param nanos a steady clock with any start; it may stop while the machine sleeps
 * @param uptimeMillis a steady clock since the machine's start, which includes sleep; -1 if there is none
 * @param boot an ID of the machine's start; empty if there is none
 */
public record ClockSources(Clock wall, LongSupplier nanos, LongSupplier uptimeMillis, String boot) {
    /** Only on Linux. */
    private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");

    /** The clocks of this machine. */
    public static ClockSources ofMachine(Clock wall) {
        return new ClockSources(wall, System::nanoTime, SystemUptime::millis, readBoot());
    }

    /** A single clock that is never set. */
    public static ClockSources of(Clock clock) {
        return new ClockSources(clock, () -> clock.millis() * 1_000_000, () -> -1, "");
    }

    private static String readBoot() {
        try {
            return Files.readString(BOOT).strip();
        } catch (IOException absent) {
            return "";
        }
    }
}
