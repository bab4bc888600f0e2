package io.synap.replication.backup;

import io.synap.replication.NodePersistence;
import io.synap.replication.backup.ScheduledBackupName.State;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled backups of one series in a folder, which it locks while it is open. Confined to one thread.
 *
 * <p>It changes only subfolders that have a {@link ScheduledBackupName} of its series. A backup gets the state
 * {@code VERIFIED} by a rename after its verification, and loses it by a rename before its deletion. So a crash never
 * leaves a partial backup under such a name.
 */
public final class ScheduledBackupFolder implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledBackupFolder.class);

    private final FileStore files = new DiskFileStore();
    private final Path folder;
    private final int series;
    private final Closeable lock;

    /**
     * Opens the folder. It is never created, because a missing folder can mean that its volume is not mounted.
     *
     * @throws IOException if it is missing, not writable, or locked by another server
     */
    public ScheduledBackupFolder(Path folder, int series) throws IOException {
        this.folder = folder;
        this.series = series;
        this.lock = files.lock(folder.resolve(NodePersistence.LOCK));
    }

    /** Returns the backups of all series and states, by descending number. It needs no lock. */
    public static List<ScheduledBackupName> list(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.filter(entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS))
                    .flatMap(entry ->
                            ScheduledBackupName.parse(entry.getFileName().toString()).stream())
                    .sorted(Comparator.comparingLong(ScheduledBackupName::number)
                            .thenComparing(ScheduledBackupName::started)
                            .reversed())
                    .toList();
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private List<ScheduledBackupName> own(State state) throws IOException {
        return list(folder).stream()
                .filter(name -> name.series() == series && name.state() == state)
                .toList();
    }

    public Optional<ScheduledBackupName> newestVerified() throws IOException {
        return own(State.VERIFIED).stream().findFirst();
    }

    /**
     * Stores and verifies a {@link ClusterBackupStream}. After a failure, it deletes what it has written.
     *
     * @throws IOException also if the backup lacks data. It is then kept as the only incomplete one, because it has
     *     the latest copy of all other data
     */
    public void add(ScheduledBackupName name, InputStream stream) throws IOException {
        ScheduledBackupName unfinished = name.with(State.UNFINISHED);
        List<BackupReport> parts;
        try {
            parts = new ClusterBackupReceiver(path(unfinished)).receive(stream);
        } catch (IOException | RuntimeException e) {
            deleteAll(List.of(unfinished));
            throw e;
        }
        boolean isComplete = parts.stream().allMatch(BackupReport::isComplete);
        ScheduledBackupName result = name.with(isComplete ? State.VERIFIED : State.INCOMPLETE);
        List<ScheduledBackupName> superseded = own(State.INCOMPLETE);
        rename(unfinished, result);
        deleteAll(superseded);
        if (!isComplete) {
            throw new IOException(path(result) + " lacks data: "
                    + parts.stream()
                            .flatMap(part -> part.warnings().stream())
                            .findFirst()
                            .orElseThrow());
        }
    }

    /** Deletes the unfinished backups, and the verified ones except the newest {@code keep}. */
    public void prune(int keep) throws IOException {
        deleteAll(own(State.UNFINISHED));
        deleteAll(own(State.VERIFIED).stream().skip(keep).toList());
    }

    /** A backup that cannot be deleted must not prevent further ones, so a failure is only logged. */
    private void deleteAll(List<ScheduledBackupName> names) {
        for (ScheduledBackupName name : names) {
            try {
                delete(name);
            } catch (IOException | UncheckedIOException e) {
                LOG.warn("the backup {} cannot be deleted: {}", path(name), e.toString());
            }
        }
    }

    private void delete(ScheduledBackupName name) throws IOException {
        if (!files.exists(path(name))) {
            return;
        }
        ScheduledBackupName unfinished = name.with(State.UNFINISHED);
        if (name.state() != State.UNFINISHED) {
            rename(name, unfinished);
        }
        try (Stream<Path> entries = Files.walk(path(unfinished))) {
            for (Path entry : entries.toList().reversed()) {
                files.delete(entry);
            }
        }
    }

    private void rename(ScheduledBackupName from, ScheduledBackupName to) throws IOException {
        files.rename(path(from), path(to));
        files.syncDirectory(folder);
    }

    private Path path(ScheduledBackupName name) {
        return folder.resolve(name.toString());
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
