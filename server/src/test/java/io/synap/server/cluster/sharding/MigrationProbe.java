package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.cluster.membership.ClusterMemberRuntime;
import io.synap.server.cluster.sharding.ShardGroupRpcServer.RpcHandler;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Observes and disturbs the shard migrations that a member receives. Thread-safe. */
public record MigrationProbe(TestServer server) {
    /** Runs before a request is handled; an exception is the response. */
    @FunctionalInterface
    public interface Action {
        void run() throws IOException;
    }

    public void beforeFileChunk(Action action) {
        before(MigrationRpcs.FILE_CHUNKS, action);
    }

    /** For a small shard, the first one loads the image. */
    public void beforePiece(Action action) {
        before(MigrationRpcs.SHARD_CHUNK, action);
        before(MigrationRpcs.FOLLOWING_CHUNK, action);
    }

    private void before(ShardGroupRpc<?, ?> rpc, Action action) {
        intercept(rpc.name(), real -> request -> {
            action.run();
            return real.handle(request);
        });
    }

    /** Wraps the handler of any RPC. */
    void intercept(String rpcName, UnaryOperator<RpcHandler<Object, Object>> wrapper) {
        var real = endpoint(rpcName);
        rpcServer().rpcClient().registerHandler(real.rpc(), wrapper.apply(real.handler()));
    }

    /** Answers DISK_FULL to changes of topics in this state, until the returned action runs. */
    Runnable refuseTopicChanges(SharedTopic.State state) {
        AtomicBoolean refuses = new AtomicBoolean(true);
        intercept("change topic parts", real -> request -> {
            if (refuses.get() && request.toString().contains(state.name())) {
                throw new SynapException(ErrorCode.DISK_FULL, "the disk is full");
            }
            return real.handle(request);
        });
        return () -> refuses.set(false);
    }

    /** Ends a migration without a retry. */
    public static IOException refusal() {
        return new RpcRefusedException("the test ends the migration");
    }

    /** Makes the group report this feature level, until the returned action runs. */
    Runnable reportLevel(int level) {
        AtomicBoolean isActive = new AtomicBoolean(true);
        RpcCodec<ShardGroupStatus> codec = TopologyRpcs.STATUS.responseCodec().apply(Optional.empty());
        intercept(TopologyRpcs.STATUS.name(), real -> request -> {
            byte[] status = codec.encode((ShardGroupStatus) real.handle(request));
            if (isActive.get()) {
                ByteBuffer.wrap(status).putInt(status.length - Long.BYTES - Integer.BYTES, level);
            }
            return codec.decode(status);
        });
        return () -> isActive.set(false);
    }

    /** As if the source had been silent for an hour. */
    void expireTimeouts() {
        AtomicLongArray last = (AtomicLongArray) field(field(rpcServer(), "migrationTarget"), "lastRequestNanos");
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            last.set(shard, System.nanoTime() - TimeUnit.HOURS.toNanos(1));
        }
    }

    public DiskHistoryFileStore store() {
        return Objects.requireNonNull(server.node().history().store());
    }

    /** The runs with an intact file. */
    public List<HistoryFileId> stored() {
        return SealedRoom.files(server.persistence().directory()).stream()
                .map(HistoryFileId::parse)
                .filter(store()::isStored)
                .toList();
    }

    /** Takes the snapshots after which the released files are deleted. */
    public void snapshotTwice() {
        for (int i = 0; i < 2; i++) {
            var _ = server.persistence().snapshots().requestSnapshot().join();
        }
    }

    /** All files of a data directory's history, also partial ones. */
    static List<Path> files(Path data) {
        if (!Files.exists(data.resolve("history"))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(data.resolve("history"))) {
            return files.toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @SuppressWarnings("unchecked") // the type of the field
    private ShardGroupRpcServer.Endpoint<Object, Object> endpoint(String rpcName) {
        var endpoints = (Map<String, ShardGroupRpcServer.Endpoint<Object, Object>>) field(rpcServer(), "endpoints");
        return Objects.requireNonNull(endpoints.get(rpcName));
    }

    private ShardGroupRpcServer rpcServer() {
        return ((ClusterMemberRuntime) field(server.instance(), "clusterComponents")).shardGroupRpcServer();
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return Objects.requireNonNull(field.get(owner));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
