package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.cluster.membership.ClusterMemberRuntime;
import io.synap.server.cluster.sharding.ShardGroupRpcServer.RpcHandler;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.TestServer;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Stream;

/** Observes and disturbs the shard migrations that a member receives. Thread-safe. */
public record MigrationProbe(TestServer server) {
    /** Runs before a request is handled; an exception is the response. */
    @FunctionalInterface
    public interface Action {
        void run() throws IOException;
    }

    public void beforeFileChunk(Action action) {
        before(MigrationFileReceiver.CHUNK_RPC, action);
    }

    /** For a small shard, the first one loads the image. */
    public void beforePiece(Action action) {
        before(MigrationTarget.CHUNK_RPC, action);
    }

    private void before(String kind, Action action) {
        RpcHandler real = Objects.requireNonNull(handlers().get(kind));
        handlers().put(kind, request -> {
            action.run();
            return real.handle(request);
        });
    }

    /** Ends a migration without a retry. */
    public static IOException refusal() {
        return new RpcRefusedException("the test ends the migration");
    }

    void reportLevel(int level) {
        RpcHandler real = Objects.requireNonNull(handlers().get(ShardGroupStatus.REQUEST));
        handlers().put(ShardGroupStatus.REQUEST, request -> {
            byte[] status = ShardGroupRpcCodec.encode(real.handle(request));
            ByteBuffer.wrap(status).putInt(status.length - Long.BYTES - Integer.BYTES, level);
            return ShardGroupStatus.read(new DataInputStream(new ByteArrayInputStream(status)))::writeTo;
        });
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
    private Map<String, RpcHandler> handlers() {
        return (Map<String, RpcHandler>) field(rpcServer(), "handlers");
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
