package io.synap.server.data.topic;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.SystemRecordOperation;
import io.synap.server.cluster.sharding.ColocationRules;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopic.State;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.data.topic.SharedTopicCopyStore.Copies;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, shares and deletes topics across shard groups, one change at a time, on the leader of group 1. Thread-safe.
 *
 * <p>A change begins when group 1 has committed the topic's {@link State}, and is never rolled back. Every group then gets
 * that state; the shards create or delete their parts; and every group gets the result. Each step can be repeated, so
 * the next request, or the background thread of any later leader, completes an interrupted change.
 *
 * <p>Any group can have been restored from a backup. So group 1 adopts the active topics that it does not know, and the
 * missing parts of active topics are created again. A topic for which any group has a tombstone is deleted again.
 */
public final class SharedTopicCoordinator {
    static final String CREATE = "create topic";
    static final String DELETE = "delete topic";

    private static final Logger LOG = LoggerFactory.getLogger(SharedTopicCoordinator.class);
    private static final long RETRY_MILLIS = 500;

    /** Below the timeout of an RPC. */
    private static final long LOCK_SECONDS_MAX = 3;

    /** The topics in one RPC. */
    private static final int PAGE_TOPICS = 256;

    /** Half of the limit of all system records, so that accounts can still be created. */
    private static final long BYTES_MAX = 8L << 20;

    private static final int TOPIC_OVERHEAD_BYTES = 256;

    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;
    private final ShardGroupTopology groups;
    private final SharedTopicTable table;
    private final SharedTopicCopyStore store;
    private final RpcAttempts attempts;
    private final ReentrantLock lock = new ReentrantLock();

    /** Guarded by the lock. */
    private final RandomGenerator random;

    /** Released when the background thread can have work. */
    private final Semaphore changed = new Semaphore(0);

    /** The acknowledged copies of each other group. An entry is removed when it may be outdated. */
    private final Map<Integer, Copies> confirmed = new ConcurrentHashMap<>();

    /** Whether a group can have been restored or lost since all active topics were found complete. */
    private final AtomicBoolean needsRepair = new AtomicBoolean(true);

    /** The last one that was logged. Confined to the background thread. */
    private String failure = "";

    private SharedTopicCoordinator(ShardGroupRpcClient rpcClient) {
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
        this.groups = node.groups();
        this.table = groups.sharedTopics();
        this.random = node.newRandom();
        this.store = new SharedTopicCopyStore(rpcClient);
        this.attempts = new RpcAttempts(node, "topics");
    }

    /** Registers this member's handlers for all RPCs about topics, and starts the background thread. */
    public static void connect(ShardGroupRpcClient rpcClient, TopicLimits limits) {
        SharedTopicCoordinator coordinator = new SharedTopicCoordinator(rpcClient);
        coordinator.store.serve();
        TopicPartExecutor.serve(rpcClient, limits, coordinator.store);
        RemotePartitionStats.serve(rpcClient);
        coordinator.on(CREATE, in -> {
            SharedTopic wanted = SharedTopic.read(in);
            return () -> coordinator.create(wanted);
        });
        coordinator.on(DELETE, in -> {
            Bytes name = Bytes.of(ShardGroupRpcCodec.bytes(in));
            long id = in.readLong();
            boolean isRepeat = in.readBoolean();
            return () -> coordinator.delete(name, id, isRepeat);
        });
        coordinator.on(ColocationRules.SHARE_TOPICS, in -> {
            List<Bytes> names = ShardGroupRpcCodec.names(in);
            int target = in.readInt();
            return () -> coordinator.share(names, target);
        });
        // A group that was restored from a backup has another leader, or had none in between.
        coordinator.groups.onChange(coordinator::invalidate);
        coordinator.node.onRoleChange(coordinator::invalidate);
        // The copies and the feature level are records.
        coordinator.node.records().onChange(_ -> coordinator.changed.release());
        var _ = rpcClient.run(coordinator::run);
    }

    private void invalidate() {
        confirmed.clear();
        needsRepair.set(true);
        changed.release();
    }

    @FunctionalInterface
    private interface Change {
        void make() throws IOException, InterruptedException;
    }

    @FunctionalInterface
    private interface ChangeReader {
        Change read(DataInputStream request) throws IOException;
    }

    private void on(String kind, ChangeReader reader) {
        rpcClient.on(kind, request -> {
            if (!lock.tryLock(LOCK_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new SynapException(ErrorCode.NO_LEADER, "another change of a topic waits for a shard group");
            }
            try {
                Change change = reader.read(request);
                if (attempts.isSuperseded(request)) {
                    throw new IOException("a later attempt of this change has arrived before");
                }
                change.make();
            } finally {
                lock.unlock();
                changed.release();
            }
            return Body.NONE;
        });
    }

    /** Waits for events, and for a time only after a failure. */
    private void run() throws InterruptedException {
        while (true) {
            changed.drainPermits();
            boolean coordinates = node.role() == ReplicationRole.PRIMARY
                    && groups.self() == ShardGroupTopology.FIRST
                    && (store.isUsed() || ColocationRules.canShareTopics(groups));
            if (!coordinates || tryCompleteAll()) {
                changed.acquire();
            } else {
                var _ = changed.tryAcquire(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private boolean tryCompleteAll() throws InterruptedException {
        if (!lock.tryLock()) {
            return false;
        }
        try {
            completeAll();
            failure = "";
            return true;
        } catch (IOException | RuntimeException failed) {
            needsRepair.set(true);
            if (store.isUsed() && !failure.equals(failed.toString())) {
                failure = failed.toString();
                LOG.warn("the shared topics are not confirmed by all shard groups: {}", failed.getMessage());
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Deletions come first, because they can free the space that a creation waits for. */
    private void completeAll() throws IOException, InterruptedException {
        complete(each -> each.state() == State.DELETING);
        complete(each -> each.state() != State.ACTIVE);
        if (needsRepair.getAndSet(false)) {
            complete(each -> each.state() == State.ACTIVE);
        }
    }

    private void create(SharedTopic wanted) throws IOException, InterruptedException {
        resume(wanted.name(), wanted.id(), each -> each.state() != State.ACTIVE);
        SharedTopic present = table.find(wanted.name());
        if (present == null) {
            ensureCapacity(List.of(wanted));
            byte[] request = ShardGroupRpcCodec.bytes(wanted::writeTo);
            var _ = rpcClient.gather(TopicPartExecutor.CHECK, wanted.shards(), () -> request);
            begin(List.of(wanted));
        } else if (present.id() != wanted.id()) {
            throw new SynapException(ErrorCode.TOPIC_EXISTS);
        }
    }

    /** @param isRepeat whether an earlier attempt of this request may have deleted the topic */
    private void delete(Bytes name, long id, boolean isRepeat) throws IOException, InterruptedException {
        SharedTopic before = table.find(name);
        // An unfinished creation is deleted as it is, because it may never succeed.
        resume(name, id, each -> each.state() == State.SHARING || each.state() == State.DELETING);
        SharedTopic present = table.find(name);
        if (present != null && present.id() == id) {
            begin(List.of(present.deleting()));
            if (table.find(name) != null) {
                throw new SynapException(ErrorCode.LEADER_LOST, "a shard group has a later state of the topic");
            }
        } else if (!isRepeat && (before == null || before.state() != State.DELETING)) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
    }

    /**
     * Completes the pending change of a topic.
     *
     * @param id of the request's topic
     * @throws SynapException LEADER_LOST if that change is the request's own, because other errors say that nothing has changed
     */
    private void resume(Bytes name, long id, Predicate<SharedTopic> isPending)
            throws IOException, InterruptedException {
        SharedTopic before = table.find(name);
        try {
            complete(each -> each.name().equals(name) && isPending.test(each));
        } catch (SynapException failed) {
            boolean hasBegun =
                    before != null && before.id() == id && before.state() != State.SHARING && isPending.test(before);
            throw hasBegun ? new SynapException(ErrorCode.LEADER_LOST, String.valueOf(failed.getMessage())) : failed;
        }
    }

    private void share(List<Bytes> names, int target) throws IOException, InterruptedException {
        if (!names.isEmpty()) {
            completePending(Set.copyOf(names));
            List<SharedTopic> added = names.stream()
                    .filter(name -> table.find(name) == null)
                    .map(name -> SharedTopic.sharing(name, random.nextLong()))
                    .toList();
            ensureCapacity(added);
            begin(added);
        }
        if (target != 0 && target != groups.self()) {
            copyTo(target);
        }
    }

    private void ensureCapacity(List<SharedTopic> added) {
        long bytes = Stream.concat(table.all().values().stream(), added.stream())
                .mapToLong(each -> TOPIC_OVERHEAD_BYTES + 2L * each.name().length())
                .sum();
        if (bytes > BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the metadata of topics that use several shards would exceed " + BYTES_MAX + " bytes; delete"
                            + " topics, or give their names a part in braces");
        }
    }

    private void begin(List<SharedTopic> changes) throws InterruptedException {
        node.featureLevel().use(FeatureLevel.SHARED_TOPICS, true);
        try {
            for (List<SharedTopic> page : pages(changes)) {
                var _ = store.update(SystemRecordOperation.ANY_VERSION, page, List.of());
            }
            completePending(changes.stream().map(SharedTopic::name).collect(Collectors.toSet()));
        } catch (IOException | SynapException failed) {
            throw new SynapException(ErrorCode.LEADER_LOST, String.valueOf(failed.getMessage()));
        }
    }

    private void completePending(Set<Bytes> names) throws IOException, InterruptedException {
        complete(each -> each.state() != State.ACTIVE && names.contains(each.name()));
    }

    /**
     * Returns when the shards have executed the selected topics, and all groups have the same copies. It sends nothing
     * if none is selected and the copies are confirmed.
     */
    private void complete(Predicate<SharedTopic> selected) throws IOException, InterruptedException {
        copyToAll();
        List<SharedTopic> pending =
                table.all().values().stream().filter(selected).toList();
        if (pending.isEmpty()) {
            return;
        }
        rpcClient.awaitCommitted();
        for (List<SharedTopic> page : pages(pending)) {
            commitResults(page, TopicPartExecutor.execute(rpcClient::gather, page));
        }
        copyToAll();
    }

    private void commitResults(List<SharedTopic> page, Map<Bytes, TopicState> stored)
            throws IOException, InterruptedException {
        List<SharedTopic> active = new ArrayList<>();
        List<Bytes> absent = new ArrayList<>();
        for (SharedTopic each : page) {
            TopicState state = stored.get(each.name());
            // Another member can have led in between.
            if (!each.equals(table.find(each.name()))) {
                throw new IOException("the topic '" + each.name() + "' has changed meanwhile");
            } else if (state == null && each.state() != State.ACTIVE) {
                absent.add(each.name());
            } else if (state != null && (each.state() != State.ACTIVE || isLater(state, each))) {
                active.add(each.active(state));
            }
        }
        if (!active.isEmpty() || !absent.isEmpty()) {
            var _ = store.update(SystemRecordOperation.ANY_VERSION, active, absent);
        }
    }

    private static boolean isLater(TopicState state, SharedTopic than) {
        return state.createdMillis() > than.createdMillis();
    }

    private void copyToAll() throws InterruptedException {
        Map<Bytes, SharedTopic> before = table.all();
        copyToEach();
        // The groups that came first lack what was adopted from a later one.
        if (!before.equals(table.all())) {
            copyToEach();
        }
    }

    /** A group that fails does not keep the others from their copies. */
    private void copyToEach() throws InterruptedException {
        SynapException first = null;
        for (int group : groups.others()) {
            try {
                copyTo(group);
            } catch (SynapException failed) {
                first = first == null ? failed : first;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    /** @throws SynapException NO_LEADER, FEATURE_NOT_READY */
    private void copyTo(int group) throws InterruptedException {
        if (groups.leader(group) == null) {
            throw new SynapException(ErrorCode.NO_LEADER, "group " + group + " of the cluster has no leader");
        }
        int level =
                table.all().values().stream().anyMatch(topic -> topic.settings().memoryBytes() != null)
                        ? FeatureLevel.HISTORY
                        : FeatureLevel.SHARED_TOPICS;
        if (!groups.allows(group, level)) {
            throw new SynapException(
                    ErrorCode.FEATURE_NOT_READY,
                    "group " + group + " does not have feature level " + level + "; upgrade it");
        }
        Copies known = confirmed.get(group);
        if (known != null && known.topics().equals(table.all())) {
            return;
        }
        confirmed.remove(group);
        try {
            Copies present = known != null ? known : listAndAdopt(group);
            // An update would put the feature level into use.
            boolean isUnused = !store.isUsed() && present.topics().isEmpty();
            confirmed.put(group, isUnused ? present : update(group, present));
        } catch (IOException | SynapException failed) {
            throw new SynapException(
                    ErrorCode.NO_LEADER, "group " + group + " of the cluster does not answer: " + failed.getMessage());
        }
    }

    /** Reads a group's copies, and stores the creations and deletions that one of the two groups has lost in a restore. */
    private Copies listAndAdopt(int group) throws IOException, InterruptedException {
        long version = store.version();
        DataInputStream response = rpcClient.call(group, SharedTopicCopyStore.LIST, Body.NONE);
        Copies present = Copies.read(response);
        Set<Long> tombstones = SharedTopicCopyStore.readTombstones(response.readAllBytes());
        tombstones.addAll(store.tombstones());
        Map<Bytes, SharedTopic> adopted = new HashMap<>();
        for (SharedTopic own : table.all().values()) {
            if (own.state() != State.DELETING && tombstones.contains(own.tombstone())) {
                adopted.put(own.name(), own.deleting());
            }
        }
        for (SharedTopic copy : present.topics().values()) {
            if (isUnknown(copy)) {
                adopted.put(copy.name(), tombstones.contains(copy.tombstone()) ? copy.deleting() : copy);
            }
        }
        for (List<SharedTopic> page : pages(List.copyOf(adopted.values()))) {
            needsRepair.set(true);
            version = store.update(version, page, List.of());
            LOG.warn("group 1 adopts or deletes {} topics, because it or group {} was restored", page.size(), group);
        }
        return present;
    }

    private boolean isUnknown(SharedTopic copy) {
        TopicState active = copy.visible();
        SharedTopic own = table.find(copy.name());
        return active != null && (own == null || (own.id() != copy.id() && isLater(active, own)));
    }

    /** Sends at least one update, which makes the delayed updates of a former leader fail. */
    private Copies update(int group, Copies present) throws IOException, InterruptedException {
        Map<Bytes, SharedTopic> wanted = table.all();
        // Proves that this node has led after it has read both.
        rpcClient.awaitCommitted();
        List<Bytes> changed = Stream.concat(wanted.keySet().stream(), present.topics().keySet().stream())
                .distinct()
                .filter(name ->
                        !Objects.equals(wanted.get(name), present.topics().get(name)))
                .toList();
        long version = present.version();
        for (List<Bytes> page : changed.isEmpty() ? List.of(changed) : pages(changed)) {
            long expected = version;
            List<SharedTopic> written = page.stream()
                    .filter(wanted::containsKey)
                    .map(name -> Objects.requireNonNull(wanted.get(name)))
                    .toList();
            List<Bytes> removed =
                    page.stream().filter(name -> !wanted.containsKey(name)).toList();
            version = rpcClient
                    .call(group, SharedTopicCopyStore.UPDATE, out -> {
                        out.writeLong(expected);
                        SharedTopicCopyStore.writeTopics(out, written);
                        ShardGroupRpcCodec.writeNames(out, removed);
                    })
                    .readLong();
        }
        return new Copies(version, wanted);
    }

    private static <T> List<List<T>> pages(List<T> all) {
        return all.stream().gather(Gatherers.windowFixed(PAGE_TOPICS)).toList();
    }
}
