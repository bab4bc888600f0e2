package io.synap.server.cluster.membership;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.membership.SettingsRpcs.WriteSettingsRequest;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.TimedValue;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated settings of a cluster, stored in one system record (an internal, Raft-replicated value). Thread-safe.
 * Any member sends its changes to the leader of shard group 1. The other groups pull the record from there, and each
 * member applies its own group's copy.
 *
 * <p>A direct change, for which a client is waiting, always overwrites the stored value. A pending change, which a
 * member applied locally within a transaction, overwrites only a value with an older timestamp.
 */
public final class ReplicatedSettingsStore {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedSettingsStore.class);
    private static final String RECORD = "settings";

    private final DataNode node;
    private final LiveSettings liveSettings;
    /** Serializes writes to the record. */
    private final ReentrantLock writeLock = new ReentrantLock();
    /** Detects write RPCs that a retry has superseded. Guarded by {@link #writeLock}. */
    private final RpcAttempts attempts;

    /** Applies the stored settings and their later changes, if the node belongs to a cluster. */
    public ReplicatedSettingsStore(DataNode node, LiveSettings liveSettings) {
        this.node = node;
        this.attempts = new RpcAttempts(node, "settings");
        this.liveSettings = liveSettings;
        if (node.leaderTracker() != null) {
            liveSettings.setClock(node.time().clientClock());
            node.records().onChange(this::onRecordChanged);
            onRecordChanged(RECORD);
        }
    }

    /** Registers the RPC handlers and starts replicating changes. */
    public void startReplicating(GlobalStateSync sync) {
        sync.rpc().registerHandler(SettingsRpcs.READ, callerValues -> handleRead(sync, callerValues));
        sync.rpc().registerHandler(SettingsRpcs.WRITE, this::handleWrite);
        sync.onPull(RECORD, SettingsRpcs.PULL, () -> pullFromFirstGroup(sync));
        sync.schedulePeriodic("pending settings", () -> {
            Map<String, TimedValue> pending = liveSettings.pendingChanges();
            if (!pending.isEmpty()) {
                commitOnFirstGroup(
                        sync, pending, /* direct= */ false, node.scheduler().nanoTime());
            }
        });
        liveSettings.setReplicator(changes -> {
            // An isolated copy of another group must not change the settings of its original's group 1.
            if (node.groups().recognition().isCopy() && !sync.isFirstGroup()) {
                liveSettings.applyLocally(changes);
                return CompletableFuture.completedFuture(null);
            }
            long beginNanos = node.scheduler().nanoTime();
            // The settings do not know their request, so this job reports its own outcome.
            RequestEffects effects = new RequestEffects();
            return sync.rpc().start(effects, _ -> {
                try {
                    commitOnFirstGroup(sync, liveSettings.withTimestamps(changes), /* direct= */ true, beginNanos);
                    return changes;
                } catch (InterruptedException e) {
                    throw effects.errorToReport(new SynapException(ErrorCode.SHUTTING_DOWN), /* isMember= */ true);
                } catch (SynapException e) {
                    throw effects.errorToReport(e, /* isMember= */ true);
                }
            });
        });
    }

    /** Commits changes, within a deadline that includes their time in the job queue. */
    private void commitOnFirstGroup(
            GlobalStateSync sync, Map<String, TimedValue> changes, boolean direct, long beginNanos)
            throws IOException, InterruptedException {
        long timeoutMillis =
                LeaderTracker.LEADER_WAIT_MILLIS_MAX - node.scheduler().millisSince(beginNanos);
        Supplier<RpcAttempt> attempt = RpcAttempt.newRequest();
        try {
            Map<String, TimedValue> committed = sync.rpc()
                    .callWithRetry(
                            () -> ShardGroupTopology.FIRST,
                            timeoutMillis,
                            SettingsRpcs.WRITE,
                            () -> new WriteSettingsRequest(direct, changes, attempt.get()));
            sync.notifyGroups(RECORD, SettingsRpcs.PULL);
            // Wait until the local record contains the committed values, so that merging them changes nothing. A
            // follower applies the commit a moment later, and its client must read its own write.
            awaitConditionOrTimeout(
                    LeaderTracker.STALENESS_MILLIS_MAX,
                    () -> storedValues().equals(mergeWithStored(committed, /* direct= */ false)));
            onRecordChanged(RECORD);
        } catch (SynapException e) {
            if (e.code() == ErrorCode.NO_LEADER) {
                // NO_LEADER would promise that nothing has changed, but an attempt that timed out can still reach the
                // leader.
                throw new SynapException(ErrorCode.LEADER_LOST, e.getMessage() + "; the change may still take effect");
            }
            throw e;
        }
    }

    private Map<String, TimedValue> handleWrite(WriteSettingsRequest request) throws IOException, InterruptedException {
        writeLock.lockInterruptibly();
        try {
            Map<String, TimedValue> values = mergeWithStored(request.changes(), request.isDirect());
            if (attempts.isSuperseded(request.attempt())) {
                throw new IOException("a later attempt of this change has arrived before");
            }
            store(values);
            return values;
        } catch (SynapException e) {
            if (node.role() != ReplicationRole.PRIMARY) {
                // The sender retries the RPC on the next leader.
                throw new IOException("this server has stepped down", e);
            }
            throw e;
        } finally {
            writeLock.unlock();
        }
    }

    /** Responds with the stored values. If they differ from the caller's, it first waits until they are committed. */
    private Map<String, TimedValue> handleRead(GlobalStateSync sync, Map<String, TimedValue> callerValues)
            throws IOException, InterruptedException {
        Map<String, TimedValue> values = storedValues();
        if (!values.equals(callerValues)) {
            sync.rpc().awaitCommitted();
        }
        return values;
    }

    private void pullFromFirstGroup(GlobalStateSync sync) throws IOException, InterruptedException {
        writeLock.lockInterruptibly();
        try {
            Map<String, TimedValue> localValues = storedValues();
            Map<String, TimedValue> firstGroupValues =
                    sync.rpc().call(ShardGroupTopology.FIRST, SettingsRpcs.READ, localValues);
            if (!firstGroupValues.equals(localValues)) {
                store(firstGroupValues);
            }
        } finally {
            writeLock.unlock();
        }
    }

    private void store(Map<String, TimedValue> values) throws IOException, InterruptedException {
        Bytes encoded = Bytes.of(SettingsRpcs.VALUES.encode(values));
        GlobalStateSync.await(node.records().put(RECORD, encoded, SystemRecordService.ANY_VERSION));
        LOG.info("the replicated settings are {}", values);
    }

    private synchronized void onRecordChanged(String name) {
        if (name.equals(RECORD)) {
            liveSettings.applyCommitted(storedValues());
        }
        notifyAll();
    }

    /**
     * Returns the stored values with the changes applied. A winning change gets a timestamp after that of the value it
     * replaces.
     */
    private Map<String, TimedValue> mergeWithStored(Map<String, TimedValue> changes, boolean direct) {
        Map<String, TimedValue> values = new TreeMap<>(storedValues());
        changes.forEach((path, change) ->
                values.merge(path, change, (old, next) -> direct || next.isAfter(old) ? next.replacing(old) : old));
        return values;
    }

    private Map<String, TimedValue> storedValues() {
        SystemRecordState record = node.records().get(RECORD);
        try {
            return record == null
                    ? Map.of()
                    : SettingsRpcs.VALUES.decode(record.value().toArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until a condition on the system records holds, or the timeout expires. */
    private synchronized void awaitConditionOrTimeout(long timeoutMillis, BooleanSupplier condition)
            throws InterruptedException {
        Deadline deadline = node.scheduler().deadline(Duration.ofMillis(timeoutMillis));
        while (!condition.getAsBoolean() && !deadline.isExpired()) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
        }
    }
}
