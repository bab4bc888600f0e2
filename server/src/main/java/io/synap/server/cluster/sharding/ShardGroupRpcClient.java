package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.cluster.sharding.ShardGroupRpcServer.RpcHandler;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends RPCs to the leaders of shard groups, the own one included, over pooled connections. Thread-safe. RPCs block, so
 * event loops only {@link #start} jobs. A handler's {@link SynapException} is rethrown to the caller.
 */
public final class ShardGroupRpcClient implements ScatterGather {

    /** Handles a request for some shards of this group. Requests are serialized. */
    @FunctionalInterface
    public interface ShardHandler {
        /** @param shards not empty; bit i is shard i */
        void handle(ShardAccessor access, long shards, DataInputStream request, DataOutputStream out)
                throws IOException, InterruptedException;
    }

    /** Runs until it is interrupted. */
    @FunctionalInterface
    public interface Work {
        void run() throws InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupRpcClient.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long RETRY_MILLIS = 100;
    private static final int IDLE_MAX = 4;

    /** Each one holds the responses of all groups on the heap. */
    private static final int JOBS_MAX = 4;

    private static final int JOBS_WAITING_MAX = 256;

    private final DataNode node;
    private final ShardGroupTopology groups;
    private final ShardLeaderClientFactory clients;
    private final ShardMigrationCommitter writer;
    private final ExecutorService threads;
    private final BiConsumer<String, RpcHandler> handlers;

    private final ShardGroupHints hints = new ShardGroupHints(System::nanoTime);

    private final ReentrantLock nameLock = new ReentrantLock();

    private final ExecutorService jobs = newJobPool();

    /** By the number of the group. */
    private final Map<Integer, ExecutorService> groupJobs = new ConcurrentHashMap<>();

    /** The groups whose last RPC has failed. */
    private final Set<Integer> unreachableGroups = ConcurrentHashMap.newKeySet();

    /** By the number of the group. */
    private final Map<Integer, LinkedBlockingDeque<ShardLeaderClient>> idle = new ConcurrentHashMap<>();

    ShardGroupRpcClient(
            ShardLeaderClientFactory clients,
            ShardMigrationCommitter writer,
            ExecutorService threads,
            BiConsumer<String, RpcHandler> handlers) {
        this.node = clients.node();
        this.groups = node.groups();
        this.clients = clients;
        this.writer = writer;
        this.threads = threads;
        this.handlers = handlers;
    }

    private static ExecutorService newJobPool() {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                JOBS_MAX,
                JOBS_MAX,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(JOBS_WAITING_MAX),
                Thread.ofPlatform().name("synap-gather-", 0).daemon().factory());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    public DataNode node() {
        return node;
    }

    /** Tells periodic RPCs when they are due. */
    public ShardGroupHints hints() {
        return hints;
    }

    /** Held while the name of a group is assigned, and during a removal, which unlists the group before it is final. */
    ReentrantLock nameLock() {
        return nameLock;
    }

    /** The number of the own group. */
    public int self() {
        return clients.topology().self();
    }

    /** Registers the handler for one kind of RPC. */
    public void on(String kind, RpcHandler handler) {
        handlers.accept(kind, request -> {
            try {
                Body response = handler.handle(request);
                return out -> {
                    out.writeUTF("");
                    response.writeTo(out);
                };
            } catch (SynapException refused) {
                return out -> {
                    out.writeUTF(refused.code().name());
                    ShardGroupRpcCodec.write(out, String.valueOf(refused.getMessage()));
                };
            }
        });
    }

    /** Registers the handler for one kind of RPC of a {@link ScatterGather.Job}. */
    public void onShards(String kind, ShardHandler part) {
        ReentrantLock lock = new ReentrantLock();
        ShardAccessor[] access = new ShardAccessor[1];
        ShardResponder serialized = (shards, request, out) -> {
            lock.lockInterruptibly();
            try {
                access[0] = access[0] == null ? node.newAccess() : access[0];
                respond(part, access[0], shards, request, out);
            } finally {
                lock.unlock();
            }
        };
        on(kind, request -> handleShards(serialized, request));
    }

    @FunctionalInterface
    private interface ShardResponder {
        void respond(long shards, DataInputStream request, DataOutputStream out)
                throws IOException, InterruptedException;
    }

    private static void respond(
            ShardHandler part, ShardAccessor access, long shards, DataInputStream request, DataOutputStream out)
            throws IOException, InterruptedException {
        access.tick();
        try {
            part.handle(access, shards, request, out);
        } finally {
            access.endBatch();
        }
    }

    /** Concurrent requests wait for the same commit. */
    private Body handleShards(ShardResponder responder, DataInputStream request)
            throws IOException, InterruptedException {
        long wanted = request.readLong();
        Map<Integer, ShardPlacement> before = served(wanted);
        long shards = before.keySet().stream().mapToLong(shard -> 1L << shard).sum();
        ByteArrayOutputStream response = new ByteArrayOutputStream();
        if (shards != 0) {
            responder.respond(shards, request, new DataOutputStream(response));
            awaitCommitted();
            if (!served(shards).equals(before)) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
        }
        return out -> {
            out.writeLong(shards);
            response.writeTo(out);
        };
    }

    private Map<Integer, ShardPlacement> served(long shards) {
        Map<Integer, ShardPlacement> served = new HashMap<>();
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int shard = Long.numberOfTrailingZeros(rest);
            ShardPlacement placement = node.engine().shard(shard).placement();
            if (placement.state() == ShardPlacement.State.SERVED
                    && !node.engine().isFenced(shard)) {
                served.put(shard, placement);
            }
        }
        return served;
    }

    /** Returns when a majority has all that this leader has executed until now. */
    public void awaitCommitted() throws IOException, InterruptedException {
        writer.awaitCommitted();
    }

    /**
     * Calls a group once.
     *
     * @throws IOException if the outcome is not known
     */
    public DataInputStream call(int group, String kind, Body body) throws IOException {
        LinkedBlockingDeque<ShardLeaderClient> open =
                idle.computeIfAbsent(group, _ -> new LinkedBlockingDeque<>(IDLE_MAX));
        ShardLeaderClient client = Objects.requireNonNullElseGet(open.pollFirst(), () -> clients.of(group, TIMEOUT));
        DataInputStream response;
        try {
            response = client.call(kind, body);
        } catch (IOException failed) {
            // They lead to the same server.
            close(open);
            client.close();
            throw failed;
        }
        if (!open.offerFirst(client)) {
            client.close();
        } else if (threads.isShutdown()) {
            close(open);
        }
        return bodyOf(response);
    }

    /** The body of a response from a handler that was registered with {@link #on}. Throws the handler's {@link SynapException}. */
    public static DataInputStream bodyOf(DataInputStream response) throws IOException {
        String code = response.readUTF();
        if (!code.isEmpty()) {
            throw new SynapException(ErrorCode.valueOf(code), ShardGroupRpcCodec.text(response));
        }
        return response;
    }

    @Override
    public DataInputStream call(int group, String kind, byte[] request) throws IOException {
        return call(group, kind, out -> out.write(request));
    }

    /**
     * Retries until there is a response, so a request can arrive twice.
     *
     * @param group tells which one it is by now; 0 while there is none
     * @throws SynapException NO_LEADER if there is no response within the time
     */
    public DataInputStream callWithRetry(IntSupplier group, long millis, String kind, Body body)
            throws InterruptedException {
        Retries attempts = new Retries(millis);
        while (true) {
            DataInputStream response = attempts.call(group.getAsInt(), kind, body);
            if (response != null) {
                return response;
            }
            attempts.pause();
        }
    }

    /** As {@link #callWithRetry}, for the group that serves the shard of a name. */
    public void callOwner(byte[] name, String kind, Body body) throws InterruptedException {
        int shard = HashSlots.shardOf(name);
        int owner = groups.owner(shard);
        // Others wait behind this, so a group that has not returned is not waited for again.
        boolean isUnreachable = unreachableGroups.contains(owner) && groups.leader(owner) == null;
        if (isUnreachable) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        try {
            var _ = callWithRetry(() -> groups.server(shard), LeaderTracker.WAIT_MILLIS_MAX, kind, body);
            unreachableGroups.remove(owner);
        } catch (SynapException failed) {
            if (failed.code() == ErrorCode.NO_LEADER && owner != groups.self()) {
                unreachableGroups.add(owner);
            }
            throw failed;
        }
    }

    @Override
    public <T> CompletionStage<T> start(Job<T> job) {
        return startWithin(LeaderTracker.WAIT_MILLIS_MAX, job);
    }

    /** The wait for a thread and the retries of all steps share the timeout. After it, each step has one attempt. */
    <T> CompletionStage<T> startWithin(long millis, Job<T> job) {
        return submit(jobs, millis, job);
    }

    @Override
    public <T> CompletionStage<T> start(int group, Job<T> job) {
        return submit(groupJobs.computeIfAbsent(group, _ -> newJobPool()), LeaderTracker.WAIT_MILLIS_MAX, job);
    }

    private <T> CompletionStage<T> submit(ExecutorService pool, long millis, Job<T> job) {
        Retries attempts = new Retries(millis);
        CompletableFuture<T> done = new CompletableFuture<>();
        try {
            pool.execute(() -> {
                try {
                    if (attempts.isExpired()) {
                        throw new SynapException(ErrorCode.OVERLOADED);
                    }
                    done.complete(job.run((kind, shards, request) -> gather(kind, shards, request, attempts)));
                } catch (InterruptedException stopping) {
                    done.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
                } catch (IOException | RuntimeException failed) {
                    done.completeExceptionally(failed);
                }
            });
        } catch (RejectedExecutionException full) {
            throw new SynapException(pool.isShutdown() ? ErrorCode.SHUTTING_DOWN : ErrorCode.OVERLOADED);
        }
        return done;
    }

    @Override
    public List<DataInputStream> gather(String kind, long shards, Supplier<byte[]> request)
            throws IOException, InterruptedException {
        return gather(kind, shards, request, new Retries(LeaderTracker.WAIT_MILLIS_MAX));
    }

    private List<DataInputStream> gather(String kind, long shards, Supplier<byte[]> request, Retries attempts)
            throws IOException, InterruptedException {
        List<DataInputStream> responses = new ArrayList<>();
        long missing = shards;
        while (true) {
            for (int group : owners(missing)) {
                long wanted = missing;
                DataInputStream response = attempts.call(group, kind, out -> {
                    out.writeLong(wanted);
                    out.write(request.get());
                });
                long answered = response == null ? 0 : response.readLong();
                if (answered != 0) {
                    responses.add(response);
                    missing &= ~answered;
                }
            }
            if (missing == 0) {
                return responses;
            }
            attempts.pause();
        }
    }

    private int[] owners(long shards) {
        return IntStream.range(0, HashSlots.SHARDS)
                .filter(shard -> (shards & 1L << shard) != 0)
                .map(groups::owner)
                .distinct()
                .toArray();
    }

    /** The attempts to get one response. */
    private final class Retries {
        private final long deadline;
        private SynapException reason = new SynapException(ErrorCode.SHARD_MOVING);

        Retries(long millis) {
            deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        }

        /** Null if it should be asked again. */
        @Nullable
        DataInputStream call(int group, String kind, Body body) {
            if (threads.isShutdown()) {
                throw new SynapException(ErrorCode.SHUTTING_DOWN);
            }
            try {
                return group == 0 ? null : ShardGroupRpcClient.this.call(group, kind, body);
            } catch (RpcRefusedException refused) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "group " + group + ": " + refused.getMessage());
            } catch (IOException unreachable) {
                reason = new SynapException(
                        ErrorCode.NO_LEADER,
                        "group " + group + " of the cluster does not answer: " + unreachable.getMessage());
            } catch (SynapException refused) {
                if (refused.code() != ErrorCode.MOVED
                        && refused.code() != ErrorCode.SHARD_MOVING
                        && refused.code() != ErrorCode.NO_LEADER) {
                    throw refused;
                }
            }
            return null;
        }

        boolean isExpired() {
            return System.nanoTime() - deadline > 0;
        }

        void pause() throws InterruptedException {
            if (isExpired()) {
                throw reason;
            }
            Thread.sleep(RETRY_MILLIS);
        }
    }

    /**
     * Runs something on a thread that is interrupted when the server stops.
     *
     * @return false if it stops already
     */
    public boolean run(Work work) {
        try {
            threads.execute(() -> {
                try {
                    work.run();
                } catch (InterruptedException stopping) {
                    LOG.debug("work for other groups ends, because the server stops", stopping);
                }
            });
            return true;
        } catch (RejectedExecutionException stopping) {
            return false;
        }
    }

    /** Whether the server stops. */
    public boolean isClosed() {
        return threads.isShutdown();
    }

    /** The threads were shut down before. */
    void close() {
        var _ = jobs.shutdownNow();
        groupJobs.values().forEach(ExecutorService::shutdownNow);
        idle.values().forEach(ShardGroupRpcClient::close);
    }

    private static void close(LinkedBlockingDeque<ShardLeaderClient> open) {
        for (ShardLeaderClient client = open.poll(); client != null; client = open.poll()) {
            try {
                client.close();
            } catch (IOException failed) {
                LOG.debug("a connection to a group cannot be closed", failed);
            }
        }
    }
}
