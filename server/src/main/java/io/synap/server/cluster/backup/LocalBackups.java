package io.synap.server.cluster.backup;

import io.synap.replication.backup.ScheduledBackupFolder;
import io.synap.server.config.SynapConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists the backups that a node holds. Stateless. */
public final class LocalBackups {
    /** The subfolder of the data directory for the backups that clients request. */
    public static final String REQUESTED_FOLDER = "backups";

    private LocalBackups() {}

    /**
     * Returns the absolute folders of the requested and the scheduled backups, including unfinished ones. Members that
     * share {@code backup.folder} return the same scheduled backups. It blocks.
     */
    public static List<Path> list(SynapConfig config) throws IOException {
        List<Path> backups = new ArrayList<>();
        Path requested = config.persistence().dir().toAbsolutePath().normalize().resolve(REQUESTED_FOLDER);
        if (Files.isDirectory(requested)) {
            try (Stream<Path> entries = Files.list(requested)) {
                backups.addAll(entries.filter(Files::isDirectory).sorted().toList());
            }
        }
        Optional<Path> scheduled = config.backup().path().filter(Files::isDirectory);
        if (scheduled.isPresent()) {
            ScheduledBackupFolder.list(scheduled.get())
                    .forEach(name -> backups.add(scheduled.get().resolve(name.toString())));
        }
        return backups;
    }
}
