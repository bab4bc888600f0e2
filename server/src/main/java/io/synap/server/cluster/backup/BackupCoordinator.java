package io.synap.server.cluster.backup;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.BackupChunk;
import io.synap.replication.backup.BackupExport;
import io.synap.replication.backup.ClusterBackupStream;
import io.synap.replication.scheduler.Backoff;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.backup.BackupRpcs.GroupLayout;
import io.synap.server.cluster.backup.BackupRpcs.ReadRequest;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the data of all shard groups to one client. It runs on the leader of any group, or on a standalone server.
 * Thread-safe; each backup runs in its own task.
 *
 * <p>A <em>cut</em> is one open export of each group. It is taken optimistically, and blocks no write or migration:
 *
 * <ol>
 *   <li>Read the layout of each group. Each shard must be served by exactly one, and no shared topic may be changing.
 *   <li>Open an export on each leader.
 *   <li>Read the layouts again. If one differs, close the exports and start again.
 * </ol>
 *
 * <p>No shard has then changed its owner between the first export and the last. So each shard is in the cut once, and
 * a transaction is in it entirely or not at all.
 */
public final class BackupCoordinator {
    /** Writes a backup to a client. It blocks. */
    @FunctionalInterface
    public interface Writer {
        /** @throws SynapException before anything is written, if the cut fails */
        void writeTo(OutputStream out) throws IOException;
    }

    @FunctionalInterface
    private interface ChunkSource {
        Optional<BackupChunk> read(int group, long chunkNumber) throws IOException;
    }

    private record Cut(long exportId, Map<Integer, Long> shardsByGroup) {}

    private static final Logger LOG = LoggerFactory.getLogger(BackupCoordinator.class);
    private static final int BACKUPS_MAX = 2;
    private static final long ALL_SHARDS = -1L;

    /** The limit for the retries of a cut or a chunk. Many proxies end a response that is silent for a minute. */
    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(5), Duration.ofMillis(250));

    private final DataNode node;
    private final NodePersistence persistence;
    private final Semaphore permits = new Semaphore(BACKUPS_MAX);

    public BackupCoordinator(DataNode node, NodePersistence persistence) {
        this.node = node;
        this.persistence = persistence;
    }

    /**
     * Starts a backup without blocking.
     *
     * @param transport calls the writer with the client's stream, on the thread of the backup
     */
    public <T> CompletionStage<T> start(Function<Writer, T> transport) {
        if (!permits.tryAcquire()) {
            throw new SynapException(ErrorCode.OVERLOADED, "this server already sends " + BACKUPS_MAX + " backups");
        }
        Writer writer = node.leaderTracker() == null ? this::writeStandalone : this::writeCluster;
        return node.scheduler()
                .submit("synap-backup", () -> transport.apply(writer))
                .whenComplete((_, _) -> permits.release());
    }

    private void writeStandalone(OutputStream out) throws IOException {
        if (node.role() != ReplicationRole.PRIMARY || !node.groups().servesAll()) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED,
                    "a replica or the copy of one shard group may lack data; ask the primary or a cluster member");
        }
        try (BackupExport export = retry(() -> BackupExport.open(persistence))) {
            send(out, Map.of(ShardGroupTopology.FIRST, ALL_SHARDS), (_, number) -> export.read(number));
        }
    }

    private void writeCluster(OutputStream out) throws IOException {
        Cut cut = retry(this::tryCut);
        try {
            send(
                    out,
                    cut.shardsByGroup(),
                    (group, number) -> call(group, BackupRpcs.READ, new ReadRequest(cut.exportId(), number)));
        } finally {
            close(cut);
        }
    }

    private Cut tryCut() throws IOException {
        Map<Integer, GroupLayout> layouts = fetchLayouts();
        requireSettled(layouts.values());
        Cut cut = new Cut(node.newRandom().nextLong(), new TreeMap<>());
        try {
            for (Map.Entry<Integer, GroupLayout> group : layouts.entrySet()) {
                cut.shardsByGroup().put(group.getKey(), group.getValue().shards());
                var _ = call(group.getKey(), BackupRpcs.OPEN, cut.exportId());
            }
            if (!fetchLayouts().equals(layouts)) {
                throw new IOException("shards keep migrating, or topics keep changing");
            }
            return cut;
        } catch (IOException | RuntimeException e) {
            close(cut);
            throw e;
        }
    }

    private Map<Integer, GroupLayout> fetchLayouts() throws IOException {
        Set<Integer> groups = new TreeSet<>(node.groups().otherGroups());
        groups.add(node.groups().ownGroup());
        Map<Integer, GroupLayout> layouts = new TreeMap<>();
        for (int group : groups) {
            layouts.put(group, call(group, BackupRpcs.LAYOUT, NoBody.INSTANCE));
        }
        return layouts;
    }

    private static void requireSettled(Collection<GroupLayout> layouts) throws IOException {
        long served = 0;
        for (GroupLayout layout : layouts) {
            if ((served & layout.shards()) != 0) {
                throw new IOException("two groups serve shard " + Long.numberOfTrailingZeros(served & layout.shards()));
            }
            if (layout.pendingTopic().length() > 0) {
                throw new IOException("a change of the topic '" + layout.pendingTopic() + "' is unfinished");
            }
            served |= layout.shards();
        }
        if (served != ALL_SHARDS) {
            throw new IOException("no group serves shard " + Long.numberOfTrailingZeros(~served));
        }
    }

    /** Reads the groups in turns, so that no export expires while another is sent. */
    private void send(OutputStream out, Map<Integer, Long> shardsByGroup, ChunkSource source) throws IOException {
        ClusterBackupStream.writeHeader(out, shardsByGroup);
        Set<Integer> unfinished = new TreeSet<>(shardsByGroup.keySet());
        try {
            for (long round = 0; !unfinished.isEmpty(); round++) {
                long chunkNumber = round;
                for (int group : List.copyOf(unfinished)) {
                    Optional<BackupChunk> chunk = retry(() -> source.read(group, chunkNumber));
                    if (chunk.isPresent()) {
                        ClusterBackupStream.writeChunk(out, group, chunk.get());
                    } else {
                        unfinished.remove(group);
                    }
                }
            }
            ClusterBackupStream.writeTrailer(out, "");
            LOG.info("a backup of the shard groups {} was sent", shardsByGroup.keySet());
        } catch (SynapException e) {
            LOG.warn("a backup has failed: {}", e.getMessage());
            ClusterBackupStream.writeTrailer(out, String.valueOf(e.getMessage()));
        }
    }

    private void close(Cut cut) {
        for (int group : cut.shardsByGroup().keySet()) {
            try {
                var _ = call(group, BackupRpcs.CLOSE, cut.exportId());
            } catch (IOException | SynapException e) {
                LOG.debug("the export of group {} stays open until it expires", group, e);
            }
        }
    }

    private <T> T retry(ClusterScheduler.Attempt<T> attempt) {
        try {
            return node.scheduler().retry(node.scheduler().deadline(TIMEOUT), BACKOFF, attempt);
        } catch (IOException e) {
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, String.valueOf(e.getMessage()));
        }
    }

    private <Q, R> R call(int group, ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        if (node.scheduler().isStopping()) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        try {
            return node.groups().scatterGather().call(group, rpc, request);
        } catch (RpcRefusedException e) {
            // The group refuses this server, for example because it is a copy. A retry would not help.
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, "group " + group + ": " + e.getMessage());
        } catch (IOException e) {
            throw new IOException("group " + group + ": " + e.getMessage(), e);
        }
    }
}
