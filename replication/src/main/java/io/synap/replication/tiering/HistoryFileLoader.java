package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads blocks of history files (immutable files of older stream events) into the block cache, and pins them so that
 * they are not evicted while the caller reads. Sequential reads trigger read-ahead. If a file is unreadable, the repair
 * action fetches it from another server, and the load is retried once.
 *
 * <p>Thread-safe. Two threads do the reading; each has at most one file open, and ends when idle. In stepped mode, used
 * by deterministic simulations, the calling thread reads.
 */
final class HistoryFileLoader {
    /** One read-ahead fills at most an eighth of the cache. */
    private static final int READ_AHEAD_CACHE_DIVISOR = 8;

    private static final Logger LOG = LoggerFactory.getLogger(HistoryFileLoader.class);
    private static final int THREADS = 2;
    private static final int QUEUED_LOADS_MAX = 16_384;
    private static final long READ_AHEAD_BYTES = 2 << 20;
    /**
     * The part of the read-ahead that a sequential reader waits for. Such a reader is faster than decompression, and
     * would otherwise miss the cache at every block.
     */
    private static final long AWAITED_READ_AHEAD_BYTES = 384 << 10;

    private static final long IDLE_SECONDS = 60;
    private static final long REPAIR_SECONDS_MAX = 30;

    private final HistoryFolder folder;
    private final HistoryFileTable table;
    private final HistoryFileOperations fileOperations;
    private final BlockCache cache;
    private final boolean stepped;
    private final ThreadPoolExecutor readerPool;
    private final Map<HistoryFileId, CompletableFuture<Boolean>> repairs = new ConcurrentHashMap<>();
    private volatile @Nullable Function<HistoryFileId, ? extends CompletionStage<?>> repairAction;

    HistoryFileLoader(
            HistoryFolder folder,
            HistoryFileTable table,
            HistoryFileOperations fileOperations,
            BlockCache cache,
            boolean stepped) {
        this.folder = folder;
        this.table = table;
        this.fileOperations = fileOperations;
        this.cache = cache;
        this.stepped = stepped;
        this.readerPool = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(QUEUED_LOADS_MAX),
                Thread.ofPlatform().name("synap-history-reader-", 0).daemon().factory());
        readerPool.allowCoreThreadTimeOut(true);
    }

    void setRepairAction(Function<HistoryFileId, ? extends CompletionStage<?>> action) {
        repairAction = action;
    }

    CompletionStage<HistoryFileStore.Pin> load(List<HistoryFileRange> ranges) {
        CompletableFuture<HistoryFileStore.Pin> result = new CompletableFuture<>();
        new Load(List.copyOf(ranges), result, new HashSet<>()).start();
        return result;
    }

    /** Fails the waiting loads. It does not interrupt the threads or wait for them. */
    void close() {
        readerPool.shutdown();
        List<Runnable> waiting = new ArrayList<>();
        readerPool.getQueue().drainTo(waiting);
        // The table is closed by this time, so each load fails with SHUTTING_DOWN when it runs.
        waiting.forEach(Runnable::run);
    }

    /**
     * Runs the repair action, and completes with whether the file was fetched. Concurrent loads of a file share one
     * attempt.
     */
    private CompletableFuture<Boolean> repair(
            HistoryFileId fileId, Function<HistoryFileId, ? extends CompletionStage<?>> action) {
        CompletableFuture<Boolean> attempt = new CompletableFuture<>();
        CompletableFuture<Boolean> running = repairs.putIfAbsent(fileId, attempt);
        if (running != null) {
            return running;
        }
        var _ = CompletableFuture.completedFuture(fileId)
                .thenCompose(id -> action.apply(id).thenApply(_ -> true))
                .orTimeout(REPAIR_SECONDS_MAX, TimeUnit.SECONDS)
                .whenComplete((_, failure) -> {
                    if (failure != null) {
                        LOG.debug("{} was not repaired", folder.path(fileId), failure);
                    }
                    repairs.remove(fileId);
                    attempt.complete(failure == null);
                });
        return attempt;
    }

    /**
     * One attempt to load ranges. After it succeeds, it serves as the pin of the loaded blocks. Used by one thread at a
     * time.
     */
    private final class Load implements Runnable, HistoryFileStore.Pin {
        private final List<HistoryFileRange> ranges;
        private final CompletableFuture<HistoryFileStore.Pin> result;
        private final Set<HistoryFileId> repairAttempted;
        private final Map<HistoryFileState, BitSet> neededBlocks = new LinkedHashMap<>();
        private final List<HistoryFileRange> neededRanges = new ArrayList<>();
        private final Set<HistoryFileState> pinnedFiles = new LinkedHashSet<>();
        private final List<BlockCache.Block> pinnedBlocks = new ArrayList<>();

        Load(
                List<HistoryFileRange> ranges,
                CompletableFuture<HistoryFileStore.Pin> result,
                Set<HistoryFileId> repairAttempted) {
            this.ranges = ranges;
            this.result = result;
            this.repairAttempted = repairAttempted;
        }

        void start() {
            long bytes = pinFilesAndFindBlocks();
            if (bytes > cache.pinnedBytesMax()) {
                fail(new SynapException(
                        ErrorCode.VALUE_TOO_LARGE,
                        "the request needs %d bytes of history at once; read fewer events, or raise persistence.history.cache_bytes"
                                .formatted(bytes)));
            } else if (tryPinAllFromCache()) {
                completeOrReleasePins();
            } else if (stepped) {
                run();
            } else {
                try {
                    readerPool.execute(this);
                } catch (RejectedExecutionException e) {
                    fail(
                            table.isClosed()
                                    ? new SynapException(ErrorCode.SHUTTING_DOWN)
                                    : new SynapException(
                                            ErrorCode.OVERLOADED,
                                            QUEUED_LOADS_MAX
                                                    + " reads of history are waiting for the disk; retry later"));
                }
            }
        }

        /** Pins the files, and determines the blocks that the ranges need. Returns the total size of those blocks. */
        private long pinFilesAndFindBlocks() {
            for (HistoryFileRange range : ranges) {
                if (range.length() > 0) {
                    table.pinForReading(range, pinnedFiles, this::addNeededRange);
                }
            }
            long bytes = 0;
            for (Map.Entry<HistoryFileState, BitSet> entry : neededBlocks.entrySet()) {
                long blockBytes = (long) entry.getValue().cardinality() * BLOCK_BYTES;
                int fileLength = entry.getKey().length;
                bytes += fileLength == HistoryFileState.UNKNOWN_LENGTH ? blockBytes : Math.min(blockBytes, fileLength);
            }
            return bytes;
        }

        private void addNeededRange(HistoryFileState state, HistoryFileRange range) {
            neededRanges.add(range);
            int last = (range.position() + range.length() - 1) / BLOCK_BYTES;
            neededBlocks.computeIfAbsent(state, _ -> new BitSet()).set(range.position() / BLOCK_BYTES, last + 1);
        }

        /** Pins all blocks or none, so that waiting loads take no memory. */
        private boolean tryPinAllFromCache() {
            for (Map.Entry<HistoryFileState, BitSet> entry : neededBlocks.entrySet()) {
                BitSet blocks = entry.getValue();
                for (int index = blocks.nextSetBit(0); index >= 0; index = blocks.nextSetBit(index + 1)) {
                    BlockCache.Block block = cache.pin(new BlockCache.Key(entry.getKey().id, index));
                    if (block == null) {
                        unpinBlocks();
                        return false;
                    }
                    pinnedBlocks.add(block);
                }
            }
            return true;
        }

        @Override
        public void run() {
            if (table.isClosed() || result.isDone()) {
                fail(new SynapException(ErrorCode.SHUTTING_DOWN));
                return;
            }
            int remaining = neededBlocks.size();
            for (Map.Entry<HistoryFileState, BitSet> entry : neededBlocks.entrySet()) {
                HistoryFileState state = entry.getKey();
                try (BlockReader reader = new BlockReader(state)) {
                    pinBlocks(reader, entry.getValue());
                    reader.requireNoLostBytes(neededRanges);
                    if (--remaining == 0) {
                        completeAndReadAhead(reader, entry.getValue());
                    }
                } catch (IOException e) {
                    repairOrFail(state, folder.withFileName(state.id, e));
                    return;
                } catch (RuntimeException | Error e) {
                    fail(e);
                    return;
                }
            }
        }

        private void pinBlocks(BlockReader reader, BitSet blocks) throws IOException {
            for (int index = blocks.nextSetBit(0); index >= 0; index = blocks.nextSetBit(index + 1)) {
                pinnedBlocks.add(reader.pin(index));
                if (cache.pinnedBytes() > cache.pinnedBytesMax()) {
                    throw new SynapException(
                            ErrorCode.OVERLOADED,
                            "other reads are using the cache of the history (persistence.history.cache_bytes); retry"
                                    + " later");
                }
            }
        }

        private void completeAndReadAhead(BlockReader reader, BitSet blocks) {
            int first = blocks.nextSetBit(0);
            boolean followsCachedBlock = cache.contains(new BlockCache.Key(reader.state.id, first - 1));
            // The read counts as sequential if the preceding block is cached; part of the read-ahead then runs before
            // the load completes. A read from the start of the file or of more than two blocks counts as sequential
            // too.
            boolean sequential = followsCachedBlock
                    ? reader.readAhead(blocks.length(), AWAITED_READ_AHEAD_BYTES, /* yields= */ false)
                    : first == 0 || blocks.cardinality() > 2;
            // Pin the file again for the read-ahead, because the caller may close this load as soon as it is complete.
            HistoryFileState state = table.pin(reader.state.id);
            try {
                completeOrReleasePins();
                if (sequential) {
                    var _ = reader.readAhead(blocks.length(), READ_AHEAD_BYTES, !stepped);
                }
            } finally {
                table.unpin(state);
            }
        }

        /** Hands the pins to the caller, or releases them if the result was already cancelled. */
        private void completeOrReleasePins() {
            if (!result.complete(this)) {
                close();
            }
        }

        private void repairOrFail(HistoryFileState state, IOException cause) {
            fileOperations.onReadFailure(state, cause);
            IOException failure = folder.withRelativePath(state.id, cause);
            Function<HistoryFileId, ? extends CompletionStage<?>> action = repairAction;
            if (action == null || !repairAttempted.add(state.id)) {
                fail(failure);
                return;
            }
            close();
            var _ = repair(state.id, action).thenAccept(fetched -> {
                if (fetched) {
                    new Load(ranges, result, repairAttempted).start();
                } else {
                    result.completeExceptionally(failure);
                }
            });
        }

        private void fail(Throwable failure) {
            if (result.state() != Future.State.SUCCESS) {
                close();
                result.completeExceptionally(failure);
            }
        }

        private void unpinBlocks() {
            pinnedBlocks.forEach(cache::unpin);
            pinnedBlocks.clear();
        }

        @Override
        public synchronized void close() {
            unpinBlocks();
            pinnedFiles.forEach(table::unpin);
            pinnedFiles.clear();
        }
    }

    /** Reads the uncached blocks of one file. Confined to one thread. */
    private final class BlockReader implements AutoCloseable {
        private final HistoryFileState state;
        private @Nullable HistoryFileReader file;

        BlockReader(HistoryFileState state) {
            this.state = state;
        }

        BlockCache.Block pin(int index) throws IOException {
            BlockCache.Key key = new BlockCache.Key(state.id, index);
            synchronized (state.readLock) {
                BlockCache.Block cached = cache.pin(key);
                if (cached != null) {
                    return cached;
                }
                if (file == null) {
                    file = folder.open(state.id, state.length);
                }
                Objects.checkIndex(index, file.blockCount());
                int length = HistoryFileFormat.blockLength(file.length(), index);
                long address = cache.allocate(length);
                try {
                    file.readBlock(index, address);
                } catch (IOException | RuntimeException e) {
                    MallocAllocator.free(address);
                    throw e;
                }
                return cache.insert(key, address, length, file.lostBytes(index * BLOCK_BYTES, length));
            }
        }

        /** Checks this file's ranges after their blocks were pinned. {@link #pin} opens a file if it has lost bytes there. */
        void requireNoLostBytes(List<HistoryFileRange> ranges) throws IOException {
            if (file == null || !file.hasLostBytes()) {
                return;
            }
            for (HistoryFileRange range : ranges) {
                if (range.fileId().equals(state.id)) {
                    file.requireNoLostBytes(range.position(), range.length());
                }
            }
        }

        /**
         * Reads blocks ahead into the cache, and stops as soon as another load is queued. Returns false if a block is
         * unreadable.
         *
         * @param yields whether to yield after each block; otherwise an event loop on the same core waits for all the
         *     blocks
         */
        @SuppressWarnings("ThreadPriorityCheck") // Thread.yield affects only latency, not correctness.
        boolean readAhead(int from, long bytes, boolean yields) {
            long count = Math.min(bytes, cache.capacityBytes() / READ_AHEAD_CACHE_DIVISOR) / BLOCK_BYTES;
            long end = Math.min(from + count, HistoryFileFormat.blockCount(state.length));
            try {
                for (int index = from; index < end && readerPool.getQueue().isEmpty(); index++) {
                    cache.unpin(pin(index));
                    if (yields) {
                        Thread.yield();
                    }
                }
                return true;
            } catch (IOException e) {
                fileOperations.onReadFailure(state, folder.withFileName(state.id, e));
                return false;
            }
        }

        @Override
        public void close() {
            try {
                if (file != null) {
                    file.close();
                }
            } catch (IOException e) {
                LOG.warn("{} could not be closed", folder.path(state.id), e);
            }
        }
    }
}
