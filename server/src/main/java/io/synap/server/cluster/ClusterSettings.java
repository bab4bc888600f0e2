package io.synap.server.cluster;

import io.synap.engine.record.RecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.config.LiveSettings;
import io.synap.server.node.FeatureLevel;
import io.synap.server.node.Groups;
import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import io.synap.server.node.Records;
import io.synap.server.node.Role;
import io.synap.server.shards.GroupClient.Body;
import io.synap.server.shards.StateSync;
import io.synap.server.shards.Wire;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated settings of a cluster, stored in one record. Thread-safe. Any member sends its changes to the leader of group 1, and each
 * member applies the record of its own group.
 */
public final class ClusterSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSettings.class);
    private static final String RECORD = "settings";
    private static final String READ = "read settings";
    private static final String WRITE = "write settings";
    /** The first leader of a cluster raises the feature level within this time. */
    private static final long LEVEL_MILLIS_MAX = 1000;

    private final Node node;
    private final LiveSettings live;
    /** Orders the changes that this member sends. */
    private final ReentrantLock sending = new ReentrantLock();
    /** Orders the writes of the record. */
    private final ReentrantLock writing = new ReentrantLock();

    /** Applies the stored settings and their later changes, if the node belongs to a cluster. */
    public ClusterSettings(Node node, LiveSettings live) {
        this.node = node;
        this.live = live;
        if (node.leadership() != null) {
            node.records().onChange(this::recordChanged);
            apply(Map.of());
        }
    }

    /** Starts to commit changes. */
    public void connect(StateSync sync) {
        sync.rpc().on(READ, in -> answerRead(sync, in));
        sync.rpc().on(WRITE, in -> answerWrite(sync, in));
        sync.onPull(RECORD, () -> pull(sync));
        sync.repeat("pending settings", () -> {
            if (sync.isEnabled() && !live.pending().isEmpty() && !send(sync, Map.of())) {
                throw new SynapException(ErrorCode.FEATURE_NOT_READY);
            }
        });
        live.replicateBy(changes -> sync.rpc().start(_ -> commit(sync, changes)));
    }

    private boolean commit(StateSync sync, Map<String, String> changes) throws InterruptedException {
        boolean committed = (sync.isFirstGroup() || sync.isEnabled()) && send(sync, changes);
        if (!committed) {
            LOG.warn(
                    "{} holds only on this member until the cluster has feature level {}",
                    changes,
                    FeatureLevel.SHARED_STATE);
        }
        return committed;
    }

    /** Commits the pending changes and these. Returns false if group 1 lacks the feature level. */
    private boolean send(StateSync sync, Map<String, String> changes) throws InterruptedException {
        sending.lockInterruptibly();
        try {
            Map<String, String> pending = live.pending();
            Map<String, String> all = new TreeMap<>(pending);
            all.putAll(changes);
            var _ = sync.askFirst(WRITE, out -> Wire.write(out, all));
            sync.notifyGroups(RECORD);
            // A follower applies the commit a moment later, and its client must read its own write.
            await(Leadership.AGE_MILLIS_MAX, () -> stored().equals(storedWith(all)));
            apply(pending);
            return true;
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.FEATURE_NOT_READY || refused.code() == ErrorCode.NOT_SUPPORTED) {
                return false;
            }
            throw refused;
        } finally {
            sending.unlock();
        }
    }

    private Body answerWrite(StateSync sync, DataInputStream in) throws IOException, InterruptedException {
        await(LEVEL_MILLIS_MAX, sync::isEnabled);
        node.featureLevel().use(FeatureLevel.SHARED_STATE, true);
        writing.lockInterruptibly();
        try {
            store(storedWith(Wire.texts(in)));
            return Body.NONE;
        } catch (SynapException refused) {
            if (node.role() != Role.PRIMARY) {
                // The sender repeats the RPC at the next leader.
                throw new IOException("this server has stepped down", refused);
            }
            throw refused;
        } finally {
            writing.unlock();
        }
    }

    private Body answerRead(StateSync sync, DataInputStream in) throws IOException, InterruptedException {
        Map<String, String> values = stored();
        if (!values.equals(Wire.texts(in))) {
            sync.rpc().confirm();
        }
        return out -> Wire.write(out, values);
    }

    private void pull(StateSync sync) throws IOException, InterruptedException {
        writing.lockInterruptibly();
        try {
            Map<String, String> own = stored();
            Map<String, String> first = Wire.texts(sync.rpc().ask(Groups.FIRST, READ, out -> Wire.write(out, own)));
            if (!first.equals(own)) {
                store(first);
            }
        } finally {
            writing.unlock();
        }
    }

    private void store(Map<String, String> values) throws IOException, InterruptedException {
        Bytes encoded = Bytes.of(Wire.bytes(out -> Wire.write(out, values)));
        StateSync.await(node.records().put(RECORD, encoded, Records.ANY_VERSION));
        LOG.info("the replicated settings are {}", values);
    }

    private synchronized void recordChanged(String name) {
        if (name.equals(RECORD)) {
            apply(Map.of());
        }
        notifyAll();
    }

    private synchronized void apply(Map<String, String> settled) {
        live.committed(stored(), settled);
    }

    private Map<String, String> storedWith(Map<String, String> changes) {
        Map<String, String> values = new TreeMap<>(stored());
        values.putAll(changes);
        values.values().removeIf(String::isEmpty);
        return values;
    }

    private Map<String, String> stored() {
        RecordState record = node.records().get(RECORD);
        try {
            return record == null
                    ? Map.of()
                    : Wire.texts(new DataInputStream(
                            new ByteArrayInputStream(record.value().toArray())));
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    /** Returns when a condition on the records holds, or the time is over. */
    private synchronized void await(long millis, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!condition.getAsBoolean() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
    }
}
