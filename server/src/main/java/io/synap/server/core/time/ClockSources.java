package io.synap.server.core.time;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.function.LongSupplier;

/**
 * The time sources of a {@link NodeClock}. Thread-safe.
 *
 * @param wall the wall clock, which can be adjusted
 * @param nanos a monotonic clock with an arbitrary origin; it may stop while the machine is suspended
 * @param uptimeMillis a monotonic clock since boot that includes suspension; -1 if there is none
 * @param bootId identifies the current boot of the machine; empty if unknown
 */
public record ClockSources(Clock wall, LongSupplier nanos, LongSupplier uptimeMillis, String bootId) {
    /** Exists only on Linux. */
    private static final Path BOOT_ID_FILE = Path.of("/proc/sys/kernel/random/boot_id");

    /** The clocks of this machine. */
    public static ClockSources ofMachine(Clock wall) {
        return new ClockSources(wall, System::nanoTime, SystemUptime::millis, readBootId());
    }

    /** Derives all sources from one clock that is never adjusted. */
    public static ClockSources of(Clock clock) {
        return new ClockSources(clock, () -> clock.millis() * 1_000_000, () -> -1, "");
    }

    private static String readBootId() {
        try {
            return Files.readString(BOOT_ID_FILE).strip();
        } catch (IOException e) {
            return "";
        }
    }
}
