package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.SystemRecordService;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes migration operations on the leader, and waits for their commit. Thread-safe; not for event loops. */
final class ShardMigrationCommitter {

    /** Decides under the locks what is executed. */
    @FunctionalInterface
    interface Change {
        /** @throws IOException if the state does not allow it */
        void make(Operations operations) throws IOException;
    }

    /** Executes an operation on a shard that is locked. */
    @FunctionalInterface
    interface Operations {
        void execute(int shard, ShardControlOperation operation);
    }

    /** The most that one change logs. */
    static final int CHUNK_BYTES_MAX = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(ShardMigrationCommitter.class);
    private static final int OVERHEAD_BYTES = 8 << 10;
    private static final long COMMIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long CHECK_MILLIS = 100;

    private final DataNode node;
    private final Object committed = new Object();

    /** Guarded by this. */
    private final ShardAccessor access;

    ShardMigrationCommitter(DataNode node) {
        this.node = node;
        this.access = node.newAccess();
        node.onSynced(position -> {
            synchronized (committed) {
                committed.notifyAll();
            }
        });
    }

    /**
     * Returns when a majority has what the change has executed, and what it has read.
     *
     * @param shards those that are locked meanwhile; bit i is shard i
     * @throws IOException also if this node does not lead, or not any more
     */
    void commit(long shards, Change change) throws IOException, InterruptedException {
        try {
            await(execute(shards, change));
        } catch (SynapException refused) {
            throw new IOException(refused.getMessage(), refused);
        }
    }

    void setPlacement(int shard, ShardPlacement from, ShardPlacement to) throws IOException, InterruptedException {
        commit(1L << shard, operations -> {
            if (!node.engine().shard(shard).placement().equals(from)) {
                throw new IOException("shard " + shard + " has moved meanwhile");
            }
            operations.execute(shard, new ShardControlOperation.Place(to));
        });
    }

    /** See {@link ShardPlacement#isSuperseded}. */
    void supersede(int shard, ShardPlacement from, int byGroup) throws IOException, InterruptedException {
        setPlacement(shard, from, new ShardPlacement(ShardPlacement.State.SERVED, byGroup, from.moves()));
        LOG.error("{}", node.groups().describeSuperseded(shard));
    }

    /** @throws RpcRefusedException if the rest of the log is reserved for removals */
    synchronized void ensureDiskSpace() throws RpcRefusedException {
        try {
            access.ensureDiskSpace();
        } catch (SynapException full) {
            throw new RpcRefusedException("group " + node.groups().self() + " has no disk space for the shard");
        }
    }

    /** Returns when a majority has all that was executed until now. */
    void awaitCommitted() throws IOException, InterruptedException {
        await(observeAll());
    }

    /** Returns when this member, which can be a follower, has applied a step of a shard's migration. */
    void awaitApplied(int index, long step) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + COMMIT_NANOS_MAX;
        while (moveStep(index) < step) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("it lags behind its leader");
            }
            synchronized (committed) {
                committed.wait(CHECK_MILLIS);
            }
        }
    }

    private long moveStep(int index) {
        Shard shard = node.engine().shard(index);
        shard.visit();
        try {
            return shard.moveStep();
        } finally {
            shard.unlock();
        }
    }

    private synchronized long observeAll() {
        access.observeAll();
        access.endBatch();
        return access.takeAwaited();
    }

    private synchronized long execute(long shards, Change change) throws IOException, InterruptedException {
        access.tick();
        access.ensureServing();
        access.awaitLogSpace(CHUNK_BYTES_MAX + OVERHEAD_BYTES);
        access.lockAny(shards);
        try {
            change.make((shard, operation) -> {
                long encoded = access.scratch(OperationCodec.encodedLengthMax(operation));
                var _ = OperationCodec.encode(operation, encoded);
                access.move(shard, encoded);
            });
        } finally {
            access.commit();
            access.endBatch();
        }
        return access.takeAwaited();
    }

    private void await(long position) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + COMMIT_NANOS_MAX;
        synchronized (committed) {
            while (position > node.synced()) {
                if (node.role() != ReplicationRole.PRIMARY || System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "the members of group " + node.groups().self() + " have not agreed");
                }
                committed.wait(CHECK_MILLIS);
            }
        }
        // A leadership transfer releases all waiters, although the successor can have written by then.
        if (node.role() != ReplicationRole.PRIMARY) {
            throw new IOException("this server does not lead any more");
        }
    }

    /** Replaces the list of groups. */
    void storeTopology(ClusterTopology list) throws IOException, InterruptedException {
        storeRecord(ClusterTopology.RECORD, list.print());
    }

    void storeRecord(String name, String value) throws IOException, InterruptedException {
        try {
            var _ = node.records()
                    .put(name, Bytes.utf8(value), SystemRecordService.ANY_VERSION)
                    .toCompletableFuture()
                    .get(COMMIT_NANOS_MAX, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException | SynapException failed) {
            throw new IOException("the list of " + name + " cannot be changed now", failed);
        }
    }
}
