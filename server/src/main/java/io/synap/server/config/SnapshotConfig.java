package io.synap.server.config;

/** The section {@code persistence.snapshot}. */
@ConfigSection("Snapshots, which allow truncation of the write-ahead log.")
public record SnapshotConfig(
        @Setting(value = "512mb", range = "1mb..1tb", about = "Write-ahead log growth that triggers a snapshot.")
        long logBytes,

        @Setting(
                value = "3600",
                range = "0..2147483647",
                live = true,
                about = "Seconds after which a snapshot is taken if data has changed; 0: never.")
        int intervalSeconds,

        @Setting(
                value = "64mb",
                range = "1mb..64gb",
                about = "Maximum snapshot write rate, so that requests are not delayed.")
        long bytesPerSecondMax) {}
