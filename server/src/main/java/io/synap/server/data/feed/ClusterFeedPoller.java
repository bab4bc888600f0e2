package io.synap.server.data.feed;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.feed.ChangeFeedRpcs.Change;
import io.synap.server.data.feed.ChangeFeedRpcs.ChangeSet;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadRequest;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadResponse;
import io.synap.server.data.feed.ChangeFeedRpcs.ShardLogState;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the leaders of the shard groups for the {@link ClusterFeedReader}s of one event loop. Confined to that loop.
 *
 * <p>A round sends one {@link ShardGroupFeedPoll} to each group, and merges the responses by time, so that the backlog of
 * one group starves no other. A late response joins a later round. Idle rounds back off, and nothing is sent without
 * readers. A reader fails with NO_LEADER if one of its shards stays unavailable, so that it never looks current when it
 * is not.
 */
final class ClusterFeedPoller {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFeedPoller.class);
    private static final long BACKLOG_DELAY_MILLIS = 1;
    private static final long BACKOFF_MILLIS_MIN = 5;
    private static final long BACKOFF_MILLIS_MAX = 100;
    private static final long ROUND_MILLIS_MAX = 250;
    private static final int READERS_PER_MILLISECOND = 25;

    /** A response, with its change sets that are not delivered yet. */
    private record Result(ShardGroupFeedPoll poll, ReadResponse response, ArrayDeque<ChangeSet> remaining) {}

    private record Header(
            ChangedObjectType objectType,
            boolean affectsDatabaseZero,
            boolean hasName,
            long nameAddress,
            int nameLength)
            implements ChangeHeader {}

    private final ChangeFeed feed;
    private final EventExecutor loop;
    private final ChangeFeedReaderIndex<ClusterFeedReader> readers = new ChangeFeedReaderIndex<>();
    private final NativeByteString name = new NativeByteString();

    // What the groups have reported.
    private final long[] ownerEpochs = new long[HashSlots.SHARDS];
    private final Map<Integer, ReplicationHistoryId> histories = new HashMap<>();
    private final Map<Integer, String> failures = new TreeMap<>();

    /** The groups with a call in flight, an undelivered response, or a backoff after a failure. */
    private final Set<Integer> busyGroups = new HashSet<>();
    /** The groups for which the current round waits. */
    private final Set<Integer> awaitedGroups = new HashSet<>();

    private final List<Result> results = new ArrayList<>();
    private @Nullable Future<?> timer;
    private long round;
    private long delayMillis;
    private boolean isWakeRequested;

    ClusterFeedPoller(ChangeFeed feed, EventExecutor loop) {
        this.feed = feed;
        this.loop = loop;
    }

    ChangeFeed feed() {
        return feed;
    }

    ClusterScheduler scheduler() {
        return feed.node().scheduler();
    }

    /** @throws SynapException OVERLOADED if the limit of subscribers is reached */
    void add(ClusterFeedReader reader) {
        feed.registerClusterReader();
        readers.add(reader);
        wake(reader);
    }

    /** Ends a reader. Idempotent. */
    void remove(ClusterFeedReader reader) {
        if (!reader.isDone()) {
            reader.markDone();
            feed.unregisterClusterReader();
            if (timer == null) {
                scheduleRound(BACKOFF_MILLIS_MAX);
            }
        }
    }

    /** Ends the backoff for a reader that has started, or is no longer paused. */
    void wake(ClusterFeedReader reader) {
        reader.onWake(scheduler().nanoTime());
        if (!isWakeRequested && awaitedGroups.isEmpty()) {
            scheduleRound(0);
        }
        isWakeRequested = true;
    }

    /** A round takes time for each reader, so many readers get fewer rounds and leave the loop to other clients. */
    private void scheduleRound(long millis) {
        schedule(this::startRound, Math.max(millis, readers.all().size() / READERS_PER_MILLISECOND));
    }

    private void schedule(Runnable task, long millis) {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = loop.isShuttingDown() ? null : loop.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    private void startRound() {
        timer = null;
        isWakeRequested = false;
        readers.removeIf(ClusterFeedReader::isDone);
        List<ClusterFeedReader> active =
                readers.all().stream().filter(reader -> !reader.isPaused()).toList();
        if (active.isEmpty()) {
            return;
        }
        round++;
        for (int group : feed.rpcClient().groupNumbers()) {
            if (!busyGroups.contains(group)) {
                send(new ShardGroupFeedPoll(group, round, histories.get(group), ownerEpochs, active));
            }
        }
        schedule(this::endRound, awaitedGroups.isEmpty() ? 0 : ROUND_MILLIS_MAX);
    }

    private void send(ShardGroupFeedPoll poll) {
        if (!poll.isNeeded()) {
            return;
        }
        int group = poll.group();
        busyGroups.add(group);
        if (!failures.containsKey(group)) {
            awaitedGroups.add(group);
        }
        ShardGroupRpcClient rpcClient = feed.rpcClient();
        ReadRequest request = poll.request();
        CompletionStage<ReadResponse> call;
        try {
            call = rpcClient.start(
                    group, RequestEffects.NONE, _ -> rpcClient.call(group, ChangeFeedRpcs.READ, request));
        } catch (SynapException e) {
            call = CompletableFuture.failedFuture(e);
        }
        var _ = call.whenCompleteAsync(
                (response, failure) -> {
                    if (failure == null) {
                        onResponse(poll, response);
                    } else {
                        onFailure(group, failure);
                    }
                    awaitedGroups.remove(group);
                    if (awaitedGroups.isEmpty()) {
                        endRound();
                    }
                },
                loop);
    }

    private void onResponse(ShardGroupFeedPoll poll, ReadResponse response) {
        failures.remove(poll.group());
        histories.put(poll.group(), response.batch().end().history());
        for (int shard = 0; shard < ownerEpochs.length; shard++) {
            ShardLogState state = response.states().get(shard);
            ownerEpochs[shard] = Math.max(
                    ownerEpochs[shard], state.isServed() ? state.placement().epoch() : 0);
        }
        results.add(new Result(poll, response, new ArrayDeque<>(response.batch().changeSets())));
    }

    private void onFailure(int group, Throwable failure) {
        if (!(failure instanceof IOException || failure instanceof SynapException)) {
            LOG.error("the changes of shard group {} cannot be read", group, failure);
        }
        failures.put(group, "; group " + group + ": " + failure.getMessage());
        var _ = loop.schedule(() -> busyGroups.remove(group), BACKOFF_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    private void endRound() {
        awaitedGroups.clear();
        delayMillis = Math.clamp(2 * delayMillis, BACKOFF_MILLIS_MIN, BACKOFF_MILLIS_MAX);
        try {
            deliverResults();
        } catch (RuntimeException e) {
            LOG.error("the change feed failed", e);
            forEachReader(
                    _ -> true,
                    reader -> reader.onFailure(new SynapException(ErrorCode.INTERNAL, "the change feed failed")));
        } finally {
            results.forEach(result -> busyGroups.remove(result.poll().group()));
            results.clear();
            scheduleRound(isWakeRequested ? 0 : delayMillis);
        }
    }

    private void deliverResults() {
        List<Integer> groups = feed.rpcClient().groupNumbers();
        failures.keySet().retainAll(groups);
        results.forEach(result -> result.poll().resolve(result.response(), groups));
        forEachReader(ClusterFeedReader::isOpen, ClusterFeedReader::beforeChanges);
        for (Result next = earliestResult(); next != null; next = earliestResult()) {
            deliver(next.poll(), next.remaining().remove());
            delayMillis = BACKOFF_MILLIS_MIN;
        }
        for (Result result : results) {
            if (result.poll().finish(result.response())) {
                delayMillis = BACKLOG_DELAY_MILLIS;
            }
        }
        forEachReader(_ -> true, reader -> failIfStalled(reader, groups));
        forEachReader(ClusterFeedReader::isOpen, ClusterFeedReader::afterChanges);
    }

    /** The action may add and remove readers. */
    private void forEachReader(Predicate<ClusterFeedReader> condition, Consumer<ClusterFeedReader> action) {
        for (ClusterFeedReader reader : List.copyOf(readers.all())) {
            if (!reader.isDone() && condition.test(reader)) {
                action.accept(reader);
            }
        }
    }

    private @Nullable Result earliestResult() {
        return results.stream()
                .filter(result -> !result.remaining().isEmpty())
                .min(Comparator.comparingLong(
                        result -> result.remaining().getFirst().timeMillis()))
                .orElse(null);
    }

    private void deliver(ShardGroupFeedPoll poll, ChangeSet changeSet) {
        Map<ClusterFeedReader, List<Change>> matches = new LinkedHashMap<>();
        if (!changeSet.placements().isEmpty()) {
            readers.all().forEach(reader -> matches.put(reader, new ArrayList<>()));
        }
        for (Change change : changeSet.changes()) {
            name.set(change.entry().name().toArray());
            Header header = new Header(
                    change.entry().objectType(),
                    change.affectsDatabaseZero(),
                    change.hasName(),
                    name.address(),
                    name.length());
            for (ClusterFeedReader reader :
                    change.hasName() ? readers.candidates(name.address(), name.length()) : readers.all()) {
                if (reader.filter().matches(header)) {
                    matches.computeIfAbsent(reader, _ -> new ArrayList<>()).add(change);
                }
            }
        }
        matches.forEach((reader, matching) -> poll.offer(reader, changeSet, matching));
    }

    private void failIfStalled(ClusterFeedReader reader, List<Integer> groups) {
        long unavailable =
                reader.checkAvailability(groups, ownerEpochs, scheduler().nanoTime());
        if (feed.rpcClient().isClosed()) {
            reader.onFailure(new SynapException(ErrorCode.SHUTTING_DOWN));
        } else if (unavailable != 0) {
            reader.onFailure(new SynapException(
                    ErrorCode.NO_LEADER,
                    "the changes of shard " + Long.numberOfTrailingZeros(unavailable)
                            + " are unavailable; retry with the last cursor" + String.join("", failures.values())));
        }
    }
}
