package io.synap.server.config;

import io.synap.protocol.text.FilePaths;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The section {@code backup}. No setting is live, so that a client can neither write elsewhere nor delete backups. */
@ConfigSection("Scheduled backups. In a cluster, the leader of group 1 backs up all shard groups.")
public record BackupConfig(
        @Setting(
                value = "",
                pattern = "[^\\x00]*",
                form = "a path, or an empty text",
                about = "Existing folder for the backups, outside the data folder; empty takes none.")
        String folder,

        @Setting(value = "86400", range = "1..31536000", about = "Time between the starts of two backups.")
        int intervalSeconds,

        @Setting(
                value = "7",
                range = "1..10000",
                about = "Verified backups that the folder keeps; it needs space for one more.")
        int keep) {

    /** Returns the absolute folder; empty if scheduled backups are off. */
    public Optional<Path> path() {
        return folder.isBlank()
                ? Optional.empty()
                : Optional.of(FilePaths.of(folder).toAbsolutePath().normalize());
    }

    public Duration interval() {
        return Duration.ofSeconds(intervalSeconds);
    }
}
