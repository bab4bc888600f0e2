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
 * Samples the CPU time of processes in nanoseconds, from per-thread scheduler statistics. The per-process time in /proc
 * has only 10 ms resolution, and includes the JIT compiler threads. Confined to one thread.
 */
public final class ThreadCpuSampler {
    /**
     * The cumulative CPU nanoseconds of the JIT compiler threads ({@code compiling}) and of all other threads
     * ({@code work}).
     */
    public record Reading(long work, long compiling) {}

    private final List<Path> processes;
    private final Map<Path, Long> lastNanosByThread = new HashMap<>();
    /** The CPU time of each thread between the last two readings, by the thread's name. */
    private final Map<String, List<Long>> lastInterval = new HashMap<>();

    private long work;
    private long compiling;

    /**
     * Creates a sampler.
     *
     * @param processes the {@code /proc/PID} folders of the processes
     */
    public ThreadCpuSampler(List<Path> processes) {
        this.processes = List.copyOf(processes);
    }

    /** Takes a reading. A thread that has exited contributes its time as of the previous reading. */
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
            long deltaNanos = nanos - lastNanosByThread.getOrDefault(thread, 0L);
            if (deltaNanos > 0) {
                // The kernel truncates "C2 CompilerThread0" to 15 bytes.
                String name = Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1);
                lastInterval
                        .computeIfAbsent(name.strip(), _ -> new ArrayList<>())
                        .add(deltaNanos);
                if (name.contains(" CompilerThre")) {
                    compiling += deltaNanos;
                } else {
                    work += deltaNanos;
                }
            }
            lastNanosByThread.put(thread, nanos);
        } catch (IOException e) {
            lastNanosByThread.remove(thread);
        }
    }
}
