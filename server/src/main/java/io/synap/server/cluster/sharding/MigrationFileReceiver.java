package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.RunId;
import io.synap.replication.tiering.FileRunStore;
import io.synap.replication.tiering.IncomingRun;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores the history files of arriving shards, on every voter. Thread-safe. {@link MigrationFileSender} is the other side. */
final class MigrationFileReceiver implements AutoCloseable {
    static final String MISSING = "missing history files";
    static final String CHUNK = "piece of history file";

    /** The requests that followers answer too. */
    static final Set<String> REQUESTS = Set.of(MISSING, CHUNK);

    /** For an estimate before the migration has begun. */
    static final long ANY_STEP = 0;

    private static final Logger LOG = LoggerFactory.getLogger(MigrationFileReceiver.class);

    private final DataNode node;
    private final ShardMigrationCommitter writer;
    private final List<Transfer> transfers =
            IntStream.range(0, HashSlots.SHARDS).mapToObj(Transfer::new).toList();

    MigrationFileReceiver(DataNode node, ShardMigrationCommitter writer) {
        this.node = node;
        this.writer = writer;
    }

    static RpcRefusedException noSpace(long bytes) {
        return new RpcRefusedException(
                "it has no disk space for " + bytes + " more bytes (persistence.history.disk_reserve_bytes)");
    }

    /** Answers when this member has applied the hold, because until then it can delete a file that it has. */
    Body missing(DataInputStream in) throws IOException, InterruptedException {
        writer.awaitApplied(in.readInt(), in.readLong());
        FileRunStore store = store();
        List<RunId> missing = ShardGroupRpcCodec.runs(in).stream()
                .filter(run -> !store.isStored(run))
                .toList();
        return out -> {
            out.writeLong(store.spareDiskBytes());
            ShardGroupRpcCodec.writeRuns(out, missing);
        };
    }

    /** The last chunk of a file is answered when the file is verified and durable. */
    Body receiveChunk(DataInputStream in) throws IOException {
        Transfer transfer = transfers.get(in.readInt());
        RunId run = ShardGroupRpcCodec.runs(in).getFirst();
        boolean isLeaving = in.readBoolean();
        long size = in.readLong();
        long position = in.readLong();
        // No other group can serve a shard that is leaving, so its files may use the reserve.
        if (position == 0 && !isLeaving && size > store().spareDiskBytes()) {
            throw noSpace(size);
        }
        transfer.write(run, size, position, in.readAllBytes());
        return Body.NONE;
    }

    /** Deletes the partial files of shards that do not arrive any more. */
    void removeAbandoned() {
        transfers.stream().filter(each -> !each.isArriving()).forEach(Transfer::discard);
    }

    @Override
    public void close() {
        transfers.forEach(Transfer::discard);
    }

    private FileRunStore store() {
        return Objects.requireNonNull(node.history().store(), "a member has persistence");
    }

    /** The one partial file of a shard. */
    private final class Transfer {
        private final int shard;

        // Guarded by this.
        private @Nullable RunId run;
        private @Nullable IncomingRun file;

        Transfer(int shard) {
            this.shard = shard;
        }

        boolean isArriving() {
            return node.engine().shard(shard).placement().state() == State.ARRIVING;
        }

        synchronized void write(RunId id, long size, long position, byte[] bytes) throws IOException {
            if (position == 0 && isArriving()) {
                discard();
                file = store().receive(id);
                run = id;
            }
            IncomingRun open = file;
            if (open == null || !id.equals(run) || open.received() != position) {
                throw new IOException("it has abandoned the history file " + id);
            }
            boolean continues = false;
            try {
                open.write(bytes, 0, bytes.length);
                if (open.received() >= size) {
                    open.commit();
                }
                continues = open.received() < size;
            } finally {
                if (!continues) {
                    discard();
                }
            }
        }

        synchronized void discard() {
            IncomingRun open = file;
            file = null;
            try {
                if (open != null) {
                    open.close();
                }
            } catch (IOException failed) {
                LOG.warn("the partial history file {} stays until the next start: {}", run, failed.toString());
            }
        }
    }
}
