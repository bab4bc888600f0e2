package io.synap.server.data.topic;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.sharding.MigrationRpcs;
import io.synap.server.cluster.sharding.MigrationRpcs.ShareTopicsRequest;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopic.State;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.data.topic.SharedTopicCopyStore.Copies;
import io.synap.server.data.topic.TopicRpcs.AlterTopicRequest;
import io.synap.server.data.topic.TopicRpcs.TopicCopiesResponse;
import io.synap.server.data.topic.TopicRpcs.UpdateCopiesRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, alters and deletes shared topics, whose parts (metadata, partitions and consumer groups) span several shard groups.
 * To share a topic is to convert a local one. A group in this class is a shard group: a Raft group that serves some of
 * the shards. The coordinator is active on the leader of group 1, and every group stores a copy of each shared topic's
 * metadata in its {@link SharedTopicCopyStore}.
 *
 * <p>Thread-safe. RPC handler threads and one background thread share a lock, so one change runs at a time. A change
 * has these steps:
 *
 * <ol>
 * <li>Group 1 commits the topic's pending {@link State}. From here on the change is never rolled back.
 * <li>The pending state is copied to every other group.
 * <li>The shards create, alter or delete their parts of the topic, in {@link TopicPartExecutor}.
 * <li>Group 1 commits the result, an active or a removed topic, and copies it to every other group.
 * <li>After an alteration, the shards extend the consumer groups, as part of the repair of active topics.
 * </ol>
 *
 * <p>Each step is idempotent, so the next request, or the background thread of any later leader, completes an
 * interrupted change. Step 1 counts in the {@link RequestEffects} of the RPC, so a request that fails later has an unknown
 * outcome.
 *
 * <p>Any group may have been restored from a backup. Therefore group 1 adopts active topics that it does not know, and
 * missing parts of active topics are recreated. A topic for which any group has a tombstone is deleted again.
 */
public final class SharedTopicCoordinator {

    private static final Logger LOG = LoggerFactory.getLogger(SharedTopicCoordinator.class);
    private static final long RETRY_MILLIS = 500;

    /** The longest wait for the lock; shorter than the RPC timeout. */
    private static final long LOCK_WAIT_SECONDS_MAX = 3;

    /** The maximum number of topics in one RPC. */
    private static final int PAGE_TOPICS = 256;

    /**
     * The size limit of all topic metadata. It is half of the limit for system records, which also store user accounts.
     */
    private static final long METADATA_BYTES_MAX = 8L << 20;

    private static final int TOPIC_OVERHEAD_BYTES = 256;

    /** How long after a growth a publish can be retried, and its original can then still arrive. */
    private static final Duration RETRY_WINDOW = Duration.ofMillis(2 * IdempotencyLimits.IDLE_MILLIS);

    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;
    private final ShardGroupTopology topology;

    /** This group's shared topics by name, which are authoritative in group 1. */
    private final SharedTopicTable table;

    private final SharedTopicCopyStore store;
    private final RpcAttempts attempts;
    private final ReentrantLock lock = new ReentrantLock();

    /** Guarded by the lock. */
    private final RandomGenerator random;

    /** Released when the background thread may have work. */
    private final Semaphore wakeUp = new Semaphore(0);

    /** The acknowledged copies of each other group. An entry is removed when it may be outdated. */
    private final Map<Integer, Copies> confirmedCopiesByGroup = new ConcurrentHashMap<>();

    /** Whether a group may have been restored or lost since all active topics were last verified to be complete. */
    private final AtomicBoolean needsRepair = new AtomicBoolean(true);

    /** The most recently logged failure, kept to avoid duplicate log lines. Confined to the background thread. */
    private String lastLoggedFailure = "";

    /** The end of the retry window of each topic that has grown recently. Confined to the background thread. */
    private final Map<SharedTopic, Deadline> retryWindows = new HashMap<>();

    private SharedTopicCoordinator(ShardGroupRpcClient rpcClient) {
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
        this.topology = node.groups();
        this.table = topology.sharedTopics();
        this.random = node.newRandom();
        this.store = new SharedTopicCopyStore(rpcClient);
        this.attempts = new RpcAttempts(node, "topics");
    }

    /** Registers this member's handlers for all RPCs about topics, and starts the background thread. */
    public static void start(ShardGroupRpcClient rpcClient, TopicLimits limits) {
        SharedTopicCoordinator coordinator = new SharedTopicCoordinator(rpcClient);
        coordinator.store.registerRpcHandlers();
        TopicPartExecutor.registerRpcHandlers(rpcClient, limits, coordinator.store);
        RemotePartitionStats.registerRpcHandlers(rpcClient);
        rpcClient.registerShardHandler(TopicRpcs.FIND_PUBLISH, TopicPublishDeduplicator::searchShards);
        coordinator.registerHandler(TopicRpcs.ALTER, request -> Optional.of(request.attempt()), coordinator::alter);
        coordinator.registerHandler(
                TopicRpcs.CREATE,
                request -> Optional.of(request.attempt()),
                request -> coordinator.create(request.topic()));
        coordinator.registerHandler(
                TopicRpcs.DELETE,
                request -> Optional.of(request.attempt()),
                request -> coordinator.delete(request.name(), request.id(), request.isRetry()));
        coordinator.registerHandler(
                MigrationRpcs.SHARE_TOPICS,
                ShareTopicsRequest::attempt,
                request -> coordinator.convertToShared(request.topics(), request.targetGroup()));
        // A restore from a backup is visible only as a leader change, so every such change invalidates the confirmed
        // copies.
        coordinator.topology.addChangeListener(coordinator::invalidateCopiesAndRequestRepair);
        coordinator.node.onRoleChange(coordinator::invalidateCopiesAndRequestRepair);
        // The topic copies are stored as system records.
        coordinator.node.records().onChange(_ -> coordinator.wakeUp.release());
        var _ = rpcClient.tryRunInBackground(coordinator::runBackgroundLoop);
    }

    private void invalidateCopiesAndRequestRepair() {
        confirmedCopiesByGroup.clear();
        needsRepair.set(true);
        wakeUp.release();
    }

    @FunctionalInterface
    private interface Change<Q> {
        void apply(Q request) throws IOException, InterruptedException;
    }

    private <Q> void registerHandler(
            ShardGroupRpc<Q, NoBody> rpc, Function<Q, Optional<RpcAttempt>> attempt, Change<Q> change) {
        rpcClient.registerHandler(rpc, request -> {
            if (!lock.tryLock(LOCK_WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new SynapException(ErrorCode.NO_LEADER, "another change of a topic waits for a shard group");
            }
            try {
                Optional<RpcAttempt> numbered = attempt.apply(request);
                if (numbered.isPresent() && attempts.isSuperseded(numbered.get())) {
                    throw new IOException("this attempt was superseded by a later attempt of the same change");
                }
                change.apply(request);
            } finally {
                lock.unlock();
                wakeUp.release();
            }
            return NoBody.INSTANCE;
        });
    }

    /**
     * The loop of the background thread. It sleeps until it is woken up or a retry window ends, and retries on a timer only after a failure.
     */
    private void runBackgroundLoop() throws InterruptedException {
        while (true) {
            wakeUp.drainPermits();
            boolean isCoordinator =
                    node.role() == ReplicationRole.PRIMARY && topology.ownGroup() == ShardGroupTopology.FIRST;
            if (isCoordinator && !tryCompleteChangesAndRepair()) {
                var _ = wakeUp.tryAcquire(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } else if (isCoordinator && !retryWindows.isEmpty()) {
                long nanos = retryWindows.values().stream()
                        .mapToLong(Deadline::remainingNanos)
                        .min()
                        .orElseThrow();
                var _ = wakeUp.tryAcquire(nanos, TimeUnit.NANOSECONDS);
            } else {
                wakeUp.acquire();
            }
        }
    }

    private boolean tryCompleteChangesAndRepair() throws InterruptedException {
        if (!lock.tryLock()) {
            return false;
        }
        try {
            completeChangesAndRepair();
            lastLoggedFailure = "";
            return true;
        } catch (IOException | RuntimeException e) {
            rpcClient.node().scheduler().reportIfUnexpected("synap-shared-topic-repair", e);
            needsRepair.set(true);
            if (store.isUsed() && !lastLoggedFailure.equals(e.toString())) {
                lastLoggedFailure = e.toString();
                LOG.warn("the shared topics are not confirmed by all shard groups: {}", e.getMessage());
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Completes all pending changes, and then repairs the active topics if needed. Deletions come first, because they
     * can free the space that a creation waits for.
     */
    private void completeChangesAndRepair() throws IOException, InterruptedException {
        applyToShardsAndSyncCopies(topic -> topic.state() == State.DELETING);
        applyToShardsAndSyncCopies(topic -> topic.state() != State.ACTIVE);
        if (needsRepair.getAndSet(false)) {
            applyToShardsAndSyncCopies(topic -> topic.state() == State.ACTIVE);
        }
        endRetryWindows();
    }

    /** Starts the retry windows of grown topics, whose copies all groups have confirmed, and ends the expired ones. */
    private void endRetryWindows() throws IOException, InterruptedException {
        retryWindows.keySet().removeIf(topic -> !topic.equals(table.find(topic.name())));
        for (SharedTopic topic : table.all().values()) {
            if (topic.state() == State.ACTIVE
                    && topic.revision().hasGrownRecently()
                    && retryWindows
                            .computeIfAbsent(topic, _ -> node.scheduler().deadline(RETRY_WINDOW))
                            .isExpired()) {
                // The update wakes this thread, which then copies it to the other groups.
                var _ = store.update(SystemRecordOperation.ANY_VERSION, List.of(topic.settled()), List.of());
            }
        }
    }

    /** Alters a topic, and shares it first if necessary. A retry applies the same values again. */
    private void alter(AlterTopicRequest request) throws IOException, InterruptedException {
        Bytes name = request.name();
        SharedTopic before = table.find(name);
        if (before != null) {
            completeInterruptedChange(name, before.id(), topic -> topic.state() == State.ALTERING);
        }
        convertToShared(List.of(name), 0);
        SharedTopic current = table.find(name);
        if (current == null || current.createdMillis() != request.createdMillis()) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
        TopicAlteration alteration = new TopicAlteration(request.partitions(), request.changes());
        SharedTopic pending = current.altering(
                alteration.partitionsAfter(current.partitions()),
                alteration.initialSettings(RemotePartitionStats.fetchAll(
                        rpcClient, TopicService.partitionRooms(name, current.partitions()))),
                request.changes());
        var _ = rpcClient.gather(TopicRpcs.CHECK, pending.shards(), () -> pending);
        commitAndComplete(List.of(pending));
    }

    /** Creates a topic. A retry carries the same topic ID, and succeeds if that topic already exists. */
    private void create(SharedTopic requested) throws IOException, InterruptedException {
        completeInterruptedChange(requested.name(), requested.id(), topic -> topic.state() != State.ACTIVE);
        SharedTopic current = table.find(requested.name());
        if (current == null) {
            ensureCapacity(List.of(requested));
            // Validate in all affected groups first, because the change cannot be rolled back.
            var _ = rpcClient.gather(TopicRpcs.CHECK, requested.shards(), () -> requested);
            commitAndComplete(List.of(requested));
        } else if (current.id() != requested.id()) {
            throw new SynapException(ErrorCode.TOPIC_EXISTS);
        }
    }

    /**
     * Deletes the topic if it still has the given id.
     *
     * @param isRetry whether an earlier attempt of this request may have deleted the topic
     */
    private void delete(Bytes name, long id, boolean isRetry) throws IOException, InterruptedException {
        SharedTopic before = table.find(name);
        // An unfinished creation is not completed before the deletion, because it may never succeed.
        completeInterruptedChange(name, id, topic -> topic.state() == State.SHARING || topic.state() == State.DELETING);
        SharedTopic current = table.find(name);
        if (current != null && current.id() == id) {
            commitAndComplete(List.of(current.deleting()));
            if (table.find(name) != null) {
                throw new SynapException(ErrorCode.NO_LEADER, "a shard group has a later state of the topic");
            }
        } else if (!isRetry && (before == null || before.state() != State.DELETING)) {
            throw new SynapException(ErrorCode.TOPIC_NOT_FOUND);
        }
    }

    /**
     * Completes the pending change of a topic. If that fails and the change is the request's own, the request's outcome is
     * unknown.
     *
     * @param id the id of the topic in the request
     */
    private void completeInterruptedChange(Bytes name, long id, Predicate<SharedTopic> isPending)
            throws IOException, InterruptedException {
        SharedTopic before = table.find(name);
        // The change may be that of another request.
        try (var _ = RequestEffects.NONE.bindToThread()) {
            applyToShardsAndSyncCopies(topic -> topic.name().equals(name) && isPending.test(topic));
        } catch (SynapException e) {
            // True if the pending change creates, alters or deletes the very topic that this request names.
            boolean hasBegun =
                    before != null && before.id() == id && before.state() != State.SHARING && isPending.test(before);
            if (hasBegun) {
                RequestEffects.ofThread().markChanged();
            }
            throw errorOfStep(e);
        }
    }

    /**
     * Converts the named topics to shared ones. Unless {@code targetGroup} is 0, also brings that group's copies up to
     * date.
     */
    private void convertToShared(List<Bytes> names, int targetGroup) throws IOException, InterruptedException {
        // No client can observe a conversion, so a complete one does not count as a change of the request.
        try (var _ = new RequestEffects().bindToThread()) {
            if (!names.isEmpty()) {
                completePending(Set.copyOf(names));
                List<SharedTopic> added = names.stream()
                        .filter(name -> table.find(name) == null)
                        .map(name -> SharedTopic.sharing(name, random.nextLong()))
                        .toList();
                ensureCapacity(added);
                commitAndComplete(added);
            }
            if (targetGroup != 0 && targetGroup != topology.ownGroup()) {
                syncGroup(targetGroup);
            }
        }
    }

    private void ensureCapacity(List<SharedTopic> added) {
        long bytes = Stream.concat(table.all().values().stream(), added.stream())
                .mapToLong(topic -> TOPIC_OVERHEAD_BYTES + 2L * topic.name().length())
                .sum();
        if (bytes > METADATA_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the metadata of topics that use several shards would exceed " + METADATA_BYTES_MAX
                            + " bytes; delete" + " topics, or give their names a {hash tag}");
        }
    }

    /** Commits the pending states in group 1, and then completes the changes. */
    private void commitAndComplete(List<SharedTopic> changes) throws IOException, InterruptedException {
        try {
            for (List<SharedTopic> page : splitIntoPages(changes)) {
                var _ = store.update(SystemRecordOperation.ANY_VERSION, page, List.of());
            }
            completePending(changes.stream().map(SharedTopic::name).collect(Collectors.toSet()));
        } catch (SynapException e) {
            throw errorOfStep(e);
        }
    }

    private static SynapException errorOfStep(SynapException error) {
        return RequestEffects.ofThread().errorOfStep(error, "the change completes when all shard groups accept it");
    }

    private void completePending(Set<Bytes> names) throws IOException, InterruptedException {
        applyToShardsAndSyncCopies(topic -> topic.state() != State.ACTIVE && names.contains(topic.name()));
    }

    /**
     * Applies the state of the selected topics to the shards, and returns when all groups have the same copies. Sends
     * nothing if no topic is selected and all copies are confirmed.
     */
    private void applyToShardsAndSyncCopies(Predicate<SharedTopic> selected) throws IOException, InterruptedException {
        syncAllGroups();
        List<SharedTopic> pending =
                table.all().values().stream().filter(selected).toList();
        if (pending.isEmpty()) {
            return;
        }
        if (pending.stream().anyMatch(topic -> topic.state() == State.ALTERING)) {
            // The background thread extends the consumer groups if this call fails before it has done so.
            needsRepair.set(true);
        }
        rpcClient.awaitCommitted();
        for (List<SharedTopic> page : splitIntoPages(pending)) {
            commitResults(page, TopicPartExecutor.execute(rpcClient, page));
        }
        syncAllGroups();
        Set<Bytes> altered = pending.stream()
                .filter(topic -> topic.state() == State.ALTERING)
                .map(SharedTopic::name)
                .collect(Collectors.toSet());
        if (!altered.isEmpty()) {
            applyToShardsAndSyncCopies(topic -> topic.state() == State.ACTIVE && altered.contains(topic.name()));
        }
    }

    /**
     * Commits step 4: a pending topic becomes active if the shards report it in {@code stored}, and is removed
     * otherwise. An active topic is updated if its metadata was recreated.
     */
    private void commitResults(List<SharedTopic> page, Map<Bytes, TopicState> stored)
            throws IOException, InterruptedException {
        List<SharedTopic> active = new ArrayList<>();
        List<Bytes> absent = new ArrayList<>();
        for (SharedTopic topic : page) {
            TopicState state = stored.get(topic.name());
            // Another member may have been the leader in the meantime.
            if (!topic.equals(table.find(topic.name()))) {
                throw new IOException("the topic '" + topic.name() + "' has changed meanwhile");
            } else if (state == null && topic.state() != State.ACTIVE) {
                absent.add(topic.name());
            } else if (state != null && (topic.state() != State.ACTIVE || isNewer(state, topic))) {
                active.add(topic.active(state));
            }
        }
        if (!active.isEmpty() || !absent.isEmpty()) {
            var _ = store.update(SystemRecordOperation.ANY_VERSION, active, absent);
        }
    }

    private static boolean isNewer(TopicState state, SharedTopic topic) {
        return state.createdMillis() > topic.createdMillis();
    }

    /** Updates the copies of all other groups, a second time if group 1 has adopted topics in the first pass. */
    private void syncAllGroups() throws InterruptedException {
        Map<Bytes, SharedTopic> before = table.all();
        syncEachGroupOnce();
        // The groups that were updated first lack the topics adopted from a later group.
        if (!before.equals(table.all())) {
            syncEachGroupOnce();
        }
    }

    /**
     * Copies the topics to every other group. It continues after a failure, and throws the first failure at the end.
     */
    private void syncEachGroupOnce() throws InterruptedException {
        SynapException firstFailure = null;
        for (int group : topology.otherGroups()) {
            try {
                syncGroup(group);
            } catch (SynapException e) {
                firstFailure = firstFailure == null ? e : firstFailure;
            }
        }
        if (firstFailure != null) {
            throw firstFailure;
        }
    }

    /**
     * Brings one group's copies up to date, unless they are already confirmed.
     *
     * @throws SynapException NO_LEADER, FEATURE_NOT_READY
     */
    private void syncGroup(int group) throws InterruptedException {
        if (topology.isOutdated(group)) {
            throw new SynapException(ErrorCode.FEATURE_NOT_READY, topology.describeOutdated(group));
        }
        if (topology.leader(group) == null) {
            throw new SynapException(
                    ErrorCode.NO_LEADER, "group " + group + " of the cluster has no leader, or is unreachable");
        }
        Copies confirmedCopies = confirmedCopiesByGroup.get(group);
        if (confirmedCopies != null && confirmedCopies.topics().equals(table.all())) {
            return;
        }
        confirmedCopiesByGroup.remove(group);
        try {
            Copies current = confirmedCopies != null ? confirmedCopies : fetchAndReconcileCopies(group);
            // Skip the update if shared topics were never used, because there is no earlier one to fence.
            boolean isUnused = !store.isUsed() && current.topics().isEmpty();
            confirmedCopiesByGroup.put(group, isUnused ? current : pushCopies(group, current));
        } catch (IOException | SynapException e) {
            throw new SynapException(
                    ErrorCode.NO_LEADER, "group " + group + " of the cluster does not answer: " + e.getMessage());
        }
    }

    /**
     * Reads a group's copies and reconciles them after a restore. Group 1 adopts the active topics that only the other
     * group knows, and marks topics for deletion if either group has their tombstone.
     */
    private Copies fetchAndReconcileCopies(int group) throws IOException, InterruptedException {
        long version = store.version();
        TopicCopiesResponse response = rpcClient.call(group, TopicRpcs.LIST_COPIES, NoBody.INSTANCE);
        Copies current = Copies.of(response);
        Set<Long> tombstones = new HashSet<>(response.tombstones());
        tombstones.addAll(store.tombstones());
        Map<Bytes, SharedTopic> adopted = new HashMap<>();
        for (SharedTopic local : table.all().values()) {
            if (local.state() != State.DELETING && tombstones.contains(local.tombstone())) {
                adopted.put(local.name(), local.deleting());
            }
        }
        for (SharedTopic copy : current.topics().values()) {
            if (shouldAdopt(copy)) {
                adopted.put(copy.name(), tombstones.contains(copy.tombstone()) ? copy.deleting() : copy);
            }
        }
        for (List<SharedTopic> page : splitIntoPages(List.copyOf(adopted.values()))) {
            needsRepair.set(true);
            version = store.update(version, page, List.of());
            LOG.warn("group 1 adopts or deletes {} topics, because it or group {} was restored", page.size(), group);
        }
        return current;
    }

    /** Whether the copy is an active topic that group 1 lacks, a later revision, or a newer topic with the same name. */
    private boolean shouldAdopt(SharedTopic copy) {
        TopicState active = copy.visible();
        SharedTopic local = table.find(copy.name());
        return active != null
                && (local == null || (local.id() == copy.id() ? isLaterRevision(copy, local) : isNewer(active, local)));
    }

    private static boolean isLaterRevision(SharedTopic copy, SharedTopic local) {
        return local.state() != State.DELETING
                && copy.revision().number() > local.revision().number();
    }

    /**
     * Sends the differences to a group as compare-and-set updates. Even without differences one update is sent: it
     * raises the version, which fences delayed updates of a former leader.
     */
    private Copies pushCopies(int group, Copies current) throws IOException, InterruptedException {
        Map<Bytes, SharedTopic> desired = table.all();
        // Confirms that this node was still the leader after it read its own topics and the other group's copies.
        rpcClient.awaitCommitted();
        List<Bytes> changed = Stream.concat(desired.keySet().stream(), current.topics().keySet().stream())
                .distinct()
                .filter(name ->
                        !Objects.equals(desired.get(name), current.topics().get(name)))
                .toList();
        long version = current.version();
        for (List<Bytes> page : changed.isEmpty() ? List.of(changed) : splitIntoPages(changed)) {
            List<SharedTopic> written = page.stream()
                    .filter(desired::containsKey)
                    .map(name -> Objects.requireNonNull(desired.get(name)))
                    .toList();
            List<Bytes> removed =
                    page.stream().filter(name -> !desired.containsKey(name)).toList();
            version =
                    rpcClient.call(group, TopicRpcs.UPDATE_COPIES, new UpdateCopiesRequest(version, written, removed));
        }
        return new Copies(version, desired);
    }

    private static <T> List<List<T>> splitIntoPages(List<T> all) {
        return all.stream().gather(Gatherers.windowFixed(PAGE_TOPICS)).toList();
    }
}
