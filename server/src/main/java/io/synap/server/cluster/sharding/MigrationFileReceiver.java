package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.IncomingHistoryFile;
import io.synap.server.cluster.sharding.MigrationRpcs.FileChunkRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.FileInventory;
import io.synap.server.cluster.sharding.MigrationRpcs.HistoryFilesRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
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

    private static final Logger LOG = LoggerFactory.getLogger(MigrationFileReceiver.class);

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
     */
    FileInventory listMissingFiles(HistoryFilesRequest request) throws IOException, InterruptedException {
        committer.awaitApplied(request.shard(), request.fencingToken());
        DiskHistoryFileStore store = store();
        List<HistoryFileId> missing = request.fileIds().stream()
                .filter(fileId -> !store.isStored(fileId))
                .toList();
        return new FileInventory(store.spareDiskBytes(), missing);
    }

    /** Writes a chunk of a file. The last chunk is acknowledged only after the file is verified and durable. */
    NoBody receiveChunk(FileChunkRequest request) throws IOException {
        Transfer transfer = transfers.get(request.shard());
        long size = request.fileBytes();
        // During the cutover the source no longer serves the shard, so the migration must finish, and its files may use
        // the disk reserve.
        if (request.position() == 0 && !request.isInCutover() && size > store().spareDiskBytes()) {
            throw noSpace(size);
        }
        transfer.write(
                request.fileId(), size, request.position(), request.content().toArray());
        return NoBody.INSTANCE;
    }

    /** Deletes the partial files of shards whose migration has ended. */
    void removeAbandoned() {
        transfers.stream().filter(transfer -> !transfer.isArriving()).forEach(Transfer::discard);
    }

    @Override
    public void close() {
        transfers.forEach(Transfer::discard);
    }

    private DiskHistoryFileStore store() {
        return Objects.requireNonNull(node.history().store(), "a member has persistence");
    }

    /** The file transfer of a shard, which has at most one partial file at a time. */
    private final class Transfer {
        private final int shard;

        // Guarded by this.
        private @Nullable HistoryFileId fileId;
        private @Nullable IncomingHistoryFile file;

        Transfer(int shard) {
            this.shard = shard;
        }

        boolean isArriving() {
            return node.engine().shard(shard).placement().state() == State.ARRIVING;
        }

        synchronized void write(HistoryFileId id, long size, long position, byte[] bytes) throws IOException {
            if (position == 0 && isArriving()) {
                discard();
                file = store().beginReceiving(id);
                fileId = id;
            }
            IncomingHistoryFile incoming = file;
            if (incoming == null || !id.equals(fileId) || incoming.receivedBytes() != position) {
                throw new IOException("it has abandoned the history file " + id);
            }
            boolean expectsMoreChunks = false;
            try {
                incoming.write(bytes, 0, bytes.length);
                if (incoming.receivedBytes() >= size) {
                    incoming.commit();
                }
                expectsMoreChunks = incoming.receivedBytes() < size;
            } finally {
                if (!expectsMoreChunks) {
                    discard();
                }
            }
        }

        synchronized void discard() {
            IncomingHistoryFile incoming = file;
            file = null;
            try {
                if (incoming != null) {
                    incoming.close();
                }
            } catch (IOException e) {
                LOG.warn("the partial history file {} stays until the next start: {}", fileId, e.toString());
            }
        }
    }
}
