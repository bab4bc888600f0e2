package io.synap.server.data.stream.subscription;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Read;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Result;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the shard groups for the {@link RemotePartitionSubscription}s of one event loop. Confined to that loop.
 *
 * <p>At most one request is in flight to each group, and it batches the reads of all subscriptions. After a response
 * with events the next request follows at once; otherwise the poller backs off exponentially, up to a limit. Nothing is
 * sent while there are no subscriptions.
 */
final class RemotePartitionPoller {
    private static final Logger LOG = LoggerFactory.getLogger(RemotePartitionPoller.class);
    private static final long BACKOFF_MILLIS_MIN = 2;
    private static final long BACKOFF_MILLIS_MAX = 100;
    private static final int READS_MAX = 1024;

    private final ShardGroupTopology topology;
    private final RoomSliceReader slice;

    /** Ordered with the least recently served first, so that the request and response limits starve no subscription. */
    private final LinkedHashSet<RemotePartitionSubscription> subscriptions = new LinkedHashSet<>();

    /** The shard groups with a request in flight, or in the backoff after one. */
    private final Set<Integer> busyGroups = new HashSet<>();

    /** The last backoff for each shard group. */
    private final Map<Integer, Long> backoffMillisByGroup = new HashMap<>();

    private boolean pollScheduled;

    RemotePartitionPoller(ShardAccessor access) {
        this.topology = access.groups();
        // The event size limit is 0 because this service only reads.
        this.slice = new RoomSliceReader(new StreamService(access, 0));
    }

    SubscriptionHandle open(Bytes room, SubscriptionStartPosition start, SubscriptionSink sink) {
        RemotePartitionSubscription subscription = new RemotePartitionSubscription(this, room, start, sink);
        subscriptions.add(subscription);
        wake(sink.loop());
        return subscription;
    }

    void remove(RemotePartitionSubscription subscription) {
        subscriptions.remove(subscription);
    }

    /** Moves a subscription to the end of the polling order. */
    void markServed(RemotePartitionSubscription subscription) {
        if (subscriptions.contains(subscription)) {
            subscriptions.addLast(subscription);
        }
    }

    /** Schedules a poll for a later event loop iteration. */
    void wake(EventExecutor loop) {
        if (!pollScheduled) {
            pollScheduled = true;
            loop.execute(() -> {
                pollScheduled = false;
                poll(loop);
            });
        }
    }

    /** Sends one request to each shard group that is not busy. Subscriptions with equal reads share one entry. */
    private void poll(EventExecutor loop) {
        Map<Integer, Map<Read, List<RemotePartitionSubscription>>> byGroup = new HashMap<>();
        for (RemotePartitionSubscription subscription : List.copyOf(subscriptions)) {
            int group = topology.owner(subscription.shard());
            Read read = subscription.readInFlight || busyGroups.contains(group) ? null : subscription.nextRead();
            if (read != null) {
                var reads = byGroup.computeIfAbsent(group, _ -> new LinkedHashMap<>());
                if (reads.size() < READS_MAX || reads.containsKey(read)) {
                    reads.computeIfAbsent(read, _ -> new ArrayList<>()).add(subscription);
                    subscription.readInFlight = true;
                }
            }
        }
        byGroup.forEach((group, reads) -> send(loop, group, reads));
    }

    private void send(EventExecutor loop, int group, Map<Read, List<RemotePartitionSubscription>> reads) {
        busyGroups.add(group);
        List<Read> request = List.copyOf(reads.keySet());
        CompletionStage<Map<Read, Result>> response;
        try {
            response = topology.scatterGather()
                    .start(group, RequestEffects.NONE, shards -> RemotePartitionReader.call(shards, request));
        } catch (SynapException e) {
            response = CompletableFuture.failedFuture(e);
        }
        var _ = response.whenCompleteAsync(
                (results, failure) -> {
                    reads.values()
                            .forEach(readers -> readers.forEach(subscription -> subscription.readInFlight = false));
                    boolean progressed = false;
                    try {
                        if (failure == null) {
                            progressed = deliverResults(reads, results);
                        } else {
                            reads.values().forEach(readers -> fail(readers, failure));
                        }
                    } finally {
                        scheduleNextPoll(loop, group, progressed);
                    }
                },
                loop);
    }

    private boolean deliverResults(Map<Read, List<RemotePartitionSubscription>> reads, Map<Read, Result> results) {
        boolean progressed = false;
        for (Map.Entry<Read, List<RemotePartitionSubscription>> entry : reads.entrySet()) {
            Result result = results.get(entry.getKey());
            if (result == null) {
                continue;
            }
            List<RemotePartitionSubscription> readers = entry.getValue();
            try {
                progressed |= deliverResult(entry.getKey(), result, readers);
            } catch (IOException | RuntimeException e) {
                fail(readers, e);
            } finally {
                slice.clear();
            }
        }
        return progressed;
    }

    /** Passes one result to the subscriptions that requested it, and returns whether they may have more to read. */
    private boolean deliverResult(Read read, Result result, List<RemotePartitionSubscription> readers)
            throws IOException {
        switch (result) {
            case RemotePartitionReader.Opened opened ->
                readers.forEach(subscription -> subscription.onOpened(opened.start()));
            case RemotePartitionReader.Failed failed -> fail(readers, failed.reason());
            case RemotePartitionReader.Fetched(var encodedSlice) -> {
                long epoch = ((RemotePartitionReader.Fetch) read).epoch();
                slice.readFrom(RemotePartitionReader.identity(read.room(), epoch), encodedSlice);
                readers.forEach(subscription -> subscription.deliver(slice));
                return slice.count() > 0;
            }
        }
        return true;
    }

    private static void fail(List<RemotePartitionSubscription> readers, Throwable failure) {
        if (failure instanceof SynapException reason) {
            readers.forEach(subscription -> subscription.fail(reason));
        } else {
            LOG.error("a partition of another shard group cannot be read", failure);
            readers.forEach(subscription -> subscription.fail(new SynapException(ErrorCode.INTERNAL)));
        }
    }

    private void scheduleNextPoll(EventExecutor loop, int group, boolean progressed) {
        long millis = progressed
                ? 0
                : Math.clamp(2 * backoffMillisByGroup.getOrDefault(group, 0L), BACKOFF_MILLIS_MIN, BACKOFF_MILLIS_MAX);
        backoffMillisByGroup.put(group, millis);
        Runnable next = () -> {
            busyGroups.remove(group);
            poll(loop);
        };
        var _ = loop.schedule(next, millis, TimeUnit.MILLISECONDS);
    }
}
