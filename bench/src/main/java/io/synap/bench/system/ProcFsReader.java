package io.synap.bench.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads information about a process from Linux, see proc(5). Thread-safe, no state.
 *
 * <p>Child processes are not included, so the processes that Redis forks for saving are not counted, in its favour.
 */
public final class ProcFsReader {
    /** From {@code USER_HZ}, which is 100 on every architecture where JDK 25 runs on Linux. */
    private static final long MICROS_PER_TICK = 10_000;

    private ProcFsReader() {}

    /** The user and system time used so far, in microseconds. */
    public static long cpuMicros(long pid) throws IOException {
        return CpuClock.micros(pid);
    }

    /** The CPU time of the children of this process that have ended, in microseconds, with a resolution of 10,000. */
    public static long endedChildrenCpuMicros() throws IOException {
        return parseChildrenTicks(Files.readString(Path.of("/proc/self/stat"))) * MICROS_PER_TICK;
    }

    /** {@code VmHWM}, the greatest resident size so far, in KiB. */
    public static long residentKibMax(long pid) throws IOException {
        return parseKib(Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")), "VmHWM");
    }

    /** The bytes that the process has read from disks, not from the page cache. */
    public static long diskReadBytes(long pid) throws IOException {
        return ioCounter(pid, "read_bytes");
    }

    /** The bytes of files that the process has made dirty, which the kernel then writes to disks. */
    public static long diskWrittenBytes(long pid) throws IOException {
        return ioCounter(pid, "write_bytes");
    }

    private static long ioCounter(long pid, String name) throws IOException {
        return Long.parseLong(field(Files.readAllLines(Path.of("/proc", Long.toString(pid), "io")), name));
    }

    /** The CPUs that this process may use, such as {@code 0-3,8}. */
    static String allowedCpus() throws IOException {
        return field(Files.readAllLines(Path.of("/proc/self/status")), "Cpus_allowed_list");
    }

    /** {@code VmRSS}, in KiB. */
    public static long residentKib(long pid) throws IOException {
        return parseResidentKib(Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")));
    }

    /** The maximum number of open files and sockets for this process and its children. */
    public static long openFilesMax() throws IOException {
        return parseOpenFilesMax(Files.readAllLines(Path.of("/proc/self/limits")));
    }

    static long parseOpenFilesMax(List<String> limits) {
        return limits.stream()
                .filter(line -> line.startsWith("Max open files"))
                .map(line -> line.substring("Max open files".length()).strip().split(" ", 2)[0])
                .mapToLong(soft -> soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft))
                .findFirst()
                .orElseThrow(() -> new MeasurementException("no limit of open files in /proc"));
    }

    static long parseChildrenTicks(String stat) {
        // The command name is in parentheses and may itself contain spaces and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        // These are cutime and cstime, fields 16 and 17 in proc(5). The array starts at field 3.
        return Long.parseLong(fields[13]) + Long.parseLong(fields[14]);
    }

    static long parseResidentKib(List<String> status) {
        return parseKib(status, "VmRSS");
    }

    private static long parseKib(List<String> status, String name) {
        return Long.parseLong(field(status, name).replace("kB", "").strip());
    }

    private static String field(List<String> status, String name) {
        return status.stream()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst()
                .orElseThrow(() -> new MeasurementException("no " + name + " in /proc: has the process ended?"));
    }
}
