package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.SystemRecordService;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes migration operations on the leader, and waits for their commit. Thread-safe; not for event loops. */
final class ShardMigrationCommitter {

    /** Decides, while the shards are locked, which operations to execute. */
    @FunctionalInterface
    interface Change {
        /**
         * Checks the state and executes the operations.
         *
         * @throws IOException if the state does not allow the change
         */
        void apply(Operations operations) throws IOException;
    }

    /** Executes an operation on a shard that is locked. */
    @FunctionalInterface
    interface Operations {
        void execute(int shard, ShardControlOperation operation);
    }

    /** The maximum payload that one change may log. */
    static final int CHUNK_BYTES_MAX = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(ShardMigrationCommitter.class);
    private static final int OVERHEAD_BYTES = 8 << 10;
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
    private static final long CHECK_MILLIS = 100;

    private final DataNode node;
    private final Object commitSignal = new Object();

    /** Guarded by this. */
    private final ShardAccessor shardAccessor;

    ShardMigrationCommitter(DataNode node) {
        this.node = node;
        this.shardAccessor = node.newAccessor();
        node.onCommitted(position -> {
            synchronized (commitSignal) {
                commitSignal.notifyAll();
            }
        });
    }

    /**
     * Applies a change, and blocks until everything that it executed or read is committed.
     *
     * @param shards the shards to lock during the change; bit i is shard i
     * @throws IOException if the change fails, or this node is not the leader or steps down
     */
    void commit(long shards, Change change) throws IOException, InterruptedException {
        try {
            awaitCommit(execute(shards, change));
        } catch (SynapException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Commits a compare-and-set of a shard's placement, which is its ownership state in this group. */
    void setPlacement(int shard, ShardPlacement expected, ShardPlacement next)
            throws IOException, InterruptedException {
        commit(1L << shard, operations -> {
            if (!node.engine().shard(shard).placement().equals(expected)) {
                throw new IOException("shard " + shard + " has moved meanwhile");
            }
            operations.execute(shard, new ShardControlOperation.SetPlacement(next));
        });
    }

    /**
     * Marks the local copy of a shard as superseded: another group has taken the shard over, so the data is kept but
     * not served. See {@link ShardPlacement#isSuperseded}.
     */
    void supersede(int shard, ShardPlacement expected, int byGroup) throws IOException, InterruptedException {
        setPlacement(shard, expected, new ShardPlacement(ShardPlacement.State.SERVED, byGroup, expected.epoch()));
        LOG.error("{}", node.groups().describeSuperseded(shard));
    }

    /**
     * Checks that the log has disk space for more data.
     *
     * @throws RpcRefusedException if the remaining space is reserved for deletions
     */
    synchronized void ensureDiskSpace() throws RpcRefusedException {
        try {
            shardAccessor.requireDiskSpace();
        } catch (SynapException e) {
            throw new RpcRefusedException("group " + node.groups().ownGroup() + " has no disk space for the shard");
        }
    }

    /** Blocks until everything executed so far is committed. */
    void awaitCommitted() throws IOException, InterruptedException {
        awaitCommit(readBarrierPosition());
    }

    /**
     * Blocks until this member, which may be a follower, has applied the shard's migration operation with the sequence
     * {@code step}.
     */
    void awaitApplied(int index, long step) throws IOException, InterruptedException {
        Deadline deadline = node.scheduler().deadline(COMMIT_TIMEOUT);
        while (lastMigrationSequence(index) < step) {
            if (deadline.isExpired()) {
                throw new IOException("it lags behind its leader");
            }
            synchronized (commitSignal) {
                commitSignal.wait(CHECK_MILLIS);
            }
        }
    }

    private long lastMigrationSequence(int index) {
        Shard shard = node.engine().shard(index);
        shard.lockForInspection();
        try {
            return shard.lastMigrationSequence();
        } finally {
            shard.unlock();
        }
    }

    /** Returns the log position that a read of all shards would have to wait for. */
    private synchronized long readBarrierPosition() {
        shardAccessor.holdReplyForAllShards();
        shardAccessor.endBatch();
        return shardAccessor.takeAwaitedPosition();
    }

    /** Runs a change under the shard locks, and returns the log position whose commit the caller must await. */
    private synchronized long execute(long shards, Change change) throws IOException, InterruptedException {
        shardAccessor.refreshClockAndBudget();
        shardAccessor.requireCanLogWrite();
        shardAccessor.awaitLogSpace(CHUNK_BYTES_MAX + OVERHEAD_BYTES);
        shardAccessor.beginWithoutOwnershipCheck(shards);
        long position;
        try {
            change.apply((shard, operation) -> {
                long encoded = shardAccessor.scratch(OperationCodec.encodedLengthMax(operation));
                var _ = OperationCodec.encode(operation, encoded);
                shardAccessor.applyControlOperation(shard, encoded);
            });
        } finally {
            // This ends the local transaction and unlocks the shards. The Raft commit follows later.
            shardAccessor.commit();
            // Take the position before the log's thread wakes, so that the write needs no read barrier.
            position = shardAccessor.takeAwaitedPosition();
            shardAccessor.endBatch();
        }
        return position;
    }

    private void awaitCommit(long position) throws IOException, InterruptedException {
        Deadline deadline = node.scheduler().deadline(COMMIT_TIMEOUT);
        synchronized (commitSignal) {
            while (position > node.committedPosition()) {
                if (node.role() != ReplicationRole.PRIMARY || deadline.isExpired()) {
                    throw new IOException(
                            "the members of group " + node.groups().ownGroup() + " did not commit the change");
                }
                commitSignal.wait(CHECK_MILLIS);
            }
        }
        // Check again: a leadership transfer releases all waiters, and the successor may have accepted writes by then.
        if (node.role() != ReplicationRole.PRIMARY) {
            throw new IOException("this server does not lead any more");
        }
    }

    /** Replaces the stored topology. */
    void storeTopology(ClusterTopology topology) throws IOException, InterruptedException {
        storeRecord(ClusterTopology.RECORD, topology.encode());
    }

    void storeRecord(String name, String value) throws IOException, InterruptedException {
        try {
            var _ = node.records()
                    .put(name, Bytes.utf8(value), SystemRecordService.ANY_VERSION)
                    .toCompletableFuture()
                    .get(COMMIT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException | SynapException e) {
            throw new IOException("the system record '" + name + "' cannot be committed now", e);
        }
    }
}
