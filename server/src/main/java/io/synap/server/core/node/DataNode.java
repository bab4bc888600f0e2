package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.OperationWriter;
import io.synap.protocol.operation.TopicOperation;
import io.synap.protocol.operation.TopicOperationCodec;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncListener;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.notify.KeyspaceNotificationQueue;
import io.synap.server.core.notify.KeyspaceNotificationRecorder;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.lang.ref.Reference;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node: its shards, its log and its memory budget. Thread-safe; each thread uses its own {@link ShardAccessor}. */
public final class DataNode {
    private static final Logger LOG = LoggerFactory.getLogger(DataNode.class);
    /** The positions of shards are a cache line apart, because different threads write them. */
    private static final int STRIDE = 8;

    final ServerIdleDetector activity = new ServerIdleDetector();

    private final StorageEngine engine;
    private final ShardGroupTopology groups;
    private final LongScriptLocks longScriptLocks;
    volatile TransactionSizeLimit transactionLimit = TransactionSizeLimit.DEFAULT;

    private final KeyChangeNotifier keyChanges = new KeyChangeNotifier();
    private final ShardTransactionLocks replaying;
    private final @Nullable WriteAheadLog log;
    private final boolean repliesAwaitSync;
    private final DataMemoryBudget budget;
    private final NodeClock time;
    private final RandomGenerator random;
    private final LongAdder evictedKeys = new LongAdder();
    private final Shard[] shards = new Shard[HashSlots.SHARDS];
    private final BlockedClientRegistry waiters = new BlockedClientRegistry(this::hasReady);
    private final KeyspaceNotificationQueue notifications = new KeyspaceNotificationQueue();
    /** Records the events of {@link #replay}. */
    private final KeyspaceNotificationRecorder replayed = new KeyspaceNotificationRecorder(notifications);

    private final UnackedDeliveryTracker deliveries = new UnackedDeliveryTracker();
    private final ClientRegistry clients = new ClientRegistry();
    private final SystemRecordService records = new SystemRecordService(this);
    private final FeatureLevel featureLevel = new FeatureLevel(records);
    private final NodeHistory history = new NodeHistory(this);
    private final NodeRoleState role = new NodeRoleState();
    /** The last log position of each shard; written under the shard's lock. */
    private final long[] appendedPositions = new long[HashSlots.SHARDS * STRIDE];

    private final List<ServingListener> servingListeners = new CopyOnWriteArrayList<>();

    private record ServingListener(int shard, Runnable action) {}

    private volatile @Nullable ReplicaRegistry replicas;
    private volatile @Nullable LeaderTracker leadership;
    private final InternalRoomRegistry serverRooms;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile Consumer<Throwable> onFailure = reason -> {};

    /**
     * A node with a recovered state.
     *
     * @param log null without persistence
     * @param repliesAwaitSync whether replies wait until the log is synced (fsync always)
     */
    public DataNode(
            StorageEngine engine,
            @Nullable WriteAheadLog log,
            boolean repliesAwaitSync,
            DataMemoryBudget budget,
            NodeClock time,
            RandomGenerator random) {
        this.engine = engine;
        this.groups = new ShardGroupTopology(engine, featureLevel::get);
        this.serverRooms = new InternalRoomRegistry(engine, groups.sharedTopics());
        this.longScriptLocks = new LongScriptLocks();
        this.replaying = new ShardTransactionLocks(this);
        this.log = log;
        this.repliesAwaitSync = repliesAwaitSync;
        this.budget = budget;
        this.time = time;
        this.random = random;
        for (int i = 0; i < shards.length; i++) {
            shards[i] = engine.shard(i);
        }
        engine.onReady(this::ready);
    }

    /** A node whose clock is never changed. */
    public DataNode(
            StorageEngine engine,
            @Nullable WriteAheadLog log,
            boolean repliesAwaitSync,
            DataMemoryBudget budget,
            Clock clock,
            RandomGenerator random) {
        this(engine, log, repliesAwaitSync, budget, NodeClock.of(clock), random);
    }

    /** A new access, for the calling thread only. */
    public synchronized ShardAccessor newAccess() {
        RandomGenerator own = newRandom();
        return new ShardAccessor(this, new WriteAdmissionControl(this, new KeyEvictor(this, own, evictedKeys)));
    }

    /**
     * An accessor that only reads metrics. It does not wait for a script that holds a shard, and can see what that has
     * done so far.
     */
    public ShardAccessor newAccessForMetrics() {
        ShardAccessor access = newAccess();
        access.visits = true;
        return access;
    }

    /** A random generator for the calling thread only, seeded by that of the node. */
    public synchronized RandomGenerator newRandom() {
        return new SplittableRandom(random.nextLong());
    }

    /** The role of the node. A node is a primary until {@link #become} says otherwise. */
    public ReplicationRole role() {
        return role.get();
    }

    /**
     * Changes the role between two operations: afterwards no operation of the earlier role is under way. The first call
     * says how the node starts, and must come before clients are served and before {@link ExpirySweeper} starts. Later a primary
     * stays one, a replica can become anything else, and a node that is loading can become a replica. Not for event loops.
     *
     * <p>A node that becomes a primary renews the sessions of topics' members, because nobody has received their heartbeats
     * until then.
     *
     * @throws IllegalStateException if the node cannot take this role
     */
    public void become(ReplicationRole next) {
        become(next, newAccess());
    }

    /** As {@link #become(ReplicationRole)}, but returns false instead of waiting for a long script. */
    public boolean tryBecome(ReplicationRole next) {
        ShardAccessor access = newAccess();
        access.mayBlock = false;
        try {
            become(next, access);
            return true;
        } catch (ShardBusyException heldByScript) {
            return false;
        }
    }

    private void become(ReplicationRole next, ShardAccessor access) {
        OperationWriter writer = new OperationWriter();
        try {
            long renewal = next == ReplicationRole.PRIMARY
                    ? TopicOperationCodec.encode(new TopicOperation.ResumeSessions(), writer)
                    : 0;
            access.batches().changeAll(() -> role.set(next), renewal);
        } finally {
            // The operation is in the writer's memory, which is released when the writer is unreachable.
            Reference.reachabilityFence(writer);
        }
        if (leadership() == null) {
            // A replica refuses their pops. A member of a cluster moves them to the next leader.
            waiters.wakeForKeys();
        }
        keyChanges.allChanged();
        servingListeners.forEach(each -> each.action().run());
    }

    /** Adds an action for when the role of the node or the placement of a shard has changed. It must not wait. */
    public void onServingChange(int shard, Runnable action) {
        servingListeners.add(new ServingListener(shard, action));
    }

    /** Adds an action that runs after each change of the role, before the next one. It must not wait. */
    public void onRoleChange(Runnable action) {
        onServingChange(-1, action);
    }

    /**
     * Applies the operations of a primary's record as one, and appends it to the log.
     *
     * @throws IllegalStateException if an operation does not fit the state, which is undefined then
     */
    public void replay(WalRecordBuilder record) {
        long set = 0;
        for (int i = 0; i < record.count(); i++) {
            set |= 1L << record.shard(i);
            long operation = record.operation(i);
            if (EncodedOperation.type(operation) == OperationType.DELETE
                    && EncodedOperation.has(operation, OperationFlags.EVICTED)) {
                evictedKeys.increment();
            }
        }
        replaying.take(set, false, true);
        try {
            replayed.replay(record, shard -> shards[shard], keyChanges.expiredFields);
            for (int i = 0; i < record.count(); i++) {
                keyChanges.applied(record.shard(i), record.operation(i));
            }
            long position = Objects.requireNonNull(log).appendReplayed(record);
            replayed.commit(repliesAwaitSync ? position : 0);
            for (long rest = set; rest != 0; rest &= rest - 1) {
                appended(Long.numberOfTrailingZeros(rest), position);
            }
        } catch (Throwable fault) {
            // The state is undefined: a part of the record may have been applied.
            throw fault(fault);
        } finally {
            replaying.release();
        }
        replayed.endBatch();
    }

    /** The address of the primary for clients, in the form HOST:PORT; null if this node is one, or if it is not known. */
    public @Nullable String primary() {
        return role.primary();
    }

    /** Sets the address that refused clients are redirected to, see {@link #primary}. */
    public void setPrimaryAddress(@Nullable String clientAddress) {
        role.follow(clientAddress);
    }

    /** Who leads the cluster; null without one. */
    public @Nullable LeaderTracker leadership() {
        return leadership;
    }

    /** Which shard groups serve which shards. */
    public ShardGroupTopology groups() {
        return groups;
    }

    /** Whether the leader of the cluster can know what this node does not know yet. */
    public boolean isBehindLeader() {
        return leadership != null && role.get() != ReplicationRole.PRIMARY;
    }

    /** Makes this node a member of a cluster, before clients are served. */
    public void joinCluster(LeaderTracker ofCluster) {
        leadership = ofCluster;
    }

    /** The replicas of this node; null if it can have none. */
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    /** Sets the replicas of this node, before clients are served. */
    public void setReplicas(ReplicaRegistry all) {
        replicas = all;
    }

    public NodeHistory history() {
        return history;
    }

    public KeyChangeNotifier keyChanges() {
        return keyChanges;
    }

    public LongScriptLocks longScriptLocks() {
        return longScriptLocks;
    }

    public void limit(TransactionSizeLimit limit) {
        transactionLimit = limit;
    }

    public StorageEngine engine() {
        return engine;
    }

    private void ready(int shard, DataTypeStore.Kind kind, byte[] name) {
        if (kind == DataTypeStore.Kind.RECORD) {
            groups.sharedTopics().recordChanged(shard, name);
            records.changed(name);
        } else if (kind == DataTypeStore.Kind.DATABASES) {
            waiters.wakeAll(shard);
        } else if (kind == DataTypeStore.Kind.SHARD) {
            groups.onPlacementChange(shard);
            servingListeners.stream()
                    .filter(each -> each.shard() == shard)
                    .forEach(each -> each.action().run());
            ShardPlacement placement = shards[shard].placement();
            if (placement.state() == ShardPlacement.State.AWAY || placement.isSuperseded()) {
                // Their next attempt tells them where it is.
                waiters.wakeAll(shard);
            }
        } else {
            waiters.ready(shard, shards[shard].selectedDatabase(), kind, name);
        }
    }

    private boolean hasReady(int index, byte[] queue) {
        Shard shard = shards[index];
        shard.visit();
        try {
            return shard.queues().hasReady(queue);
        } finally {
            shard.unlock();
        }
    }

    /** The clients that wait for a queue or a room. */
    public BlockedClientRegistry waiters() {
        return waiters;
    }

    /** Notifications of changed keys. */
    public KeyspaceNotificationQueue notifications() {
        return notifications;
    }

    /** The messages that live subscriptions hold. */
    public UnackedDeliveryTracker deliveries() {
        return deliveries;
    }

    /** The server's own data. */
    public SystemRecordService records() {
        return records;
    }

    /** Which features the data may use. */
    public FeatureLevel featureLevel() {
        return featureLevel;
    }

    /** Lets only the server write to a room. There is one such room. */
    public void reserveRoom(byte[] name) {
        serverRooms.reserve(name);
    }

    public InternalRoomRegistry serverRooms() {
        return serverRooms;
    }

    /** Whether only the server writes to a room. */
    boolean isReservedRoom(long name, int length) {
        return serverRooms.isReserved(name, length);
    }

    public boolean isReservedRoom(Bytes name) {
        return serverRooms.isReserved(name.toArray());
    }

    /** The connected clients. */
    public ClientRegistry clients() {
        return clients;
    }

    public DataMemoryBudget budget() {
        return budget;
    }

    /** The time of the state, which can differ from the wall clock. */
    public NodeClock time() {
        return time;
    }

    /** The wall clock. */
    public Clock clock() {
        return time.wall();
    }

    /** The number of evicted keys since the start; a replica counts those that its primary has evicted. */
    public long evictedKeys() {
        return evictedKeys.sum();
    }

    /** The log position up to which everything is synced; the maximum without a log. */
    public long synced() {
        return log == null ? Long.MAX_VALUE : log.synced();
    }

    /**
     * The operations after which a client can continue: those that were executed, in a cluster those that were
     * committed.
     */
    public ShardSequenceVector sequences() {
        ShardSequenceVector agreed = log == null ? null : log.sequences();
        return agreed != null ? agreed : ShardSequenceVector.applied(engine);
    }

    /**
     * Adds a listener that the log's writer calls after each fsync. It must only pass the call on to its own thread.
     */
    public void onSynced(FsyncListener listener) {
        if (log != null) {
            log.onSynced(listener);
        }
    }

    /** Sets an action that runs once, on any thread, when the node fails. */
    public void onFailure(Consumer<Throwable> action) {
        onFailure = action;
    }

    /** The reason why the node has failed, or null. */
    public @Nullable Throwable failure() {
        return failure.get();
    }

    /** Stops the node after a failure: nothing is acknowledged any more. */
    public SynapException fault(Throwable reason) {
        if (failure.compareAndSet(null, reason)) {
            role.fail();
            LOG.error("the node stops: {}", reason.getMessage(), reason);
            onFailure.accept(reason);
        }
        return new SynapException(ErrorCode.STORAGE_FAILED);
    }

    /** Whether the disk has space to log removals. */
    boolean takesRemovals() {
        return log == null || log.capacity() != LogCapacity.NONE;
    }

    /** The error for a client that wants to write: STORAGE_FAILED, READ_ONLY or STARTING; null if the node writes. */
    public @Nullable SynapException refusal() {
        return role.refusal();
    }

    /** @throws SynapException as {@link #refusal} */
    void ensureServing() {
        SynapException refusal = role.refusal();
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Whether the node may write. */
    boolean isServing() {
        return role.writes();
    }

    @Nullable
    WriteAheadLog log() {
        return log;
    }

    boolean repliesAwaitSync() {
        return repliesAwaitSync;
    }

    Shard shard(int index) {
        return shards[index];
    }

    /** The shard of an encoded operation's key. */
    Shard shardOf(long operation) {
        return shards[shardIndex(operation)];
    }

    static int shardIndex(long operation) {
        return HashSlots.shardOf(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
    }

    void appended(int shard, long position) {
        appendedPositions[shard * STRIDE] = position;
    }

    long appendedPosition(int shard) {
        return appendedPositions[shard * STRIDE];
    }
}
