package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.log.OperationLog;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the RPCs of other shard groups on the leader, and polls those groups on every member. Thread-safe. */
public final class ShardGroupRpcServer implements AutoCloseable {

    /** Handles one kind of request on the leader, on a thread that can block. */
    @FunctionalInterface
    public interface RpcHandler {
        /** @throws IOException a {@link RpcRefusedException} if there is no use in asking again */
        Body handle(DataInputStream request) throws IOException, InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupRpcServer.class);
    private static final int REQUESTS_MAX = 64;

    /** Those for requests, and a few for each other group. */
    private static final int THREADS_MAX = 512;

    private static final long CLOSE_SECONDS_MAX = 30;

    private final DataNode node;
    private final ShardLeaderClientFactory clients;
    private final ShardMigrationCommitter writer;
    private final RestoredGroupFence fence;
    private final MigrationTarget migrationTarget;
    private final MigrationFileReceiver files;
    private final ShardMigrationScheduler migrations;
    private final TopologyChangeExecutor changes;
    private final ShardGroupRpcClient rpcClient;
    private final ShardGroupAnnouncer announcer;
    private final ShardGroupTrafficMetrics metrics;
    private final Map<String, RpcHandler> handlers = new ConcurrentHashMap<>();
    private final Semaphore rpcs = new Semaphore(REQUESTS_MAX);

    /** Platform threads, because the copy of a shard keeps one busy. */
    private final ExecutorService threads = new ThreadPoolExecutor(
            0,
            THREADS_MAX,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("synap-groups-", 0).daemon().factory());

    /** By the number of the group. Confined to the thread that runs. */
    private final Map<Integer, Future<?>> pollers = new HashMap<>();

    /** Released when the list of groups has changed. */
    private final Semaphore changed = new Semaphore(0);

    /** @param log this member's own log of what was committed */
    public ShardGroupRpcServer(DataNode node, RaftGroupClient group, OperationLog log) {
        this(new ShardLeaderClientFactory(node, group), log);
        node.groups().scatterGather(rpcClient);
    }

    private ShardGroupRpcServer(ShardLeaderClientFactory clients, OperationLog log) {
        this.node = clients.node();
        this.clients = clients;
        this.writer = new ShardMigrationCommitter(node);
        this.fence = new RestoredGroupFence(
                node,
                clients.own(),
                writer,
                () -> ClusterTopology.of(storedTopology(node)).others());
        this.migrationTarget = new MigrationTarget(node, writer);
        this.files = new MigrationFileReceiver(node, writer);
        this.migrations = new ShardMigrationScheduler(log, writer, clients, threads);
        this.rpcClient = new ShardGroupRpcClient(clients, writer, threads, handlers::put);
        this.changes = new TopologyChangeExecutor(clients, writer, rpcClient.nameLock());
        this.announcer = new ShardGroupAnnouncer(clients, rpcClient, migrations::moving);
        this.metrics = new ShardGroupTrafficMetrics(announcer::hintsReceived);
        handlers.put(ShardGroupStatus.REQUEST, this::status);
        handlers.put(MigrationTarget.BEGIN, migrationTarget::begin);
        handlers.put(MigrationTarget.CHUNK, migrationTarget::receiveChunk);
        handlers.put(MigrationTarget.HOLD, migrationTarget::hold);
        handlers.put(MigrationFileReceiver.MISSING, files::missing);
        handlers.put(MigrationFileReceiver.CHUNK, files::receiveChunk);
        handlers.put(MigrationTarget.TAKE_OVER, request -> migrationTarget.takeOver(request, fence));
        handlers.put(MigrationTarget.DISCARD, migrationTarget::discard);
        handlers.put(ShardMigrationScheduler.MOVE, migrations::move);
        handlers.put(ShardMigrationScheduler.ABORT, migrations::abort);
        handlers.put(TopologyChangeExecutor.ADD, changes::add);
        handlers.put(TopologyChangeExecutor.JOIN, changes::join);
        handlers.put(TopologyChangeExecutor.REMOVE, changes::remove);
        rpcClient.on(ShardSizeReport.REQUEST, _ -> ShardSizeReport.measure(node, writer)::writeTo);
    }

    /** For the features of the server. */
    public ShardGroupRpcClient rpcClient() {
        return rpcClient;
    }

    /** Lets hints over a grid replace most polls. Called before {@link #start}. */
    public void exchangeHints(ClusterGrid grid) {
        announcer.start(grid);
    }

    public MetricSource metrics() {
        return metrics;
    }

    /** For a spare. It only sends RPCs, so it is never started. */
    public static ShardGroupRpcServer ofSpare(DataNode node, RaftGroupClient group, OperationLog log) {
        ShardGroupRpcServer server =
                new ShardGroupRpcServer(new ShardLeaderClientFactory(node, group, () -> storedTopology(node)), log);
        server.watchTopology(server::readUnlistedGroup);
        return server;
    }

    /** Sets the requirements for a joining group. */
    public void require(ShardGroupJoinCheck requirements) {
        changes.require(requirements);
    }

    public void start() {
        watchTopology(this::readTopology);
    }

    private void watchTopology(Runnable reader) {
        node.records().onChange(name -> {
            if (name.equals(ClusterTopology.RECORD)) {
                reader.run();
            }
        });
        reader.run();
    }

    /** Called after the start of the Raft node, which fails the node if its data directory was copied from another member. */
    public void startPolling() {
        if (node.failure() == null) {
            threads.execute(this::run);
        }
    }

    /** Called before this member serves as the leader. See {@link RestoredGroupFence#onElected}. */
    public void onElected(boolean mayBeRestored) {
        fence.onElected(mayBeRestored);
    }

    private synchronized void readTopology() {
        String text = storedTopology(node);
        ClusterTopology list = ClusterTopology.of(text);
        node.groups().setGroups(list.self(), list.others(), text);
        readUnlistedGroup();
        changed.release();
    }

    private synchronized void readUnlistedGroup() {
        String text = storedTopology(node);
        node.groups()
                .setUnlistedGroup(
                        ClusterTopology.omitsOwnGroup(text)
                                ? ClusterTopology.of(text).self()
                                : 0);
    }

    private static String storedTopology(DataNode node) {
        SystemRecordState record = node.records().get(ClusterTopology.RECORD);
        return record == null ? "" : new String(record.value().toArray(), StandardCharsets.UTF_8);
    }

    private void run() {
        try {
            while (true) {
                List<Integer> others = node.groups().others();
                pollers.values().removeIf(Future::isDone);
                for (int group : others) {
                    pollers.computeIfAbsent(
                            group,
                            same -> threads.submit(new ShardGroupPoller(
                                    clients, changes, writer, fence, rpcClient.hints(), group)::run));
                }
                if (node.role() == ReplicationRole.PRIMARY) {
                    resumeMigrations();
                }
                updateRecords();
                files.removeAbandoned();
                long millis = others.isEmpty() ? Long.MAX_VALUE : ShardGroupPoller.INTERVAL_MILLIS;
                var _ = changed.tryAcquire(millis, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException | RejectedExecutionException stopping) {
            LOG.debug("the other groups are not watched any more", stopping);
        }
    }

    private void updateRecords() throws InterruptedException {
        try {
            fence.update();
            new GroupCopyGuard(clients).store(writer);
        } catch (IOException notNow) {
            LOG.debug("the next round tries again", notNow);
        }
    }

    private void resumeMigrations() throws InterruptedException {
        try {
            migrations.resume();
            migrationTarget.removeAbandoned();
        } catch (IOException notNow) {
            LOG.warn("an incomplete copy of a shard cannot be removed now: {}", notNow.getMessage());
        }
    }

    /**
     * The request can have the sender's list of groups. Once this group has acknowledged writes, an unknown group must not make it drop
     * shards.
     */
    private Body status(DataInputStream in) throws IOException, InterruptedException {
        if (in.available() > 0) {
            ClusterTopology reported = ClusterTopology.parse(in.readUTF());
            fence.ifFenced(() -> changes.change(current -> current.withLaterGroupsOf(reported)));
        }
        return this::describe;
    }

    private void describe(DataOutputStream out) throws IOException {
        long revision = announcer.revision();
        NavigableMap<Integer, Long> moves = new TreeMap<>();
        long leaving = migrations.moving();
        long keys = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            ShardPlacement placement = shard.placement();
            boolean leaves = placement.state() == State.LEAVING;
            if (placement.isOwned()) {
                moves.put(index, placement.moves() - (leaves ? 1 : 0));
                leaving |= leaves ? 1L << index : 0;
                keys += shard.keyCount();
            }
        }
        Server leader = Objects.requireNonNull(node.leadership()).leader();
        if (leader == null) {
            throw new IOException("the group has no leader");
        }
        ClusterTopology list = clients.topology();
        List<ClusterMember> members = clients.members(list.self());
        new ShardGroupStatus(
                        leader,
                        members,
                        node.time().clusterTime(),
                        moves,
                        leaving,
                        keys,
                        node.engine().usedBytes(),
                        list,
                        node.featureLevel().get(),
                        revision)
                .writeTo(out);
    }

    /** Handles a request of a {@link ShardLeaderClient}. It does not block. */
    public CompletableFuture<byte[]> handle(ByteBuffer request) {
        if (!rpcs.tryAcquire()) {
            return CompletableFuture.failedFuture(new IOException("other groups have too many open questions"));
        }
        DataInputStream in = ShardLeaderClient.input(request);
        try {
            return CompletableFuture.supplyAsync(() -> handle(in), threads)
                    .whenComplete((response, failed) -> rpcs.release());
        } catch (RejectedExecutionException noThread) {
            rpcs.release();
            return CompletableFuture.failedFuture(noThread);
        }
    }

    private byte[] handle(DataInputStream in) {
        try {
            long requestBytes = in.available();
            String cluster = in.readUTF();
            int sender = in.readInt();
            int group = in.readInt();
            String kind = in.readUTF();
            Body body = handler(cluster, sender, group, kind).handle(in);
            byte[] response = ShardGroupRpcCodec.bytes(out -> {
                out.writeByte(ShardLeaderClient.OK);
                body.writeTo(out);
            });
            if (sender != node.groups().self()) {
                metrics.answered(kind, requestBytes + response.length);
            }
            return response;
        } catch (IOException | SynapException failed) {
            return failure(
                    failed instanceof RpcRefusedException ? ShardLeaderClient.REFUSED : ShardLeaderClient.FAILED,
                    failed);
        } catch (InterruptedException stopping) {
            return failure(ShardLeaderClient.FAILED, new IOException("the server is stopping"));
        } catch (RuntimeException failed) {
            LOG.error("an RPC of another shard group has failed", failed);
            return failure(ShardLeaderClient.FAILED, failed);
        }
    }

    private RpcHandler handler(String cluster, int sender, int group, String kind) throws IOException {
        RpcHandler handler = handlers.get(kind);
        if (handler == null) {
            throw new RpcRefusedException("the version of this group does not know the question '" + kind + "'");
        }
        if (node.role() != ReplicationRole.PRIMARY && !MigrationFileReceiver.REQUESTS.contains(kind)) {
            throw new IOException("this server does not lead its group");
        }
        if (kind.equals(TopologyChangeExecutor.JOIN)) {
            return handler;
        }
        ClusterTopology list = clients.topology();
        // A member of the first group can ask before it knows that the cluster has got an id.
        if (!cluster.equals(list.clusterId()) && !(cluster.isEmpty() && list.self() == ShardGroupTopology.FIRST)) {
            throw new RpcRefusedException("the servers of group " + group + " belong to another cluster");
        }
        if (group != list.self()) {
            throw new RpcRefusedException("group " + list.self() + " runs at the addresses of group " + group);
        }
        // A group that was removed can still run.
        if (sender != list.self() && !list.others().contains(sender) && !kind.equals(ShardGroupStatus.REQUEST)) {
            throw new IOException("group " + sender + " does not belong to the cluster");
        }
        return handler;
    }

    private static byte[] failure(int status, Exception reason) {
        try {
            return ShardGroupRpcCodec.bytes(out -> {
                out.writeByte(status);
                out.writeUTF(String.valueOf(reason.getMessage()));
            });
        } catch (IOException tooLong) {
            throw new UncheckedIOException(tooLong);
        }
    }

    /** Returns when no thread uses the node any more. */
    @Override
    public void close() {
        threads.shutdownNow();
        rpcClient.close();
        try {
            if (!threads.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
                LOG.error("the work for other groups has not ended after {} s", CLOSE_SECONDS_MAX);
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        files.close();
    }
}
