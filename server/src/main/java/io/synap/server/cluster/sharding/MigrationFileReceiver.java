package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.IncomingHistoryFile;
import io.synap.server.cluster.sharding.MigrationRpcs.FileChunkRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.FileInventory;
import io.synap.server.cluster.sharding.MigrationRpcs.HistoryFilesRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the history files (immutable files of older stream events) of shards that are migrating to this group. It
 * runs on every voter, because the files bypass the Raft log. Thread-safe. {@link MigrationFileSender} is the other
 * side.
 */
final class MigrationFileReceiver implements AutoCloseable {

    /**
     * The migration step (the sequence of the last migration operation) that every member has applied already. It is
     * sent to query the disk space before the migration begins.
     */
    static final long ANY_STEP = 0;

    /** Each RPC in flight leaves at most one file partial. Only the remains of failed attempts exceed this number. */
    static final int PARTIAL_FILES_MAX = RpcWindow.CHUNKS_MAX;

    private static final Logger LOG = LoggerFactory.getLogger(MigrationFileReceiver.class);

    /** Shorter than the RPC timeout, so that the source learns the reason. */
    private static final Duration PREDECESSOR_TIMEOUT = Duration.ofSeconds(10);

    private static final long CHECK_MILLIS = 100;

    private final DataNode node;
    private final ShardMigrationCommitter committer;
    private final List<Transfer> transfers =
            IntStream.range(0, HashSlots.SHARDS).mapToObj(Transfer::new).toList();

    MigrationFileReceiver(DataNode node, ShardMigrationCommitter committer) {
        this.node = node;
        this.committer = committer;
    }

    static RpcRefusedException noSpace(long bytes) {
        return new RpcRefusedException(
                "it has no disk space for " + bytes + " more bytes (persistence.history.disk_reserve_bytes)");
    }

    /**
     * Responds with the spare disk space and the requested files that this member lacks. It first waits until the
     * member has applied the operation that protects these files from deletion, so that none disappears afterwards.
     * The source then sends each missing file from its start, so this ends the shard's earlier transfer.
     */
    FileInventory listMissingFiles(HistoryFilesRequest request) throws IOException, InterruptedException {
        committer.awaitApplied(request.shard(), request.fencingToken());
        if (request.fencingToken() != ANY_STEP) {
            transfers.get(request.shard()).restart();
        }
        DiskHistoryFileStore store = store();
        List<HistoryFileId> missing = request.fileIds().stream()
                .filter(fileId -> !store.isStored(fileId))
                .toList();
        return new FileInventory(store.spareDiskBytes(), missing, RpcWindow.affordableChunks());
    }

    /**
     * Writes chunks of one shard's files. A file's last chunk is acknowledged only after the file is verified and durable.
     * Concurrent calls write different files in parallel.
     */
    NoBody receiveChunks(List<FileChunkRequest> chunks) throws IOException, InterruptedException {
        if (!chunks.isEmpty()) {
            long generation = transfers.get(chunks.getFirst().shard()).generation();
            for (FileChunkRequest chunk : chunks) {
                write(chunk, generation);
            }
        }
        return NoBody.INSTANCE;
    }

    private void write(FileChunkRequest chunk, long generation) throws IOException, InterruptedException {
        Transfer transfer = transfers.get(chunk.shard());
        // A chunk that waits in vain may be a straggler of an earlier attempt, so it does not fail the transfer.
        IncomingHistoryFile partialFile = chunk.position() == 0
                ? null
                : transfer.take(chunk, generation, node.scheduler().deadline(PREDECESSOR_TIMEOUT));
        try {
            append(chunk, generation, partialFile == null ? transfer.begin(chunk) : partialFile);
        } catch (IOException e) {
            transfer.fail(generation, e);
            throw e;
        }
    }

    private void append(FileChunkRequest chunk, long generation, IncomingHistoryFile file) throws IOException {
        boolean expectsMoreChunks = false;
        try {
            byte[] bytes = chunk.content().toArray();
            file.write(bytes, 0, bytes.length);
            expectsMoreChunks = file.receivedBytes() < chunk.fileBytes();
            if (!expectsMoreChunks) {
                file.commit();
            }
        } finally {
            if (expectsMoreChunks) {
                transfers.get(chunk.shard()).put(chunk.fileId(), generation, file);
            } else {
                closeFile(chunk.fileId(), file);
            }
        }
    }

    /** Deletes the partial files of shards whose migration has ended. */
    void removeAbandoned() {
        transfers.stream().filter(transfer -> !transfer.isArriving()).forEach(Transfer::discardAll);
    }

    @Override
    public void close() {
        transfers.forEach(Transfer::discardAll);
    }

    private DiskHistoryFileStore store() {
        return Objects.requireNonNull(node.history().store(), "a member has persistence");
    }

    private static IOException abandoned(HistoryFileId fileId) {
        return new IOException("it has abandoned the history file " + fileId);
    }

    /** Closes a file, which deletes it unless it was committed. */
    private static void closeFile(HistoryFileId fileId, IncomingHistoryFile file) {
        try {
            file.close();
        } catch (IOException e) {
            LOG.warn("the partial history file {} stays until the next start: {}", fileId, e.toString());
        }
    }

    /** The partial files of a shard. A thread takes a file out while it writes a chunk. */
    private final class Transfer {
        private final int shard;

        /** The files that await their next chunk, from the least recently written. Guarded by this. */
        private final SequencedMap<HistoryFileId, IncomingHistoryFile> partialFiles = new LinkedHashMap<>();

        /** Counts the restarts. An RPC belongs to the generation in which it arrived. Guarded by this. */
        private long generation;

        /** Why a chunk of this generation could not be written. Guarded by this. */
        private @Nullable IOException failure;

        Transfer(int shard) {
            this.shard = shard;
        }

        synchronized long generation() {
            return generation;
        }

        /** Deletes the partial files, and keeps the RPCs that have arrived from touching later ones. */
        synchronized void restart() {
            generation++;
            failure = null;
            discardAll();
            notifyAll();
        }

        /** Ends the waits for predecessors until the next restart. They report the cause, which may forbid a retry. */
        synchronized void fail(long chunkGeneration, IOException cause) {
            if (chunkGeneration == generation) {
                failure = cause;
                notifyAll();
            }
        }

        boolean isArriving() {
            return node.engine().shard(shard).placement().state() == State.ARRIVING;
        }

        IncomingHistoryFile begin(FileChunkRequest firstChunk) throws IOException {
            // During the cutover the source no longer serves the shard, so the migration must finish, and its files may
            // use the disk reserve.
            if (!firstChunk.isInCutover() && firstChunk.fileBytes() > store().spareDiskBytes()) {
                throw noSpace(firstChunk.fileBytes());
            }
            if (!isArriving()) {
                throw abandoned(firstChunk.fileId());
            }
            return store().beginReceiving(firstChunk.fileId());
        }

        /** Blocks until the chunk's file ends where the chunk begins, and removes it. */
        synchronized IncomingHistoryFile take(FileChunkRequest chunk, long chunkGeneration, Deadline deadline)
                throws IOException, InterruptedException {
            IncomingHistoryFile file = partialFiles.get(chunk.fileId());
            while (chunkGeneration != generation || file == null || file.receivedBytes() != chunk.position()) {
                if (chunkGeneration != generation || deadline.isExpired() || !isArriving()) {
                    throw abandoned(chunk.fileId());
                }
                if (failure != null) {
                    throw failure;
                }
                wait(CHECK_MILLIS);
                file = partialFiles.get(chunk.fileId());
            }
            partialFiles.remove(chunk.fileId());
            return file;
        }

        /** Keeps a file for its next chunk. It deletes the file instead if the transfer was restarted meanwhile. */
        synchronized void put(HistoryFileId fileId, long chunkGeneration, IncomingHistoryFile file) {
            if (chunkGeneration != generation) {
                closeFile(fileId, file);
                return;
            }
            discard(fileId);
            if (partialFiles.size() == PARTIAL_FILES_MAX) {
                discard(partialFiles.firstEntry().getKey());
            }
            partialFiles.put(fileId, file);
            notifyAll();
        }

        synchronized void discardAll() {
            partialFiles.forEach(MigrationFileReceiver::closeFile);
            partialFiles.clear();
        }

        private void discard(HistoryFileId fileId) {
            IncomingHistoryFile file = partialFiles.remove(fileId);
            if (file != null) {
                closeFile(fileId, file);
            }
        }
    }
}
