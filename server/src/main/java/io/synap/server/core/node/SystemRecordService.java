package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.record.ShardSystemRecordStore;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.SystemRecordOperation;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores system records, such as users and API keys: values with a name, as durable as the data of clients, and out of
 * their reach. Thread-safe, and quick enough for an event loop, except {@link #all}.
 *
 * <p>Writes are executed on a thread of their own, in order. Values can be secret, so they are never logged.
 */
public final class SystemRecordService implements AutoCloseable {
    /** Stands for every version, also that of a missing record. */
    public static final long ANY_VERSION = SystemRecordOperation.ANY_VERSION;

    public static final int NAME_BYTES_MAX = 1024;
    public static final int VALUE_BYTES_MAX = SystemRecordOperation.VALUE_BYTES_MAX;

    /** The maximum size of all records. They lie on the heap, which has 64 MiB in a small container. */
    static final long BYTES_MAX = 16L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SystemRecordService.class);

    private static final int PENDING_MAX = 10_000;
    private static final int OVERHEAD_BYTES = 512;
    private static final long SYNC_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long CLOSE_SECONDS_MAX = 10;

    private final DataNode node;
    private final ExecutorService executor = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("synap-records").daemon().factory());
    private final AtomicInteger pending = new AtomicInteger();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();
    private final Queue<String> changed = new ConcurrentLinkedQueue<>();
    /** The thread of the executor while it waits for an fsync, so that other fsyncs do not wake it. */
    private volatile @Nullable Thread awaitingSync;

    // Used only on the executor's thread.
    private @Nullable ShardAccessor access;
    private final OperationBatch operation = new OperationBatch();

    SystemRecordService(DataNode node) {
        this.node = node;
    }

    /** All records by their names. Locks one shard after the other, so it is not the state of one moment. */
    public Map<String, SystemRecordState> all() {
        Map<String, SystemRecordState> all = new HashMap<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            for (SystemRecordState each : read(index, ShardSystemRecordStore::all)) {
                all.put(text(each.name().toArray()), each);
            }
        }
        return all;
    }

    /** The record with this name, null if there is none. */
    public @Nullable SystemRecordState get(String name) {
        return find(name.getBytes(StandardCharsets.UTF_8));
    }

    private @Nullable SystemRecordState find(byte[] name) {
        return read(HashSlots.shardOf(name), records -> records.find(name));
    }

    private <T extends @Nullable Object> T read(int index, Function<ShardSystemRecordStore, T> reader) {
        Shard shard = node.shard(index);
        shard.visit();
        try {
            return reader.apply(shard.records());
        } finally {
            shard.unlock();
        }
    }

    private static String text(byte[] name) {
        return new String(name, StandardCharsets.UTF_8);
    }

    /**
     * Creates or replaces a record.
     *
     * @param expectedVersion the version that it must have, 0 if it must not exist, or {@link #ANY_VERSION}
     * @return completes with the new version when the record is as durable as an acknowledged write of a client, after the
     *     listeners were called; fails with VERSION_MISMATCH if another writer was faster. Continuations run on the thread of this object, so
     *     they must not wait for another write
     */
    public CompletionStage<Long> put(String name, Bytes value, long expectedVersion) {
        if (value.length() > VALUE_BYTES_MAX) {
            throw new SynapException(ErrorCode.VALUE_TOO_LARGE, "a record has at most " + VALUE_BYTES_MAX + " bytes");
        }
        return write(new SystemRecordOperation.Put(checked(name), value, expectedVersion));
    }

    /** Removes a record, if it exists; otherwise as {@link #put}. */
    public CompletionStage<Long> remove(String name, long expectedVersion) {
        return write(new SystemRecordOperation.Remove(checked(name), expectedVersion));
    }

    private static Bytes checked(String name) {
        Bytes bytes = Bytes.utf8(name);
        if (bytes.length() == 0 || bytes.length() > NAME_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the name of a record has 1 to " + NAME_BYTES_MAX + " bytes");
        }
        return bytes;
    }

    /**
     * Adds a listener that receives the name of each record that was changed or removed, also by replay. It is called on the
     * thread of this object, so it must not wait for a write.
     */
    public void onChange(Consumer<String> listener) {
        listeners.add(listener);
    }

    private CompletionStage<Long> write(SystemRecordOperation change) {
        CompletableFuture<Long> done = new CompletableFuture<>();
        if (pending.incrementAndGet() > PENDING_MAX) {
            pending.decrementAndGet();
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        try {
            executor.execute(() -> {
                pending.decrementAndGet();
                try {
                    done.complete(execute(change));
                } catch (Exception failed) { // the caller receives it
                    done.completeExceptionally(failed);
                }
            });
        } catch (RejectedExecutionException closed) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return done;
    }

    private long execute(SystemRecordOperation change) throws InterruptedException {
        ShardAccessor own = access();
        operation.clear();
        operation.add(change);
        own.tick();
        ensureSize(change);
        own.awaitLogSpace(operation.bytes() + OVERHEAD_BYTES);
        OperationOutcome outcome = own.write(operation.operation(0), ShardAccessor.noSink());
        ErrorCode rejection = outcome.rejection();
        long version = outcome.version();
        own.endBatch();
        awaitSync(own.takeAwaited());
        callListeners();
        if (rejection != null) {
            throw rejection == ErrorCode.VERSION_MISMATCH
                    ? new SynapException(rejection, "another request has changed this; read it again")
                    : new SynapException(rejection);
        }
        return version;
    }

    private ShardAccessor access() {
        ShardAccessor present = access;
        if (present == null) {
            present = node.newAccess();
            access = present;
            node.onSynced(_ -> LockSupport.unpark(awaitingSync));
        }
        return present;
    }

    /** Records that exist can always be replaced, so that an account can be disabled at the limit too. */
    private void ensureSize(SystemRecordOperation change) {
        if (change instanceof SystemRecordOperation.Put put && find(put.name().toArray()) == null) {
            long used = 0;
            for (int index = 0; index < HashSlots.SHARDS; index++) {
                used += node.shard(index).records().usedBytes();
            }
            if (used + put.value().length() > BYTES_MAX) {
                throw new SynapException(
                        ErrorCode.LIMIT_REACHED, "the server's own data has reached " + BYTES_MAX + " bytes");
            }
        }
    }

    private void awaitSync(long position) {
        awaitingSync = Thread.currentThread();
        try {
            while (position > node.synced()) {
                node.ensureServing();
                // A member has left its cluster by then, so nothing is committed any more.
                if (executor.isShutdown() && node.leadership() != null) {
                    throw new SynapException(ErrorCode.SHUTTING_DOWN);
                }
                LockSupport.parkNanos(this, SYNC_CHECK_NANOS);
            }
        } finally {
            awaitingSync = null;
        }
    }

    /** Called by the engine under the shard's lock. */
    void changed(byte[] name) {
        if (listeners.isEmpty()) {
            return;
        }
        changed.add(text(name));
        try {
            executor.execute(this::callListeners);
        } catch (RejectedExecutionException closed) {
            LOG.debug("a record was changed while the server stops");
        }
    }

    /** Whether the listeners have processed all changes so far, such as a revoked key. */
    public boolean areListenersCurrent() {
        return changed.isEmpty();
    }

    private void callListeners() {
        for (String name = changed.peek(); name != null; name = changed.peek()) {
            for (Consumer<String> listener : listeners) {
                try {
                    listener.accept(name);
                } catch (RuntimeException failed) {
                    LOG.error("a listener of records failed", failed);
                }
            }
            changed.remove();
        }
    }

    /** Waits until the accepted writes are done. In a cluster, those that are not committed fail. */
    @Override
    public void close() {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
                LOG.error("writes of the server's own data are not done after {} s", CLOSE_SECONDS_MAX);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
