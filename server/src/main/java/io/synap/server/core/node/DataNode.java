package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperationCodec;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.LogPositionListener;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.metrics.ChartHistory;
import io.synap.server.core.notify.KeyspaceNotificationQueue;
import io.synap.server.core.notify.KeyspaceNotificationRecorder;
import io.synap.server.core.security.AuditLog;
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

/**
 * The data plane of one server. It joins the {@link StorageEngine} with the write-ahead log, the memory budget, the
 * clock and the replication role, and holds node-wide registries such as that of blocked clients.
 *
 * <p>Thread-safe. Each thread reads and writes data through its own {@link ShardAccessor} from {@link #newAccessor}. Data
 * changes in one of two ways, depending on the {@link ReplicationRole}:
 *
 * <ul>
 *   <li>On a primary or cluster leader, an accessor admits a write, locks the shard, applies the operation, and appends
 *       it to the log before it unlocks. A shard's log order is therefore its execution order.
 *   <li>A replica or follower refuses client writes, and applies the primary's records through {@link #replay}.
 * </ul>
 *
 * <p>A write is visible in memory before it is durable. The node therefore tracks the last log position of each shard.
 * Replies are held until {@link #committedPosition} reaches that position. A
 * role change locks all shards, so no operation spans two roles.
 *
 * <p>The node is fail-stop. If applying or logging an operation fails, memory and log may differ, so {@link #failStop}
 * makes all further writes fail with STORAGE_FAILED and runs the failure action.
 */
public final class DataNode {
    private static final Logger LOG = LoggerFactory.getLogger(DataNode.class);
    /** The distance between entries of {@link #appendedPositions}: one cache line, to avoid false sharing. */
    private static final int POSITION_STRIDE = 8;

    final ServerIdleDetector idleDetector = new ServerIdleDetector();

    private final StorageEngine engine;
    private final ShardGroupTopology groups;
    private final LongScriptLocks longScriptLocks;
    volatile TransactionSizeLimit transactionLimit = TransactionSizeLimit.DEFAULT;

    private final KeyChangeNotifier keyChanges = new KeyChangeNotifier();
    private final ShardTransactionLocks replayLocks;
    private final @Nullable WriteAheadLog log;
    private final DataMemoryBudget budget;
    private final NodeClock time;
    private final ClusterScheduler scheduler;
    private final RandomGenerator random;
    private final LongAdder evictedKeys = new LongAdder();
    private final Shard[] shards = new Shard[HashSlots.SHARDS];
    private final BlockedClientRegistry waiters = new BlockedClientRegistry(this::hasReadyMessage);
    private final KeyspaceNotificationQueue notifications = new KeyspaceNotificationQueue();
    /** Records the keyspace notifications of {@link #replay}. */
    private final KeyspaceNotificationRecorder replayNotifications = new KeyspaceNotificationRecorder(notifications);

    private final UnackedDeliveryTracker deliveries = new UnackedDeliveryTracker();
    private final ClientRegistry clients = new ClientRegistry();
    private final ChartHistory charts = new ChartHistory(System::nanoTime);
    private final SystemRecordService records = new SystemRecordService(this);
    private final FeatureLevel featureLevel = new FeatureLevel(records);
    private final NodeHistory history = new NodeHistory(this);
    private final NodeRoleState role = new NodeRoleState();
    /** The last log position of each shard; written under the shard's lock. */
    private final long[] appendedPositions = new long[HashSlots.SHARDS * POSITION_STRIDE];

    private final List<RoleOrPlacementListener> roleOrPlacementListeners = new CopyOnWriteArrayList<>();

    private record RoleOrPlacementListener(int shard, Runnable action) {}

    private volatile @Nullable ReplicaRegistry replicas;
    private volatile @Nullable LeaderTracker leadership;
    private final InternalRoomRegistry internalRooms;
    private volatile AuditLog auditLog = AuditLog.NONE;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile Consumer<Throwable> onFailure = reason -> {};

    /**
     * A node with a recovered state.
     *
     * @param log null without persistence
     */
    public DataNode(
            StorageEngine engine,
            @Nullable WriteAheadLog log,
            DataMemoryBudget budget,
            NodeClock time,
            RandomGenerator random,
            ClusterScheduler scheduler) {
        this.scheduler = scheduler;
        this.engine = engine;
        this.groups = new ShardGroupTopology(engine, featureLevel::get, scheduler::nanoTime);
        this.internalRooms = new InternalRoomRegistry(engine, groups.sharedTopics());
        this.longScriptLocks = new LongScriptLocks();
        this.replayLocks = new ShardTransactionLocks(this);
        this.log = log;
        this.budget = budget;
        this.time = time;
        this.random = random;
        for (int i = 0; i < shards.length; i++) {
            shards[i] = engine.shard(i);
        }
        engine.setReadinessListener(this::onEngineNotification);
    }

    /** Creates a node with its own scheduler, for a clock that is never adjusted. */
    public DataNode(
            StorageEngine engine,
            @Nullable WriteAheadLog log,
            DataMemoryBudget budget,
            Clock clock,
            RandomGenerator random) {
        this(engine, log, budget, NodeClock.of(clock), random, ClusterScheduler.system());
    }

    /** Creates an accessor, to be used by one thread only. */
    public synchronized ShardAccessor newAccessor() {
        RandomGenerator accessorRandom = newRandom();
        return new ShardAccessor(
                this, new WriteAdmissionControl(this, new KeyEvictor(this, accessorRandom, evictedKeys)));
    }

    /**
     * Creates an accessor that only reads metrics. It does not wait for a script that holds a shard, and may see the
     * script's partial writes.
     */
    public ShardAccessor newMetricsAccessor() {
        ShardAccessor access = newAccessor();
        access.isMetricsReader = true;
        return access;
    }

    /** A random generator for the calling thread only, seeded by that of the node. */
    public synchronized RandomGenerator newRandom() {
        return new SplittableRandom(random.nextLong());
    }

    /** The role of the node. A node is a primary until {@link #changeRole} says otherwise. */
    public ReplicationRole role() {
        return role.get();
    }

    /**
     * Changes the role between two operations; when it returns, no operation of the earlier role is in flight. The
     * first call sets the initial role, and must come before clients are served and before {@link ExpirySweeper}
     * starts. {@link NodeRoleState} defines the allowed transitions. It can block, so do not call it on an event loop.
     *
     * <p>A node that becomes a primary renews the sessions of topic consumers, because it has not received their
     * heartbeats.
     *
     * @throws IllegalStateException if the node cannot take this role
     */
    public void changeRole(ReplicationRole next) {
        changeRole(next, newAccessor(), /* levelToLog= */ 0);
    }

    /**
     * Makes the node a primary, as {@link #changeRole(ReplicationRole)} does. If its record has a lower
     * {@linkplain FeatureLevel feature level} than this one, the node logs this one before any other write.
     */
    public void becomePrimary(int level) {
        changeRole(ReplicationRole.PRIMARY, newAccessor(), featureLevel.recorded() < level ? level : 0);
    }

    /** As {@link #changeRole(ReplicationRole)}, but returns false instead of waiting for a long script. */
    public boolean tryChangeRole(ReplicationRole next) {
        ShardAccessor access = newAccessor();
        access.mayBlock = false;
        try {
            changeRole(next, access, /* levelToLog= */ 0);
            return true;
        } catch (ShardBusyException e) {
            return false;
        }
    }

    private void changeRole(ReplicationRole next, ShardAccessor access, int levelToLog) {
        Runnable change = () -> {
            role.set(next);
            if (levelToLog != 0) {
                FeatureLevel.logRecord(levelToLog, access);
            }
        };
        OperationWriter writer = new OperationWriter();
        try {
            long resumeSessionsOperation = next == ReplicationRole.PRIMARY
                    ? TopicOperationCodec.encode(new TopicOperation.ResumeSessions(), writer)
                    : 0;
            access.batches().runWithAllShardsLocked(change, resumeSessionsOperation);
        } finally {
            // The operation is in the writer's memory, which is released when the writer is unreachable.
            Reference.reachabilityFence(writer);
        }
        if (leaderTracker() == null) {
            // Wake blocked pops, so that a node that became a replica refuses them. A cluster member forwards them to
            // the next leader instead.
            waiters.wakeKeyWaiters();
        }
        keyChanges.allChanged();
        roleOrPlacementListeners.forEach(listener -> listener.action().run());
    }

    /**
     * Adds a listener for changes of the node's role or of the shard's placement (its owning shard group and migration
     * state). The listener must not block.
     */
    public void onRoleOrPlacementChange(int shard, Runnable action) {
        roleOrPlacementListeners.add(new RoleOrPlacementListener(shard, action));
    }

    /** Adds a listener that runs after each role change, before the next one. It must not block. */
    public void onRoleChange(Runnable action) {
        // -1 matches no shard, so only role changes trigger the listener.
        onRoleOrPlacementChange(-1, action);
    }

    /**
     * Applies the operations of a replicated record atomically, and appends the record to the log.
     *
     * @throws SynapException STORAGE_FAILED if an operation does not apply; the state is then undefined, and the node
     *     stops
     */
    public void replay(WalRecordBuilder record) {
        long shardMask = 0;
        for (int i = 0; i < record.count(); i++) {
            shardMask |= 1L << record.shard(i);
            long operation = record.operation(i);
            if (EncodedOperation.type(operation) == OperationType.DELETE
                    && EncodedOperation.hasFlag(operation, OperationFlags.EVICTED)) {
                evictedKeys.increment();
            }
        }
        replayLocks.acquire(shardMask, /* mayExpand= */ false, /* mayBlock= */ true);
        try {
            // This applies the operations to their shards, and records their keyspace notifications.
            replayNotifications.replay(record, shard -> shards[shard], keyChanges.expiredFields);
            for (int i = 0; i < record.count(); i++) {
                keyChanges.onApplied(record.shard(i), record.operation(i));
            }
            long position = Objects.requireNonNull(log).appendReplayed(record);
            replayNotifications.enqueueBuffered(position);
            for (long remaining = shardMask; remaining != 0; remaining &= remaining - 1) {
                setAppendedPosition(Long.numberOfTrailingZeros(remaining), position);
            }
        } catch (Throwable e) {
            // The state is undefined: a part of the record may have been applied.
            throw failStop(e);
        } finally {
            replayLocks.release();
        }
        replayNotifications.endBatch();
    }

    /** The primary's client address as HOST:PORT; null if this node is the primary, or if the address is unknown. */
    public @Nullable String primaryAddress() {
        return role.primary();
    }

    /** Sets the address that refused clients are redirected to, see {@link #primaryAddress}. */
    public void setPrimaryAddress(@Nullable String clientAddress) {
        role.setPrimary(clientAddress);
    }

    /** The tracker of the cluster's leader; null if this node is not a cluster member. */
    public @Nullable LeaderTracker leaderTracker() {
        return leadership;
    }

    /** Which shard groups serve which shards. */
    public ShardGroupTopology groups() {
        return groups;
    }

    /** Whether this node is a cluster member that is not the leader, so its data may be stale. */
    public boolean isNonLeaderMember() {
        return leadership != null && role.get() != ReplicationRole.PRIMARY;
    }

    /** Makes this node a member of a cluster, before clients are served. */
    public void setLeaderTracker(LeaderTracker leaderTracker) {
        leadership = leaderTracker;
    }

    /** The replicas of this node; null if it can have none. */
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    /** Sets the replicas of this node, before clients are served. */
    public void setReplicas(ReplicaRegistry registry) {
        replicas = registry;
    }

    /** Returns the manager of tiered storage, which moves old stream events to disk. */
    public NodeHistory history() {
        return history;
    }

    public KeyChangeNotifier keyChanges() {
        return keyChanges;
    }

    public LongScriptLocks longScriptLocks() {
        return longScriptLocks;
    }

    public void setTransactionLimit(TransactionSizeLimit limit) {
        transactionLimit = limit;
    }

    public StorageEngine engine() {
        return engine;
    }

    /**
     * Dispatches a notification from the engine: a system record has changed, databases were replaced, a shard's
     * placement has changed, or a queue, room or key has data for blocked clients.
     */
    private void onEngineNotification(int shard, DataTypeStore.Kind kind, byte[] name) {
        if (kind == DataTypeStore.Kind.RECORD) {
            groups.sharedTopics().recordChanged(shard, name);
            records.onRecordChanged(name);
        } else if (kind == DataTypeStore.Kind.DATABASES) {
            waiters.wakeAll(shard);
        } else if (kind == DataTypeStore.Kind.SHARD) {
            groups.onPlacementChange(shard);
            roleOrPlacementListeners.stream()
                    .filter(listener -> listener.shard() == shard)
                    .forEach(listener -> listener.action().run());
            ShardPlacement placement = shards[shard].placement();
            if (!placement.isOwned()) {
                // The shard has migrated away, or another group has taken it over. Wake the blocked clients, so that
                // their next attempt is redirected to the owner. A shard that returns before its migration is
                // confirmed skips AWAY, so ARRIVING counts too.
                waiters.wakeAll(shard);
            }
        } else {
            waiters.onDataReady(shard, shards[shard].selectedDatabase(), kind, name);
        }
    }

    private boolean hasReadyMessage(int index, byte[] queue) {
        Shard shard = shards[index];
        shard.lockForInspection();
        try {
            return shard.queues().hasReady(queue);
        } finally {
            shard.unlock();
        }
    }

    /** The clients that are blocked on a queue, room or key. */
    public BlockedClientRegistry waiters() {
        return waiters;
    }

    /** Notifications of changed keys. */
    public KeyspaceNotificationQueue notifications() {
        return notifications;
    }

    /** The messages that were delivered to subscriptions and are not yet acknowledged. */
    public UnackedDeliveryTracker deliveries() {
        return deliveries;
    }

    /** The system records, such as users. */
    public SystemRecordService records() {
        return records;
    }

    /** Which features the data may use. */
    public FeatureLevel featureLevel() {
        return featureLevel;
    }

    /** Sets the audit log, and makes its room read-only for clients. */
    public void setAuditLog(AuditLog log, byte[] room) {
        internalRooms.reserve(room);
        auditLog = log;
    }

    public AuditLog auditLog() {
        return auditLog;
    }

    public InternalRoomRegistry internalRooms() {
        return internalRooms;
    }

    /** Whether the room (stream) is read-only for clients. The name is given by its native address and length. */
    boolean isReservedRoom(long name, int length) {
        return internalRooms.isReserved(name, length);
    }

    public boolean isReservedRoom(Bytes name) {
        return internalRooms.isReserved(name.toArray());
    }

    /** The connected clients. */
    public ChartHistory charts() {
        return charts;
    }

    public ClientRegistry clients() {
        return clients;
    }

    public DataMemoryBudget budget() {
        return budget;
    }

    /** The monotonic clock of the engine, which can differ from the wall clock. */
    public NodeClock time() {
        return time;
    }

    /** The clock, background tasks and retries of cluster code. The server closes it at shutdown. */
    public ClusterScheduler scheduler() {
        return scheduler;
    }

    /** The wall clock. */
    public Clock wallClock() {
        return time.clientClock();
    }

    /** The number of evicted keys since the start; a replica counts those that its primary has evicted. */
    public long evictedKeys() {
        return evictedKeys.sum();
    }

    /** The log position up to which clients may see everything; the maximum without a log. */
    public long committedPosition() {
        return log == null ? Long.MAX_VALUE : log.committed();
    }

    /** Whether output that waits for this {@linkplain AwaitedPositions awaited position} may be sent. */
    public boolean hasReached(long awaited) {
        return AwaitedPositions.needsFsync(awaited)
                ? AwaitedPositions.logPosition(awaited) <= syncedPosition()
                : awaited <= committedPosition();
    }

    /** Requests an fsync of everything that is appended, whatever the policy. */
    public void requestSync() {
        if (log != null) {
            log.requestSync();
        }
    }

    /** The log position up to which everything is synced; the maximum without a log. */
    public long syncedPosition() {
        return log == null ? Long.MAX_VALUE : log.synced();
    }

    /**
     * Returns the per-shard write sequence numbers from which a change feed client can resume: the applied ones, or in
     * a cluster the committed ones.
     */
    public ShardSequenceVector resumableSequences() {
        ShardSequenceVector committed = log == null ? null : log.sequences();
        return committed != null ? committed : ShardSequenceVector.applied(engine);
    }

    /**
     * Adds a listener that the log writer calls after each fsync. The listener must only hand the notification over to
     * its own thread.
     */
    public void onSynced(LogPositionListener listener) {
        if (log != null) {
            log.onSynced(listener);
        }
    }

    /** As {@link #onSynced}, for {@link #committedPosition}. An event loop may call the listener too. */
    public void onCommitted(LogPositionListener listener) {
        if (log != null) {
            log.onCommitted(listener);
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

    /**
     * Stops the node after a storage failure, so that nothing more is acknowledged. Returns the STORAGE_FAILED error to
     * throw.
     */
    public SynapException failStop(Throwable reason) {
        if (failure.compareAndSet(null, reason)) {
            role.fail();
            LOG.error("the node stops: {}", reason.getMessage(), reason);
            onFailure.accept(reason);
        }
        return new SynapException(ErrorCode.STORAGE_FAILED);
    }

    /** Whether the disk has space to log removals. */
    boolean canLogRemovals() {
        return log == null || log.capacity() != LogCapacity.NONE;
    }

    /**
     * The error with which writes are refused: STORAGE_FAILED, READ_ONLY or STARTING; null if the node accepts writes.
     */
    public @Nullable SynapException writeRefusal() {
        return role.refusal();
    }

    /** @throws SynapException as {@link #writeRefusal} */
    void requireWritableRole() {
        SynapException refusal = role.refusal();
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Whether the node may write. */
    boolean acceptsWrites() {
        return role.acceptsWrites();
    }

    @Nullable
    WriteAheadLog log() {
        return log;
    }

    Shard shard(int index) {
        return shards[index];
    }

    /** The shard of an encoded operation's key. */
    Shard shardOf(long operation) {
        return shards[shardIndex(operation)];
    }

    static int shardIndex(long operation) {
        return HashSlots.shardOf(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
    }

    void setAppendedPosition(int shard, long position) {
        appendedPositions[shard * POSITION_STRIDE] = position;
    }

    long appendedPosition(int shard) {
        return appendedPositions[shard * POSITION_STRIDE];
    }
}
