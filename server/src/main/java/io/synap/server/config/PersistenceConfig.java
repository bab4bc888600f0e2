package io.synap.server.config;

import io.synap.replication.log.FsyncPolicy;
import java.nio.file.Path;

/** The section {@code persistence}: the operation log and the snapshots. */
@ConfigSection("The operation log and the snapshots.")
public record PersistenceConfig(
        @Setting(value = "true", about = "Store data on disk; with false it is lost when the server stops.")
        boolean enabled,

        @Setting(value = "./data", about = "Folder for the log and the snapshots.")
        Path dir,

        @Setting(
                value = "everysec",
                about = "When the log is forced to disk: before every reply, every second, or when the operating system"
                        + " does it.")
        FsyncPolicy fsync,

        @Setting(value = "64mb", range = "1mb..1gb", about = "Size of a file of the log.")
        long segmentBytes,

        @Setting(
                value = "16mb",
                range = "4mb..1gb",
                about = "Buffer between the event loops and the log; event loops wait while it is full.")
        long ringBytes,

        SnapshotConfig snapshot) {}
