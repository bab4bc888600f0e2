package io.synap.bench.system;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The CPU time of some processes in nanoseconds, from the scheduler's statistics of their threads. The time of a whole
 * process has steps of 10 ms, and includes the JIT compilers. Confined to one thread.
 */
public final class ThreadCpuSampler {
    /** The CPU time so far, in nanoseconds. */
    public record Reading(long work, long compiling) {}

    private final List<Path> processes;
    private final Map<Path, Long> seen = new HashMap<>();
    /** The CPU time of each thread between the last two readings, by the thread's name. */
    private final Map<String, List<Long>> lastInterval = new HashMap<>();

    private long work;
    private long compiling;

    /** @param processes their folders in /proc */
    public ThreadCpuSampler(List<Path> processes) {
        this.processes = List.copyOf(processes);
    }

    /** A thread that has ended counts with its time at the last reading. */
    public Reading read() throws IOException {
        lastInterval.clear();
        for (Path process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                for (Path thread : threads) {
                    add(thread);
                }
            }
        }
        if (work == 0) {
            throw new MeasurementException("this kernel shows no CPU time in /proc/PID/task/TID/schedstat");
        }
        return new Reading(work, compiling);
    }

    /** The CPU time between the last two readings of each thread with this name that has run. */
    public List<Long> lastIntervalNanos(String name) {
        return List.copyOf(lastInterval.getOrDefault(name, List.of()));
    }

    private void add(Path thread) {
        try {
            String statistics = Files.readString(thread.resolve("schedstat"));
            long nanos = Long.parseLong(statistics.substring(0, statistics.indexOf(' ')));
            long more = nanos - seen.getOrDefault(thread, 0L);
            if (more > 0) {
                // The kernel keeps 15 bytes of "C2 CompilerThread0".
                String name = Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1);
                lastInterval
                        .computeIfAbsent(name.strip(), _ -> new ArrayList<>())
                        .add(more);
                if (name.contains(" CompilerThre")) {
                    compiling += more;
                } else {
                    work += more;
                }
            }
            seen.put(thread, nanos);
        } catch (IOException e) {
            seen.remove(thread);
        }
    }
}
