package io.synap.replication.snapshot;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileIoBuffer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Loads a snapshot into an empty state machine, several shards in parallel. Thread-safe, no state. */
public final class SnapshotLoader {
    private SnapshotLoader() {}

    /** Loads all shards; after an exception the state machine must not be used. */
    public static void load(SnapshotReader reader, StateMachine machine, int threads) throws IOException {
        load(reader, machine, -1L, threads);
    }

    /** Loads some shards, which must be empty; bit i is shard i. */
    public static void load(SnapshotReader reader, StateMachine machine, long shards, int threads) throws IOException {
        AtomicInteger nextShard = new AtomicInteger();
        try (ExecutorService executor = Executors.newFixedThreadPool(
                threads, Thread.ofPlatform().name("synap-load-", 0).factory())) {
            List<Future<?>> loads = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                loads.add(executor.submit(() -> {
                    loadShards(reader, machine, shards, nextShard);
                    return null;
                }));
            }
            for (Future<?> load : loads) {
                await(load);
            }
        }
    }

    private static void loadShards(SnapshotReader reader, StateMachine machine, long shards, AtomicInteger nextShard)
            throws IOException {
        try (FileIoBuffer buffer = SnapshotReader.newBuffer()) {
            for (int i = nextShard.getAndIncrement(); i < HashSlots.SHARDS; i = nextShard.getAndIncrement()) {
                if ((shards & 1L << i) != 0) {
                    loadShard(reader, machine, i, buffer);
                }
            }
        }
    }

    /** Loads one empty shard. */
    public static void loadShard(SnapshotReader reader, StateMachine machine, int shard, FileIoBuffer buffer)
            throws IOException {
        reader.readShard(shard, buffer, (address, length) -> machine.restoreItems(shard, address, length));
        machine.completeRestore(shard, reader.info().sequences().get(shard), reader.time(shard));
    }

    private static void await(Future<?> load) throws IOException {
        try {
            load.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while loading a snapshot", e);
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw cause;
                case UncheckedIOException cause -> throw cause.getCause();
                case Error cause -> throw cause;
                case null, default ->
                    throw new IOException("the snapshot could not be loaded: " + e.getCause(), e.getCause());
            }
        }
    }
}
