package io.synap.server.cluster.membership;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.TimedValue;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated settings of a cluster, stored in one record. Thread-safe. Any member sends its changes to the leader of group 1, and each
 * member applies the record of its own group. A direct change always wins; a pending one only against an earlier value.
 */
public final class ReplicatedSettingsStore {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedSettingsStore.class);
    private static final String RECORD = "settings";
    private static final String READ = "read settings";
    private static final String WRITE = "write settings";
    /** The first leader of a cluster raises the feature level within this time. */
    private static final long LEVEL_MILLIS_MAX = 1000;

    /** Finds the policies of {@link FeatureLevel#EVICTION_POLICIES} in every spelling. */
    private static final Pattern LATER_POLICIES = Pattern.compile("(?i)volatile.l[rf]u|random");

    private final DataNode node;
    private final LiveSettings live;
    /** Orders the writes of the record. */
    private final ReentrantLock writing = new ReentrantLock();
    /** Guarded by {@link #writing}. */
    private final RpcAttempts attempts;

    /** Applies the stored settings and their later changes, if the node belongs to a cluster. */
    public ReplicatedSettingsStore(DataNode node, LiveSettings live) {
        this.node = node;
        this.attempts = new RpcAttempts(node, "settings");
        this.live = live;
        if (node.leadership() != null) {
            live.timeBy(node.time().wall());
            node.records().onChange(this::recordChanged);
            recordChanged(RECORD);
        }
    }

    /** Starts to commit changes. */
    public void connect(GlobalStateSync sync) {
        sync.rpc().on(READ, in -> handleRead(sync, in));
        sync.rpc().on(WRITE, in -> handleWrite(sync, in));
        sync.onPull(RECORD, () -> pull(sync));
        sync.repeat("pending settings", () -> {
            Map<String, TimedValue> pending = live.pending();
            if (sync.isEnabled() && !pending.isEmpty() && !send(sync, pending, false, System.nanoTime())) {
                throw new SynapException(ErrorCode.FEATURE_NOT_READY);
            }
        });
        live.replicateBy(changes -> {
            long beginNanos = System.nanoTime();
            return sync.rpc().start(_ -> commit(sync, changes, beginNanos));
        });
    }

    private boolean commit(GlobalStateSync sync, Map<String, String> changes, long beginNanos)
            throws IOException, InterruptedException {
        boolean committed =
                (sync.isFirstGroup() || sync.isEnabled()) && send(sync, live.timed(changes), true, beginNanos);
        if (!committed) {
            LOG.warn(
                    "{} holds only on this member until the cluster has feature level {}",
                    changes,
                    levelOf(live.timed(changes)));
        }
        return committed;
    }

    /** Commits changes, within a deadline that includes their time in the job queue. Returns false if a group lacks the feature level. */
    private boolean send(GlobalStateSync sync, Map<String, TimedValue> changes, boolean direct, long beginNanos)
            throws IOException, InterruptedException {
        int level = levelOf(changes);
        if (level > FeatureLevel.SHARED_STATE) {
            await(LEVEL_MILLIS_MAX, () -> node.featureLevel().allows(level));
            if (!node.featureLevel().allows(level) || !node.groups().othersAllow(level)) {
                return false;
            }
        }
        long millis = LeaderTracker.WAIT_MILLIS_MAX - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos);
        Supplier<byte[]> attempt = RpcAttempts.newRequest();
        try {
            Map<String, TimedValue> committed =
                    read(sync.rpc().callWithRetry(() -> ShardGroupTopology.FIRST, millis, WRITE, out -> {
                        out.writeBoolean(direct);
                        write(out, changes);
                        out.write(attempt.get());
                    }));
            sync.notifyGroups(RECORD);
            // A follower applies the commit a moment later, and its client must read its own write.
            await(LeaderTracker.AGE_MILLIS_MAX, () -> stored().equals(storedWith(committed, false)));
            recordChanged(RECORD);
            return true;
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.FEATURE_NOT_READY || refused.code() == ErrorCode.NOT_SUPPORTED) {
                return false;
            }
            if (refused.code() == ErrorCode.NO_LEADER) {
                // NO_LEADER would say that nothing has changed, but an attempt without a response can still arrive.
                throw new SynapException(
                        ErrorCode.LEADER_LOST, refused.getMessage() + "; the change may still take effect");
            }
            throw refused;
        }
    }

    /** A member fails on a committed value that its version cannot parse. */
    private static int levelOf(Map<String, TimedValue> changes) {
        String policy = changes.getOrDefault("memory.policy", TimedValue.NONE).text();
        return LATER_POLICIES.matcher(policy).find() ? FeatureLevel.EVICTION_POLICIES : FeatureLevel.SHARED_STATE;
    }

    private Body handleWrite(GlobalStateSync sync, DataInputStream in) throws IOException, InterruptedException {
        await(LEVEL_MILLIS_MAX, sync::isEnabled);
        node.featureLevel().use(FeatureLevel.SHARED_STATE, true);
        writing.lockInterruptibly();
        try {
            boolean direct = in.readBoolean();
            Map<String, TimedValue> values = storedWith(read(in), direct);
            if (attempts.isSuperseded(in)) {
                throw new IOException("a later attempt of this change has arrived before");
            }
            store(values);
            return out -> write(out, values);
        } catch (SynapException refused) {
            if (node.role() != ReplicationRole.PRIMARY) {
                // The sender repeats the RPC at the next leader.
                throw new IOException("this server has stepped down", refused);
            }
            throw refused;
        } finally {
            writing.unlock();
        }
    }

    private Body handleRead(GlobalStateSync sync, DataInputStream in) throws IOException, InterruptedException {
        Map<String, TimedValue> values = stored();
        if (!values.equals(read(in))) {
            sync.rpc().awaitCommitted();
        }
        return out -> write(out, values);
    }

    private void pull(GlobalStateSync sync) throws IOException, InterruptedException {
        writing.lockInterruptibly();
        try {
            Map<String, TimedValue> own = stored();
            Map<String, TimedValue> first =
                    read(sync.rpc().call(ShardGroupTopology.FIRST, READ, out -> write(out, own)));
            if (!first.equals(own)) {
                store(first);
            }
        } finally {
            writing.unlock();
        }
    }

    private void store(Map<String, TimedValue> values) throws IOException, InterruptedException {
        Bytes encoded = Bytes.of(ShardGroupRpcCodec.bytes(out -> write(out, values)));
        GlobalStateSync.await(node.records().put(RECORD, encoded, SystemRecordService.ANY_VERSION));
        LOG.info("the replicated settings are {}", values);
    }

    private synchronized void recordChanged(String name) {
        if (name.equals(RECORD)) {
            live.committed(stored());
        }
        notifyAll();
    }

    private Map<String, TimedValue> storedWith(Map<String, TimedValue> changes, boolean direct) {
        Map<String, TimedValue> values = new TreeMap<>(stored());
        changes.forEach((path, change) ->
                values.merge(path, change, (old, next) -> direct || next.isAfter(old) ? next.replacing(old) : old));
        return values;
    }

    private Map<String, TimedValue> stored() {
        SystemRecordState record = node.records().get(RECORD);
        try {
            return record == null
                    ? Map.of()
                    : read(new DataInputStream(
                            new ByteArrayInputStream(record.value().toArray())));
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    private static void write(DataOutputStream out, Map<String, TimedValue> values) throws IOException {
        out.writeInt(values.size());
        for (var each : values.entrySet()) {
            ShardGroupRpcCodec.write(out, each.getKey());
            ShardGroupRpcCodec.write(out, each.getValue().text());
            out.writeLong(each.getValue().millis());
        }
    }

    private static Map<String, TimedValue> read(DataInputStream in) throws IOException {
        Map<String, TimedValue> values = new TreeMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            values.put(ShardGroupRpcCodec.text(in), new TimedValue(ShardGroupRpcCodec.text(in), in.readLong()));
        }
        return values;
    }

    /** Returns when a condition on the records holds, or the time is over. */
    private synchronized void await(long millis, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!condition.getAsBoolean() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
    }
}
