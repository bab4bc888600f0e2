package io.synap.server.config;

import java.util.OptionalLong;

/** The section {@code persistence.history}. */
@ConfigSection("Sealed events of rooms with `memory_bytes`.")
public record HistoryConfig(
        @Setting(
                value = "auto",
                range = "1mb..1tb",
                live = true,
                about = "Read cache, in addition to `memory.max`; auto is a sixteenth of that, from 4 to 256 MB.")
        OptionalLong cacheBytes,

        @Setting(
                value = "auto",
                range = "1mb..64tb",
                live = true,
                about = "Free disk space below which appends to these rooms are refused; auto is 5 % of the disk, from"
                        + " 64 MB to 1 GB.")
        OptionalLong diskReserveBytes,

        @Setting(
                value = "10000",
                range = "1..600000",
                live = true,
                about = "How long a read waits for the disk, and a write for one that hangs.")
        int readTimeoutMillis,

        @Setting(
                value = "0",
                range = "0..1tb",
                live = true,
                about = "The `memory_bytes` of every room that has none and is not compacted; 0 keeps them in memory.")
        long roomMemoryBytes) {

    /**
     * Returns the effective size of the read cache.
     *
     * @param memoryBytes the value of {@code memory.max}
     */
    public long cacheBytes(long memoryBytes) {
        return cacheBytes.orElse(Math.clamp(memoryBytes / 16, 4L << 20, 256L << 20));
    }

    /**
     * Returns the effective disk reserve.
     *
     * @param diskBytes the size of the data folder's disk
     */
    public long diskReserveBytes(long diskBytes) {
        return diskReserveBytes.orElse(Math.clamp(diskBytes / 20, 64L << 20, 1L << 30));
    }
}
