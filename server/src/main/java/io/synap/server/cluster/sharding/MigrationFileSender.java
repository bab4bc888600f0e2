package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ShardControlOperation.RetainHistoryFiles;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.OutgoingHistoryFile;
import io.synap.server.cluster.sharding.MigrationRpcs.FileChunkRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.FileInventory;
import io.synap.server.cluster.sharding.MigrationRpcs.HistoryFilesRequest;
import io.synap.server.core.node.DataNode;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the history files (immutable files of older stream events) of a migrating shard to the target group's voters,
 * in parallel. Confined to the thread of its {@link MigrationSource}. A voter gets only the files that it lacks, so a
 * retry resumes the copy. Nothing is sent for a shard without history files.
 *
 * <p>While the source still serves the shard, every voter must store the files, or the attempt fails. During the
 * cutover client requests are waiting, so a quorum is enough; the other voters fetch the files from their peers later.
 *
 * <p>A file that no voter of this group has is skipped. A damaged file is not skipped, because its other blocks are
 * readable.
 */
final class MigrationFileSender implements Closeable {

    /**
     * Makes the target commit a hold, which keeps it from deleting these files. Returns the fencing token: the sequence
     * of the target's last migration operation, which a voter must apply before it lists its files. With no files, the
     * call is only a heartbeat.
     */
    @FunctionalInterface
    interface TargetFileHold {
        long hold(List<HistoryFileId> fileIds) throws IOException;
    }

    @FunctionalInterface
    private interface VoterTask {
        /** Runs the task against one voter, and returns the number of files sent. */
        int run(ShardLeaderClient voter, int voterCount) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(MigrationFileSender.class);
    private static final long HEARTBEAT_SECONDS = 5;

    /**
     * The copy rounds end, and the shard image is taken, once a round has sent at most this many files or the round
     * limit is reached.
     */
    private static final int LAST_ROUND_FILES_MAX = 4;

    private static final int ROUNDS_MAX = 5;

    private final DataNode node;
    private final Shard shard;
    private final ShardLeaderClient target;
    private final int targetGroup;
    private final TargetFileHold targetHold;

    /** The files that the target has stored and put on hold. */
    private final Set<HistoryFileId> copied = new HashSet<>();

    private final Set<ClusterMember> failedVoters = new HashSet<>();

    /** Kept until the end of a copy round, because connecting takes four round trips. They would be idle afterwards. */
    private final Map<ClusterMember, ShardLeaderClient> voterClients = new HashMap<>();

    /** The most RPCs in flight to one voter. */
    private int windowChunks = 1;

    MigrationFileSender(
            DataNode node, int index, ShardLeaderClient target, int targetGroup, TargetFileHold targetHold) {
        this.node = node;
        this.shard = node.engine().shard(index);
        this.target = target;
        this.targetGroup = targetGroup;
        this.targetHold = targetHold;
    }

    /** Sets the window that the target has granted. */
    void useWindow(int chunks) {
        windowChunks = chunks;
    }

    /** Returns the IDs of the history files that a shard references. Takes the shard's lock. */
    static Set<HistoryFileId> historyFilesOf(Shard shard) {
        shard.lockForInspection();
        try {
            return Set.copyOf(shard.streams().history().files().keySet());
        } finally {
            shard.unlock();
        }
    }

    /**
     * Checks, without side effects, that the target can store the shard's current files.
     *
     * @throws IOException if a voter is down, or lacks disk space
     */
    void checkTargetCanStoreFiles() throws IOException, InterruptedException {
        List<List<HistoryFileId>> batches = splitIntoBatches(historyFilesOf(shard));
        if (batches.isEmpty()) {
            return;
        }
        var _ = runOnVoters(
                /* sendsHeartbeats= */ false, (voter, _) -> {
                    long neededBytes = 0;
                    long usableDiskBytes = 0;
                    for (List<HistoryFileId> batch : batches) {
                        FileInventory inventory = fetchInventory(voter, MigrationFileReceiver.ANY_STEP, batch);
                        neededBytes += inventory.missing().stream()
                                .mapToLong(store()::fileBytes)
                                .sum();
                        usableDiskBytes = inventory.usableDiskBytes();
                    }
                    if (neededBytes > Math.max(0, usableDiskBytes)) {
                        throw MigrationFileReceiver.noSpace(neededBytes);
                    }
                    return 0;
                });
    }

    /**
     * Copies the files in rounds, because the shard keeps creating more, until only a few remain to be sent with its
     * image (snapshot).
     */
    void copyInRounds() throws IOException, InterruptedException {
        int sent = Integer.MAX_VALUE;
        for (int round = 0; round < ROUNDS_MAX && sent > LAST_ROUND_FILES_MAX; round++) {
            sent = copyCurrentFiles();
        }
    }

    /** Copies the files that the shard currently references. Returns the largest number of files sent to one voter. */
    int copyCurrentFiles() throws IOException, InterruptedException {
        Set<HistoryFileId> fileIds;
        HistoryFileStore.Pin pin;
        shard.lockForInspection();
        try {
            fileIds = Set.copyOf(shard.streams().history().files().keySet());
            pin = pinFiles(fileIds);
        } finally {
            shard.unlock();
        }
        try (pin) {
            return copyPinnedFiles(fileIds);
        }
    }

    /** Prevents the local deletion of these files until the pin is closed. */
    HistoryFileStore.Pin pinFiles(Set<HistoryFileId> fileIds) {
        return fileIds.isEmpty() ? () -> {} : store().preventDeletion(fileIds);
    }

    /** Like {@link #copyCurrentFiles}, for files that the caller has {@linkplain #pinFiles pinned}. */
    int copyPinnedFiles(Set<HistoryFileId> fileIds) throws IOException, InterruptedException {
        List<List<HistoryFileId>> batches = splitIntoBatches(
                fileIds.stream().filter(fileId -> !copied.contains(fileId)).toList());
        int sent = 0;
        for (List<HistoryFileId> batch : batches) {
            long fencingToken = targetHold.hold(batch);
            sent += runOnVoters(
                    /* sendsHeartbeats= */ true, (voter, voterCount) -> {
                        FileInventory inventory = fetchInventory(voter, fencingToken, batch);
                        sendFiles(voter, windowChunksFor(inventory, voterCount), inventory.missing());
                        return inventory.missing().size();
                    });
            copied.addAll(batch);
            LOG.info(
                    "group {} has {} history files of shard {}, which has {}",
                    targetGroup,
                    copied.size(),
                    shard.index(),
                    fileIds.size());
        }
        close();
        return sent;
    }

    private FileInventory fetchInventory(ShardLeaderClient voter, long fencingToken, List<HistoryFileId> fileIds)
            throws IOException {
        return voter.call(MigrationRpcs.MISSING_FILES, new HistoryFilesRequest(shard.index(), fencingToken, fileIds));
    }

    /** Returns the window for a voter, within the target's grant and the heaps of the voter and of this server. */
    private int windowChunksFor(FileInventory inventory, int voterCount) {
        int chunksMax = Math.min(windowChunks, RpcWindow.affordableChunksForEachOf(voterCount));
        return Math.clamp(inventory.windowChunks(), 1, chunksMax);
    }

    private void sendFiles(ShardLeaderClient voter, int voterWindowChunks, List<HistoryFileId> fileIds)
            throws IOException {
        try (var batcher = new MigrationFileBatcher(
                node.scheduler(), voterWindowChunks, batch -> voter.prepare(MigrationRpcs.FILE_CHUNKS, batch))) {
            for (HistoryFileId fileId : fileIds) {
                send(batcher, fileId);
            }
            batcher.flush();
        }
    }

    private void send(MigrationFileBatcher batcher, HistoryFileId fileId) throws IOException {
        OutgoingHistoryFile file;
        try {
            file = store().openForSending(fileId);
        } catch (IOException e) {
            if (!node.history().isLost(fileId)) {
                throw e;
            }
            LOG.warn("shard {} migrates without a lost file: {}", shard.index(), e.getMessage());
            return;
        }
        try (file) {
            byte[] buffer = new byte[(int) Math.min(file.size(), ShardMigrationCommitter.CHUNK_BYTES_MAX)];
            for (long sent = 0; sent < file.size(); ) {
                int length = file.read(sent, buffer, 0, buffer.length);
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("the migration has ended");
                } else if (length <= 0) {
                    throw new IOException(store().path(fileId) + " is truncated");
                }
                Bytes content = Bytes.of(length == buffer.length ? buffer : Arrays.copyOf(buffer, length));
                batcher.add(new FileChunkRequest(shard.index(), fileId, !shard.isServed(), file.size(), sent, content));
                sent += length;
            }
        }
    }

    /** Runs the task in parallel on all voters that have not failed, and returns the highest result. */
    private int runOnVoters(boolean sendsHeartbeats, VoterTask task) throws IOException, InterruptedException {
        List<ClusterMember> voters = ShardGroupStatus.fetch(target).members();
        ExecutorService threads = new ThreadPoolExecutor(
                voters.size(),
                voters.size(),
                0,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                node.scheduler().threadFactory("synap-move-files"));
        try (threads) {
            Map<ClusterMember, Future<Integer>> results = new LinkedHashMap<>();
            for (ClusterMember voter : voters) {
                if (!failedVoters.contains(voter)) {
                    ShardLeaderClient client = voterClients.computeIfAbsent(voter, target::toMember);
                    results.put(voter, threads.submit(() -> task.run(client, voters.size())));
                }
            }
            try {
                int highest = 0;
                for (Map.Entry<ClusterMember, Future<Integer>> entry : results.entrySet()) {
                    try {
                        highest = Math.max(highest, awaitWithHeartbeats(entry.getValue(), sendsHeartbeats));
                    } catch (ExecutionException e) {
                        excludeVoterOrAbort(entry.getKey(), voters, Objects.requireNonNull(e.getCause()));
                    }
                }
                return highest;
            } finally {
                var _ = threads.shutdownNow();
            }
        }
    }

    private int awaitWithHeartbeats(Future<Integer> result, boolean sendsHeartbeats)
            throws IOException, InterruptedException, ExecutionException {
        while (true) {
            try {
                return result.get(HEARTBEAT_SECONDS, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                LOG.debug("the history files of shard {} are still copied", shard.index(), e);
            }
            if (sendsHeartbeats) {
                var _ = targetHold.hold(List.of());
            }
        }
    }

    /**
     * Records a failed voter. Throws unless the cutover has begun (the shard is no longer served) and a majority of the
     * voters remains.
     */
    private void excludeVoterOrAbort(ClusterMember voter, List<ClusterMember> voters, Throwable cause)
            throws IOException {
        String message = "the history of shard " + shard.index() + " cannot be copied to " + voter.name() + " of group "
                + targetGroup + ": " + cause.getMessage();
        failedVoters.add(voter);
        if (shard.isServed()
                || 2 * voters.stream().filter(failedVoters::contains).count() >= voters.size()) {
            throw cause instanceof RpcRefusedException
                    ? new RpcRefusedException(message)
                    : new IOException(message, cause);
        }
        LOG.warn("{}; it fetches the files from its group", message);
    }

    /** Closes the connections to the voters. The sender stays usable. */
    @Override
    public void close() {
        voterClients.forEach((voter, client) -> {
            try {
                client.close();
            } catch (IOException e) {
                LOG.warn(
                        "the connection to {} of group {} cannot be closed: {}",
                        voter.name(),
                        targetGroup,
                        e.toString());
            }
        });
        voterClients.clear();
    }

    private DiskHistoryFileStore store() {
        return Objects.requireNonNull(node.history().store(), "a member has persistence");
    }

    /** Splits the ids into batches that each fit into one hold operation. */
    private static List<List<HistoryFileId>> splitIntoBatches(Collection<HistoryFileId> fileIds) {
        return fileIds.stream()
                .gather(Gatherers.windowFixed(RetainHistoryFiles.FILES_MAX))
                .toList();
    }
}
