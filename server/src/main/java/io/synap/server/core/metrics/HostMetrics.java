package io.synap.server.core.metrics;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import oshi.SystemInfo;
import oshi.hardware.CentralProcessor;
import oshi.hardware.GlobalMemory;

/**
 * The processor, memory and disk of the machine, read by OSHI. Confined to the scraping thread. Created by the first
 * scrape, so that OSHI is not loaded without scrapes.
 */
final class HostMetrics implements MetricSource {
    /** Frequent scrapes receive the previous values, because OSHI takes some time to read them. */
    private static final long CACHE_TTL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Reading(
            double cpuPercent,
            double load,
            long memoryTotal,
            long memoryAvailable,
            long diskTotal,
            long diskFree,
            DiskIoStats ioStats) {}

    private final SystemInfo system = new SystemInfo();
    private final CentralProcessor processor = system.getHardware().getProcessor();
    private final GlobalMemory memory = system.getHardware().getMemory();
    private final Path dataFolder;
    private long[] ticks;
    private Reading reading;
    private long readAtNanos;

    HostMetrics(Path dataFolder) {
        this.dataFolder = dataFolder.toAbsolutePath();
        // All zero, so that the first value is the mean since the machine's start.
        this.ticks = new long[CentralProcessor.TickType.values().length];
        this.readAtNanos = System.nanoTime();
        this.reading = read();
    }

    @Override
    public void collect(MetricFamilies families) {
        if (System.nanoTime() - readAtNanos > CACHE_TTL_NANOS) {
            reading = read();
            readAtNanos = System.nanoTime();
        }
        families.gauge(
                "host_cpu_usage_percent",
                "Processor time of the host; 100 is all processors.",
                points -> points.add(reading.cpuPercent()));
        families.gauge(
                "host_load_average",
                "Processes that run or wait, mean of the last minute.",
                points -> points.add(reading.load(), "period", "1m"));
        families.gauge("host_memory_bytes", "Memory of the host.", points -> {
            points.add(reading.memoryTotal(), "type", "total");
            points.add(reading.memoryAvailable(), "type", "available");
        });
        families.gauge("host_disk_bytes", "Space of the file system that holds the data.", points -> {
            points.add(reading.diskTotal(), "type", "total");
            points.add(reading.diskFree(), "type", "free");
        });
        families.counter("host_disk_io_bytes_total", "Bytes that the host's disks read and wrote.", points -> {
            points.add(reading.ioStats().bytesRead(), "direction", "read");
            points.add(reading.ioStats().bytesWritten(), "direction", "write");
        });
    }

    private Reading read() {
        long[] currentTicks = processor.getSystemCpuLoadTicks();
        double cpu = 100 * processor.getSystemCpuLoadBetweenTicks(ticks, currentTicks);
        ticks = currentTicks;
        long total = 0;
        long free = 0;
        try {
            FileStore store = Files.getFileStore(existing(dataFolder));
            total = store.getTotalSpace();
            free = store.getUsableSpace();
        } catch (IOException e) {
            // A file system without a known size has 0 bytes.
        }
        double load = Math.max(0, processor.getSystemLoadAverage(1)[0]);
        return new Reading(
                cpu,
                load,
                memory.getTotal(),
                memory.getAvailable(),
                total,
                free,
                DiskIoStats.read(system.getHardware()));
    }

    /** The folder, or its nearest parent that exists. */
    private static Path existing(Path folder) {
        Path parent = folder.getParent();
        return Files.exists(folder) || parent == null ? folder : existing(parent);
    }
}
