package io.synap.server.cluster.erasure;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.replication.NodePersistence;
import io.synap.replication.erasure.DataDirectoryEraser;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.server.cluster.backup.LocalBackups;
import io.synap.server.cluster.erasure.ErasureReport.Copy;
import io.synap.server.cluster.erasure.ErasureReport.Kind;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.LiveStateEraser;
import io.synap.server.core.node.ReplicationRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps of an erasure on this server. Thread-safe; the methods block. */
public final class LocalErasure {
    /** Erases files that the write-ahead log and the snapshots do not cover. */
    @FunctionalInterface
    public interface Step {
        /** @throws IOException with the obstacle, as a sentence about the server that begins with "it" or "its" */
        void run() throws IOException, InterruptedException;
    }

    /** The longest wait for a step that makes no progress. It exceeds the time after which a replica counts as absent. */
    public static final Duration PATIENCE = Duration.ofSeconds(90);

    private static final Logger LOG = LoggerFactory.getLogger(LocalErasure.class);
    private static final int NAMED_ROOMS_MAX = 100;

    /** The folders of a data directory that are not in use, by the start of their names. */
    private static final List<String> UNUSED_FOLDERS = List.of(FullSyncReceiver.DAMAGED, "consensus-removed");

    private static final String RAFT_FOLDER = "consensus";

    private final SynapConfig config;
    private final DataNode node;
    private final NodePersistence persistence;
    private final ReplicationService replication;
    private final Step searchIndex;
    private final ReentrantLock filesLock = new ReentrantLock();

    /** Guarded by {@link #filesLock}. */
    private final LocalBackups backups;

    public LocalErasure(
            SynapConfig config,
            DataNode node,
            NodePersistence persistence,
            ReplicationService replication,
            Step searchIndex) {
        this.config = config;
        this.node = node;
        this.persistence = persistence;
        this.replication = replication;
        this.searchIndex = searchIndex;
        this.backups = new LocalBackups(node.scheduler());
    }

    /** Erases a server outside a cluster. A replica's state changes only through its primary. */
    ErasureOutcome eraseSingleServer() throws InterruptedException {
        String server = replication.replicaName();
        try {
            PrimaryStatus primary = replication.primaryStatus();
            List<Copy> copies = node.role() == ReplicationRole.PRIMARY
                    ? eraseLiveState(server)
                    : List.of(new Copy(Kind.PRIMARY, server, primary == null ? "unknown" : primary.address()));
            return ErasureOutcome.merge(List.of(eraseFiles(server, () -> {}), ErasureOutcome.ofCopies(copies)));
        } catch (IOException e) {
            return ErasureOutcome.blocked(server, String.valueOf(e.getMessage()));
        }
    }

    /** Removes deleted data from the state of a primary. Returns the parts of the state that keep some on purpose. */
    List<Copy> eraseLiveState(String server) throws IOException, InterruptedException {
        LiveStateEraser eraser = new LiveStateEraser(node, PATIENCE);
        eraser.erase();
        return Stream.concat(
                        eraser.roomsWithTrimmedDeadLetters(NAMED_ROOMS_MAX).stream()
                                .map(room -> new Copy(Kind.DEAD_LETTERS, server, BinaryNameEscaper.escape(room))),
                        IntStream.range(0, HashSlots.SHARDS)
                                .filter(shard ->
                                        node.engine().shard(shard).placement().isSuperseded())
                                .mapToObj(shard -> new Copy(Kind.SUPERSEDED_SHARD, server, Integer.toString(shard))))
                .toList();
    }

    /** Removes all that the present state does not contain from the data directory. */
    ErasureOutcome eraseFiles(String server, Step raftLog) throws InterruptedException {
        filesLock.lockInterruptibly();
        try {
            if (node.role() == ReplicationRole.LOADING
                    || (replication.primaryStatus() != null && !replication.isStreaming())) {
                throw new IOException("it is in a full sync, or is not connected to its primary");
            }
            LOG.info("erasing deleted data from {}; this ends the undo window", persistence.directory());
            FullSyncReceiver.deleteLeftovers(persistence.files(), persistence.directory());
            searchIndex.run();
            raftLog.run();
            new DataDirectoryEraser(persistence, node.scheduler(), PATIENCE).erase();
            LOG.info("deleted data is erased from {}", persistence.directory());
            return new ErasureOutcome(List.of(server), List.of(replication.replicaName()), copies(server), List.of());
        } catch (IOException | RuntimeException e) {
            if (node.scheduler().isStopping()) {
                throw new InterruptedException("the server is stopping");
            }
            LOG.warn("the erasure is incomplete", e);
            return ErasureOutcome.blocked(server, String.valueOf(e.getMessage()));
        } finally {
            filesLock.unlock();
        }
    }

    private List<Copy> copies(String server) throws IOException {
        List<Copy> copies = new ArrayList<>();
        for (Path backup : LocalBackups.requested(persistence.directory())) {
            copies.add(new Copy(Kind.BACKUP, server, backup.toString()));
        }
        config.backup().path().ifPresent(folder -> copies.addAll(backupsIn(folder, server)));
        for (Path folder : subfolders(persistence.directory())) {
            String name = String.valueOf(folder.getFileName());
            if (UNUSED_FOLDERS.stream().anyMatch(name::startsWith)
                    || (name.equals(RAFT_FOLDER) && node.leaderTracker() == null)) {
                copies.add(new Copy(Kind.FOLDER, server, folder.toString()));
            }
        }
        ReplicaRegistry replicas = replication.replicas();
        if (replicas != null) {
            replicas.status().forEach(replica -> copies.add(new Copy(Kind.REPLICA, server, replica.name())));
        }
        return copies;
    }

    private List<Copy> backupsIn(Path folder, String server) {
        try {
            return backups.inBackupFolder(folder).stream()
                    .map(backup -> new Copy(Kind.BACKUP, server, backup.toString()))
                    .toList();
        } catch (IOException e) {
            LOG.warn("the backups in {} cannot be listed: {}", folder, e.getMessage());
            return List.of(new Copy(Kind.BACKUP_FOLDER, server, folder.toString()));
        }
    }

    private static List<Path> subfolders(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder.toAbsolutePath())) {
            return entries.filter(Files::isDirectory).sorted().toList();
        }
    }
}
