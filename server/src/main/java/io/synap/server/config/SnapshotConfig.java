package io.synap.server.config;

/** The section {@code persistence.snapshot}. */
@ConfigSection("Snapshots, after which the server can delete older parts of the log.")
public record SnapshotConfig(
        @Setting(value = "512mb", range = "1mb..1tb", about = "Growth of the log after which a snapshot is taken.")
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
                about = "Maximum speed of writing a snapshot, so that requests are not delayed.")
        long bytesPerSecondMax) {}
