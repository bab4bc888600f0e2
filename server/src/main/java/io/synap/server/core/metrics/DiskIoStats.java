package io.synap.server.core.metrics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oshi.hardware.HWDiskStore;
import oshi.hardware.HardwareAbstractionLayer;

/** The bytes that the machine's disks have read and written since its start. */
record DiskIoStats(long bytesRead, long bytesWritten) {
    private static final Path COUNTERS = Path.of("/proc/diskstats");
    private static final Path DISKS = Path.of("/sys/block");
    private static final int SECTOR_BYTES = 512;

    /** Positions in a line of the counters. */
    private static final int NAME = 2;

    private static final int SECTORS_READ = 5;
    private static final int SECTORS_WRITTEN = 9;

    /** Reads the counters of Linux itself, because OSHI examines each disk again, which takes milliseconds. */
    static DiskIoStats read(HardwareAbstractionLayer hardware) {
        try {
            return Files.exists(COUNTERS) ? sum(Files.readAllLines(COUNTERS)) : sum(hardware);
        } catch (IOException unreadable) {
            return sum(hardware);
        }
    }

    private static DiskIoStats sum(List<String> lines) {
        long read = 0;
        long written = 0;
        for (String line : lines) {
            String[] fields = line.strip().split(" +", -1);
            if (isDisk(fields[NAME])) {
                read += SECTOR_BYTES * Long.parseLong(fields[SECTORS_READ]);
                written += SECTOR_BYTES * Long.parseLong(fields[SECTORS_WRITTEN]);
            }
        }
        return new DiskIoStats(read, written);
    }

    /** Not a partition, which its disk includes, and no disk that is a file or memory. */
    private static boolean isDisk(String name) {
        return !name.startsWith("loop") && !name.startsWith("ram") && Files.exists(DISKS.resolve(name));
    }

    private static DiskIoStats sum(HardwareAbstractionLayer hardware) {
        List<HWDiskStore> disks = hardware.getDiskStores();
        return new DiskIoStats(
                disks.stream().mapToLong(HWDiskStore::getReadBytes).sum(),
                disks.stream().mapToLong(HWDiskStore::getWriteBytes).sum());
    }
}
