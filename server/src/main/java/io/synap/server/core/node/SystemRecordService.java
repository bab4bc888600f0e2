package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.record.ShardSystemRecordStore;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.SystemRecordOperation;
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
 * Stores system records, such as users and API keys. They are named values that are as durable as client data, but
 * inaccessible to clients. Thread-safe; all methods but {@link #all} are fast enough for an event loop.
 *
 * <p>Writes are executed in order on a dedicated thread. Values can be secret, so they never appear in the server's log
 * lines.
 */
public final class SystemRecordService implements AutoCloseable {
    /** The expected version of an unconditional write; it also matches a missing record. */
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
    private final AtomicInteger pendingWrites = new AtomicInteger();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

    /**
     * The changed records whose listeners have not finished. A name is removed only afterwards, see
     * {@link #haveListenersCaughtUp}.
     */
    private final Queue<String> changedNames = new ConcurrentLinkedQueue<>();
    /** The thread of the executor while it waits for an fsync, so that other fsyncs do not wake it. */
    private volatile @Nullable Thread threadAwaitingSync;

    private volatile long lastWritePosition;

    // Used only on the executor's thread.
    private @Nullable ShardAccessor access;
    private final OperationBatch encodeBuffer = new OperationBatch();

    SystemRecordService(DataNode node) {
        this.node = node;
    }

    /** Returns all records by name. Shards are locked one at a time, so the result is not a consistent snapshot. */
    public Map<String, SystemRecordState> all() {
        Map<String, SystemRecordState> all = new HashMap<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            for (SystemRecordState record : read(index, ShardSystemRecordStore::all)) {
                all.put(text(record.name().toArray()), record);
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
        shard.lockForInspection();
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
     * @param expectedVersion the version that the record must have, 0 if it must not exist, or {@link #ANY_VERSION}
     * @return a stage that completes with the resulting version once the record is as durable as an acknowledged client
     *     write and the listeners have run. It fails with VERSION_MISMATCH on a conflict. Continuations run on the
     *     writer thread, so they must not wait for another write
     */
    public CompletionStage<Long> put(String name, Bytes value, long expectedVersion) {
        if (value.length() > VALUE_BYTES_MAX) {
            throw new SynapException(ErrorCode.VALUE_TOO_LARGE, "a record has at most " + VALUE_BYTES_MAX + " bytes");
        }
        return submitWrite(new SystemRecordOperation.Put(encodeName(name), value, expectedVersion));
    }

    /** Removes a record, if it exists; otherwise as {@link #put}. */
    public CompletionStage<Long> remove(String name, long expectedVersion) {
        return submitWrite(new SystemRecordOperation.Remove(encodeName(name), expectedVersion));
    }

    /**
     * The log position of the last completed write; 0 for none. A client that has asked for an fsync or for replicas must
     * wait for it, because this service writes on its behalf.
     */
    public long lastWritePosition() {
        return lastWritePosition;
    }

    private static Bytes encodeName(String name) {
        Bytes bytes = Bytes.utf8(name);
        if (bytes.length() == 0 || bytes.length() > NAME_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the name of a record has 1 to " + NAME_BYTES_MAX + " bytes");
        }
        return bytes;
    }

    /**
     * Adds a listener for the names of changed or removed records, including replayed changes. It runs on the writer
     * thread, so it must not wait for a write.
     */
    public void onChange(Consumer<String> listener) {
        listeners.add(listener);
    }

    private CompletionStage<Long> submitWrite(SystemRecordOperation change) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        if (pendingWrites.incrementAndGet() > PENDING_MAX) {
            pendingWrites.decrementAndGet();
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        try {
            executor.execute(() -> {
                pendingWrites.decrementAndGet();
                try {
                    result.complete(writeAndAwaitSync(change));
                } catch (Exception e) { // The caller receives the exception through the future.
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return result;
    }

    private long writeAndAwaitSync(SystemRecordOperation change) throws InterruptedException {
        ShardAccessor accessor = getOrCreateAccessor();
        encodeBuffer.clear();
        encodeBuffer.add(change);
        accessor.refreshClockAndBudget();
        checkTotalSizeLimit(change);
        accessor.awaitLogSpace(encodeBuffer.bytes() + OVERHEAD_BYTES);
        OperationOutcome outcome = accessor.write(encodeBuffer.operation(0), ShardAccessor.noSink());
        ErrorCode rejection = outcome.rejection();
        long version = outcome.version();
        // Take the position before the log's thread wakes, so that the write needs no read barrier.
        long position = accessor.takeAwaitedPosition();
        accessor.endBatch();
        awaitSync(position);
        lastWritePosition = accessor.lastWritePosition();
        callListeners();
        if (rejection != null) {
            throw rejection == ErrorCode.VERSION_MISMATCH
                    ? new SynapException(rejection, "another request has changed this; read it again")
                    : new SynapException(rejection);
        }
        return version;
    }

    private ShardAccessor getOrCreateAccessor() {
        ShardAccessor accessor = access;
        if (accessor == null) {
            accessor = node.newAccessor();
            access = accessor;
            node.onCommitted(_ -> LockSupport.unpark(threadAwaitingSync));
        }
        return accessor;
    }

    /**
     * Enforces the total size limit on added records. Existing records can always be replaced, so that an account can
     * be disabled even at the limit.
     */
    private void checkTotalSizeLimit(SystemRecordOperation change) {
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
        threadAwaitingSync = Thread.currentThread();
        try {
            while (position > node.committedPosition()) {
                SynapException refusal = node.writeRefusal();
                if (refusal != null && refusal.code() == ErrorCode.STORAGE_FAILED) {
                    throw refusal;
                }
                // During shutdown a member has already left its cluster, so it would never learn of the commit.
                boolean isMember = node.leaderTracker() != null;
                if (refusal != null || (isMember && executor.isShutdown())) {
                    // The write is in the log, and clients would retry a refusal as not executed.
                    throw new SynapException(isMember ? ErrorCode.LEADER_LOST : ErrorCode.DURABILITY_UNKNOWN);
                }
                LockSupport.parkNanos(this, SYNC_CHECK_NANOS);
            }
        } finally {
            threadAwaitingSync = null;
        }
    }

    /** Called by the engine under the shard's lock. */
    void onRecordChanged(byte[] name) {
        if (listeners.isEmpty()) {
            return;
        }
        changedNames.add(text(name));
        try {
            executor.execute(this::callListeners);
        } catch (RejectedExecutionException e) {
            LOG.debug("a record was changed while the server stops");
        }
    }

    /** Whether the listeners have processed all changes so far, such as a revoked key. */
    public boolean haveListenersCaughtUp() {
        return changedNames.isEmpty();
    }

    private void callListeners() {
        for (String name = changedNames.peek(); name != null; name = changedNames.peek()) {
            for (Consumer<String> listener : listeners) {
                try {
                    listener.accept(name);
                } catch (RuntimeException e) {
                    LOG.error("a system record listener failed", e);
                }
            }
            changedNames.remove();
        }
    }

    /** Waits until the accepted writes are done. In a cluster, those that are not committed fail. */
    @Override
    public void close() {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
                LOG.error("system record writes have not finished after {} s", CLOSE_SECONDS_MAX);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
