package io.synap.server.config;

import io.synap.replication.log.FsyncPolicy;
import java.nio.file.Path;

/** The section {@code persistence}: the operation log and the snapshots. */
@ConfigSection("Durability: the write-ahead log (WAL) and snapshots.")
public record PersistenceConfig(
        @Setting(value = "true", about = "Store data on disk; with false it is lost when the server stops.")
        boolean enabled,

        @Setting(value = "./data", about = "Data folder for the write-ahead log and snapshots.")
        Path dir,

        @Setting(
                value = "always",
                about = "Fsync policy of the write-ahead log: before every reply, every second, or left to the "
                        + "operating system. Only a power failure or a kernel crash loses unsynced writes.")
        FsyncPolicy fsync,

        @Setting(value = "64mb", range = "1mb..1gb", about = "Segment size of the write-ahead log.")
        long segmentBytes,

        @Setting(
                value = "16mb",
                range = "4mb..1gb",
                about = "Ring buffer between the event loops and the log writer; event loops wait while it is "
                        + "full.")
        long ringBytes,

        SnapshotConfig snapshot,

        HistoryConfig history) {}
