package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.sharding.ShardGroupRpcServer.RpcHandler;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends RPCs to the leaders of shard groups, including this node's own group, over pooled connections. It also
 * registers this node's RPC handlers; a handler's {@link SynapException} is rethrown to the caller. Thread-safe.
 *
 * <p>RPCs block, so an event loop must submit a job with {@link #start} instead. A job can scatter a request to the
 * owners of a set of shards (a bit mask), and gather their responses.
 */
public final class ShardGroupRpcClient implements ScatterGather {

    /** Handles a request for some shards of this group. Requests are serialized. */
    @FunctionalInterface
    public interface ShardHandler<Q, R> {
        /**
         * Returns the response for these shards.
         *
         * @param shards a non-empty bit mask: bit i is shard i
         */
        R handle(ShardAccessor access, long shards, Q request) throws IOException, InterruptedException;
    }

    /** A background task, which may run until it is interrupted. */
    @FunctionalInterface
    public interface BackgroundTask {
        void run() throws InterruptedException;
    }

    private record GroupNumbers(String topologyText, List<Integer> numbers) {}

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupRpcClient.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final int IDLE_CLIENTS_MAX = 4;

    /** The maximum number of concurrent jobs per pool. Each job holds the responses of all groups on the heap. */
    private static final int JOBS_MAX = 4;

    private static final int JOBS_WAITING_MAX = 256;

    private final DataNode node;
    private final ShardGroupTopology topology;
    private final ShardLeaderClientFactory clientFactory;
    private final ShardMigrationCommitter committer;
    private final ExecutorService backgroundExecutor;
    private final Consumer<ShardGroupRpcServer.Endpoint<?, ?>> handlerRegistry;

    private final ShardGroupHints hints;

    private final ReentrantLock nameLock = new ReentrantLock();

    private final ExecutorService sharedJobPool;

    /** A job pool for each group, by group number. */
    private final Map<Integer, ExecutorService> jobPoolsByGroup = new ConcurrentHashMap<>();

    /** The groups whose last RPC has failed. */
    private final Set<Integer> unreachableGroups = ConcurrentHashMap.newKeySet();

    /** The pooled idle clients, by group number. */
    private final Map<Integer, LinkedBlockingDeque<ShardLeaderClient>> idleClients = new ConcurrentHashMap<>();

    /** Cached because event loops need the numbers in each poll of the change feed. */
    private volatile GroupNumbers cachedGroupNumbers = new GroupNumbers("", List.of());

    ShardGroupRpcClient(
            ShardLeaderClientFactory clientFactory,
            ShardMigrationCommitter committer,
            ExecutorService backgroundExecutor,
            Consumer<ShardGroupRpcServer.Endpoint<?, ?>> handlerRegistry) {
        this.node = clientFactory.node();
        this.topology = node.groups();
        this.clientFactory = clientFactory;
        this.committer = committer;
        this.backgroundExecutor = backgroundExecutor;
        this.handlerRegistry = handlerRegistry;
        this.hints = new ShardGroupHints(node.scheduler()::nanoTime);
        this.sharedJobPool = newJobPool(node.scheduler());
    }

    private static ExecutorService newJobPool(ClusterScheduler scheduler) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                JOBS_MAX,
                JOBS_MAX,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(JOBS_WAITING_MAX),
                scheduler.threadFactory("synap-gather"));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    public DataNode node() {
        return node;
    }

    /** Returns the hints that decide when periodic RPCs are due. */
    public ShardGroupHints hints() {
        return hints;
    }

    /**
     * Returns the lock that is held while a group name is assigned or a group is removed. A removal can still be rolled
     * back after it has changed the topology, so the group's name must not be reassigned meanwhile.
     */
    ReentrantLock nameLock() {
        return nameLock;
    }

    /** Returns the number of this node's group. */
    public int ownGroupNumber() {
        return clientFactory.topology().self();
    }

    /** Returns the numbers of all groups, also on a spare. The list is empty if no group was ever added. */
    public List<Integer> groupNumbers() {
        String text = clientFactory.topologyText().get();
        GroupNumbers cached = cachedGroupNumbers;
        if (!cached.topologyText().equals(text)) {
            cached = new GroupNumbers(
                    text, List.copyOf(ClusterTopology.of(text).members().keySet()));
            cachedGroupNumbers = cached;
        }
        return cached.numbers();
    }

    /** Registers the handler for one kind of RPC. */
    public <Q, R> void registerHandler(ShardGroupRpc<Q, R> rpc, RpcHandler<Q, R> handler) {
        handlerRegistry.accept(new ShardGroupRpcServer.Endpoint<>(rpc, handler));
    }

    /** Registers the handler for one kind of RPC of a {@link ScatterGather.Job}. */
    public <Q, R> void registerShardHandler(ScatterRpc<Q, R> rpc, ShardHandler<Q, R> handler) {
        ReentrantLock lock = new ReentrantLock();
        ShardAccessor[] access = new ShardAccessor[1];
        RpcHandler<ScatterRpc.Request<Q>, R> serialized = request -> {
            lock.lockInterruptibly();
            try {
                // The accessor is created on first use, and is guarded by the lock.
                access[0] = access[0] == null ? node.newAccessor() : access[0];
                return runHandlerInBatch(handler, access[0], request);
            } finally {
                lock.unlock();
            }
        };
        registerHandler(rpc.perGroup(), request -> handleShards(serialized, request));
    }

    private static <Q, R> R runHandlerInBatch(
            ShardHandler<Q, R> handler, ShardAccessor access, ScatterRpc.Request<Q> request)
            throws IOException, InterruptedException {
        access.refreshClockAndBudget();
        try {
            return handler.handle(access, request.shards(), request.body());
        } finally {
            access.endBatch();
        }
    }

    /**
     * Runs the handler for the requested shards that this group serves. It awaits the commit outside the handler's
     * lock, so that concurrent requests share one commit.
     */
    private <Q, R> ScatterRpc.Response<R> handleShards(
            RpcHandler<ScatterRpc.Request<Q>, R> handler, ScatterRpc.Request<Q> request)
            throws IOException, InterruptedException {
        Map<Integer, ShardPlacement> placementsBefore = servedPlacements(request.shards());
        long shards = placementsBefore.keySet().stream()
                .mapToLong(shard -> 1L << shard)
                .sum();
        if (shards == 0) {
            return ScatterRpc.Response.none();
        }
        R response;
        try {
            response = handler.handle(new ScatterRpc.Request<>(shards, request.body()));
        } catch (SynapException e) {
            if (e.code() != ErrorCode.MOVED && e.code() != ErrorCode.SHARD_MOVING) {
                throw e;
            }
            // After a write, this error would become an unknown outcome, which the caller does not retry.
            return ScatterRpc.Response.none();
        }
        awaitCommitted();
        // If a shard began to migrate meanwhile, the response may be incomplete, so the caller must retry.
        return servedPlacements(shards).equals(placementsBefore)
                ? new ScatterRpc.Response<>(shards, Optional.of(response))
                : ScatterRpc.Response.none();
    }

    /**
     * Returns the ownership records of the requested shards that this group serves. Shards that are fenced after a
     * restore are omitted.
     */
    private Map<Integer, ShardPlacement> servedPlacements(long shards) {
        Map<Integer, ShardPlacement> served = new HashMap<>();
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            ShardPlacement placement = node.engine().shard(shard).placement();
            if (placement.state() == ShardPlacement.State.SERVED
                    && !node.engine().isFenced(shard)) {
                served.put(shard, placement);
            }
        }
        return served;
    }

    /** Blocks until a quorum has committed everything that this leader has executed so far. */
    public void awaitCommitted() throws IOException, InterruptedException {
        committer.awaitCommitted();
    }

    @Override
    public <Q, R> R call(int group, ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        return call(group, rpc, request, _ -> {});
    }

    private <Q, R> R call(int group, ShardGroupRpc<Q, R> rpc, Q request, LongConsumer beforeSend) throws IOException {
        LinkedBlockingDeque<ShardLeaderClient> pool =
                idleClients.computeIfAbsent(group, _ -> new LinkedBlockingDeque<>(IDLE_CLIENTS_MAX));
        ShardLeaderClient client =
                Objects.requireNonNullElseGet(pool.pollFirst(), () -> clientFactory.leaderClient(group, TIMEOUT));
        try {
            R response = client.call(rpc, request, beforeSend);
            release(client, pool);
            return response;
        } catch (RuntimeException e) {
            // The handler has responded with an error, or nothing was sent, so the connection is intact.
            release(client, pool);
            throw e;
        } catch (IOException e) {
            // Close the pooled clients too, because they are connected to the same server.
            closeClients(pool);
            client.close();
            throw e;
        }
    }

    private void release(ShardLeaderClient client, LinkedBlockingDeque<ShardLeaderClient> pool) throws IOException {
        if (!pool.offerFirst(client)) {
            client.close();
        } else if (backgroundExecutor.isShutdown()) {
            closeClients(pool);
        }
    }

    @Override
    public <Q, R> R callWithRetry(IntSupplier group, long timeoutMillis, ShardGroupRpc<Q, R> rpc, Supplier<Q> request)
            throws InterruptedException {
        return callWithRetry(group, newRetries(rpc, deadlineIn(timeoutMillis)), rpc, request);
    }

    private Deadline deadlineIn(long millis) {
        return node.scheduler().deadline(Duration.ofMillis(millis));
    }

    private RpcRetries newRetries(ShardGroupRpc<?, ?> rpc, Deadline deadline) {
        return new RpcRetries(rpc, node.scheduler(), deadline, RequestEffects.ofThread());
    }

    private <Q, R> R callWithRetry(IntSupplier group, RpcRetries retries, ShardGroupRpc<Q, R> rpc, Supplier<Q> request)
            throws InterruptedException {
        while (true) {
            R response = attempt(retries, group.getAsInt(), rpc, request);
            if (response != null) {
                return response;
            }
            retries.awaitRetry();
        }
    }

    /** Like {@link #callWithRetry}, for the group that serves the shard to which the name hashes. */
    public <Q> void callOwner(byte[] name, ShardGroupRpc<Q, NoBody> rpc, Q request) throws InterruptedException {
        var _ = callOwner(HashSlots.shardOf(name), rpc, () -> request);
    }

    @Override
    public <Q, R> R callOwner(int shard, ShardGroupRpc<Q, R> rpc, Supplier<Q> request) throws InterruptedException {
        int owner = topology.owner(shard);
        // Other calls queue behind this one, so fail fast if the group timed out before and still has no leader.
        boolean isUnreachable = unreachableGroups.contains(owner) && topology.leader(owner) == null;
        if (isUnreachable) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        RpcRetries retries = newRetries(rpc, deadlineIn(LeaderTracker.LEADER_WAIT_MILLIS_MAX));
        try {
            R response = callWithRetry(() -> topology.servingGroup(shard), retries, rpc, request);
            unreachableGroups.remove(owner);
            return response;
        } catch (SynapException e) {
            if (retries.hasTimedOutWithoutLeader() && owner != topology.ownGroup()) {
                unreachableGroups.add(owner);
            }
            throw e;
        }
    }

    @Override
    public <T> CompletionStage<T> start(RequestEffects effects, Job<T> job) {
        return startWithTimeout(LeaderTracker.LEADER_WAIT_MILLIS_MAX, effects, job);
    }

    /**
     * Starts a job whose queueing time and retries share one deadline. After the deadline, each remaining query is
     * attempted once.
     */
    <T> CompletionStage<T> startWithTimeout(long millis, RequestEffects effects, Job<T> job) {
        return submit(sharedJobPool, millis, effects, job);
    }

    @Override
    public <T> CompletionStage<T> start(int group, RequestEffects effects, Job<T> job) {
        return submit(
                jobPoolsByGroup.computeIfAbsent(group, _ -> newJobPool(node.scheduler())),
                LeaderTracker.LEADER_WAIT_MILLIS_MAX,
                effects,
                job);
    }

    private <T> CompletionStage<T> submit(ExecutorService pool, long millis, RequestEffects effects, Job<T> job) {
        Deadline deadline = deadlineIn(millis);
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            pool.execute(() -> {
                try (var _ = effects.bindToThread()) {
                    if (deadline.isExpired()) {
                        throw new SynapException(ErrorCode.OVERLOADED);
                    }
                    result.complete(job.run(new JobQueries(deadline)));
                } catch (InterruptedException e) {
                    result.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
                } catch (IOException | RuntimeException e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            throw new SynapException(pool.isShutdown() ? ErrorCode.SHUTTING_DOWN : ErrorCode.OVERLOADED);
        }
        return result;
    }

    @Override
    public <Q, R> List<R> gather(ScatterRpc<Q, R> rpc, long shards, Supplier<Q> request)
            throws IOException, InterruptedException {
        return gather(rpc, shards, request, deadlineIn(LeaderTracker.LEADER_WAIT_MILLIS_MAX));
    }

    /**
     * Calls the owners of the shards until all shards are covered. Each response starts with the mask of the shards
     * that it covers; the others, which may have migrated, are retried.
     */
    private <Q, R> List<R> gather(ScatterRpc<Q, R> rpc, long shards, Supplier<Q> request, Deadline deadline)
            throws InterruptedException {
        RpcRetries retries = newRetries(rpc.perGroup(), deadline);
        List<R> responses = new ArrayList<>();
        long pendingShards = shards;
        while (true) {
            for (int group : owners(pendingShards)) {
                long requestedShards = pendingShards;
                ScatterRpc.Response<R> response = attempt(
                        retries, group, rpc.perGroup(), () -> new ScatterRpc.Request<>(requestedShards, request.get()));
                if (response != null) {
                    response.body().ifPresent(responses::add);
                    pendingShards &= ~response.shards();
                }
            }
            if (pendingShards == 0) {
                return responses;
            }
            retries.awaitRetry();
        }
    }

    private int[] owners(long shards) {
        return IntStream.range(0, HashSlots.SHARDS)
                .filter(shard -> (shards & 1L << shard) != 0)
                .map(topology::owner)
                .distinct()
                .toArray();
    }

    /** The queries of one job, which share its deadline. */
    private final class JobQueries implements Shards {
        private final Deadline deadline;

        JobQueries(Deadline deadline) {
            this.deadline = deadline;
        }

        @Override
        public <Q, R> List<R> query(ScatterRpc<Q, R> rpc, long shards, Q request) throws InterruptedException {
            return gather(rpc, shards, () -> request, deadline);
        }
    }

    /** Makes one attempt. Returns the response, or null if the caller should retry. */
    private <Q, R> @Nullable R attempt(RpcRetries retries, int group, ShardGroupRpc<Q, R> rpc, Supplier<Q> request) {
        if (backgroundExecutor.isShutdown()) {
            throw retries.giveUp(new SynapException(ErrorCode.SHUTTING_DOWN));
        }
        if (group == 0) {
            return null;
        }
        return retries.attempt(group, () -> {
            try {
                return call(group, rpc, request.get(), retries::beforeSend);
            } catch (RpcRefusedException e) {
                // An outdated group and a restored copy of a group are refused for other reasons.
                throw topology.supportsLevel(group, rpc.featureLevel())
                                || topology.isOutdated(group)
                                || topology.recognition().isCopy()
                        ? e
                        : new RpcRefusedException(e.getMessage() + "; it needs feature level " + rpc.featureLevel());
            }
        });
    }

    /**
     * Runs a task on a thread that is interrupted when the server stops.
     *
     * @return false if the server is already stopping
     */
    public boolean tryRunInBackground(BackgroundTask task) {
        try {
            backgroundExecutor.execute(() -> {
                try {
                    task.run();
                } catch (InterruptedException e) {
                    LOG.debug("work for other groups ends, because the server stops", e);
                } catch (RuntimeException | Error e) {
                    node.scheduler().reportFailure(Thread.currentThread().getName(), e);
                }
            });
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Whether the server is stopping. */
    public boolean isClosed() {
        return backgroundExecutor.isShutdown();
    }

    /** Stops the job pools and closes the idle clients. The shared thread pool must already be shut down. */
    void close() {
        var _ = sharedJobPool.shutdownNow();
        jobPoolsByGroup.values().forEach(ExecutorService::shutdownNow);
        idleClients.values().forEach(ShardGroupRpcClient::closeClients);
    }

    private static void closeClients(LinkedBlockingDeque<ShardLeaderClient> pool) {
        for (ShardLeaderClient client = pool.poll(); client != null; client = pool.poll()) {
            try {
                client.close();
            } catch (IOException e) {
                LOG.debug("a connection to a group cannot be closed", e);
            }
        }
    }
}
