package io.synap.server.lifecycle;

import io.synap.server.cluster.backup.BackupScheduler;
import io.synap.server.config.SynapConfig;
import java.util.Objects;
import java.util.Optional;

/** Creates the scheduler of backups. Stateless. */
final class BackupWiring {
    private BackupWiring() {}

    /** Returns empty if {@code backup.folder} is not set. */
    static Optional<BackupScheduler> scheduler(SynapConfig config, NodeStorage storage, GridWiring grid) {
        return config.backup()
                .path()
                .map(folder -> new BackupScheduler(
                        storage.node(),
                        Objects.requireNonNull(storage.persistence()),
                        config,
                        folder,
                        () -> storage.replicatedLog() != null && !grid.isGroupPending()));
    }
}
