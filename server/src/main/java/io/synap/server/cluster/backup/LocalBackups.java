package io.synap.server.cluster.backup;

import io.synap.replication.DataDirectory;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.backup.ScheduledBackupName;
import io.synap.replication.doctor.BackupInventoryFile;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.scheduler.ClusterScheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the backups that a node holds, including unfinished ones. Callers must serialize the calls, which block. */
public final class LocalBackups {
    /** The subfolder of the data directory for the backups that clients request. */
    public static final String REQUESTED_FOLDER = "backups";

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** The CronJob of the Helm chart keeps its backups in a subfolder. */
    private static final int LEVELS_MAX = 2;

    private final ClusterScheduler scheduler;

    /** No listing starts before the last one has ended, so a mount that hangs blocks only one thread. */
    private @Nullable FutureTask<List<Path>> lastListing;

    public LocalBackups(ClusterScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Returns the absolute folders of the backups that clients have requested. */
    public static List<Path> requested(Path dataDirectory) throws IOException {
        Path folder = dataDirectory.toAbsolutePath().normalize().resolve(REQUESTED_FOLDER);
        return Files.isDirectory(folder) ? subfolders(folder) : List.of();
    }

    /**
     * Returns the backups in {@code backup.folder}, with or without a series.
     *
     * @throws IOException if the folder is missing or unreadable, or does not respond in time
     */
    public List<Path> inBackupFolder(Path folder) throws IOException {
        return await(() -> find(folder, LEVELS_MAX), TIMEOUT);
    }

    List<Path> await(Callable<List<Path>> work, Duration timeout) throws IOException {
        if (lastListing != null && !lastListing.isDone()) {
            throw new IOException("an earlier listing has not ended");
        }
        FutureTask<List<Path>> listing = new FutureTask<>(work);
        lastListing = listing;
        var _ = scheduler.startOnPlatformThread("synap-backup-list", listing::run);
        if (!scheduler.pollUntil(scheduler.deadline(timeout), POLL_INTERVAL, listing::isDone)) {
            throw new IOException("the listing has not ended in time");
        }
        if (listing.state() == Future.State.FAILED) {
            throw new IOException(listing.exceptionNow());
        }
        return listing.resultNow();
    }

    private static List<Path> find(Path folder, int levels) throws IOException {
        List<Path> backups = new ArrayList<>();
        for (Path entry : entries(folder)) {
            String name = String.valueOf(entry.getFileName());
            Optional<ScheduledBackupName> scheduled = ScheduledBackupName.parse(name);
            if (scheduled.isPresent()) {
                backups.add(entry);
                // A running backup is renamed at its end, whereas the leftover of a crash keeps its name.
                scheduled
                        .filter(each -> each.state() == ScheduledBackupName.State.UNFINISHED)
                        .map(each -> each.with(ScheduledBackupName.State.VERIFIED))
                        .ifPresent(verified -> backups.add(folder.resolve(verified.toString())));
            } else if (Files.isDirectory(entry) && !name.equals("lost+found")) {
                if (isBackup(entry)) {
                    backups.add(entry);
                } else if (levels > 1) {
                    backups.addAll(find(entry, levels - 1));
                }
            }
        }
        return backups;
    }

    /** The operator is told to delete each backup, so no other folder may count as one. */
    private static boolean isBackup(Path folder) throws IOException {
        return Files.exists(folder.resolve(DataDirectory.UNFINISHED))
                || Files.exists(folder.resolve(BackupInventoryFile.NAME))
                || ClusterBackup.exists(new DiskFileStore(), folder);
    }

    private static List<Path> subfolders(Path folder) throws IOException {
        return entries(folder).stream().filter(Files::isDirectory).toList();
    }

    private static List<Path> entries(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.sorted().toList();
        }
    }
}
