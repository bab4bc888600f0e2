package io.synap.server.core.metrics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oshi.hardware.HWDiskStore;
import oshi.hardware.HardwareAbstractionLayer;

/** The bytes that the machine's disks have read and written since its start. */
record DiskIoStats(long bytesRead, long bytesWritten) {
    private static final Path DISKSTATS = Path.of("/proc/diskstats");
    private static final Path DISKS = Path.of("/sys/block");
    private static final int SECTOR_BYTES = 512;

    /** The column of the device name in /proc/diskstats. */
    private static final int NAME_COLUMN = 2;

    private static final int SECTORS_READ_COLUMN = 5;
    private static final int SECTORS_WRITTEN_COLUMN = 9;

    /** Reads /proc/diskstats directly where it exists, because OSHI rescans every disk, which takes milliseconds. */
    static DiskIoStats read(HardwareAbstractionLayer hardware) {
        try {
            return Files.exists(DISKSTATS) ? sum(Files.readAllLines(DISKSTATS)) : sum(hardware);
        } catch (IOException e) {
            return sum(hardware);
        }
    }

    private static DiskIoStats sum(List<String> lines) {
        long read = 0;
        long written = 0;
        for (String line : lines) {
            String[] fields = line.strip().split(" +", -1);
            if (isDisk(fields[NAME_COLUMN])) {
                read += SECTOR_BYTES * Long.parseLong(fields[SECTORS_READ_COLUMN]);
                written += SECTOR_BYTES * Long.parseLong(fields[SECTORS_WRITTEN_COLUMN]);
            }
        }
        return new DiskIoStats(read, written);
    }

    /**
     * Whether the device is a whole disk. Excludes partitions, which would be counted twice, and loop and RAM devices.
     */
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
