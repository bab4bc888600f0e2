package io.synap.replication.tiering;

import static io.synap.replication.tiering.RunFormat.BLOCK_BYTES;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import io.synap.protocol.tiering.RunStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
 * Loads blocks into the cache on two threads, which exist only while there are loads. Thread-safe. Each thread has at most one file open.
 * In stepped mode the caller's thread reads.
 */
final class RunLoader {
    private static final Logger LOG = LoggerFactory.getLogger(RunLoader.class);
    private static final int THREADS = 2;
    private static final int WAITING_MAX = 16_384;
    private static final long READ_AHEAD_BYTES = 2 << 20;
    /** The part of it that a sequential reader waits for. It is faster than the decompression, and would miss at every block. */
    private static final long AWAITED_READ_AHEAD_BYTES = 384 << 10;

    private static final long IDLE_SECONDS = 60;
    private static final long REPAIR_SECONDS_MAX = 30;

    private final RunFolder folder;
    private final RunTable table;
    private final RunFiles files;
    private final BlockCache cache;
    private final boolean stepped;
    private final ThreadPoolExecutor readers;
    private final Map<RunId, CompletableFuture<Boolean>> repairs = new ConcurrentHashMap<>();
    private volatile @Nullable Function<RunId, ? extends CompletionStage<?>> repair;

    RunLoader(RunFolder folder, RunTable table, RunFiles files, BlockCache cache, boolean stepped) {
        this.folder = folder;
        this.table = table;
        this.files = files;
        this.cache = cache;
        this.stepped = stepped;
        this.readers = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(WAITING_MAX),
                Thread.ofPlatform().name("synap-history-reader-", 0).daemon().factory());
        readers.allowCoreThreadTimeOut(true);
    }

    void useRepair(Function<RunId, ? extends CompletionStage<?>> action) {
        repair = action;
    }

    CompletionStage<RunStore.Pin> load(List<RunRange> ranges) {
        CompletableFuture<RunStore.Pin> result = new CompletableFuture<>();
        new Load(List.copyOf(ranges), result, new HashSet<>()).start();
        return result;
    }

    /** Fails the waiting loads. It does not interrupt the threads or wait for them. */
    void close() {
        readers.shutdown();
        List<Runnable> waiting = new ArrayList<>();
        readers.getQueue().drainTo(waiting);
        waiting.forEach(Runnable::run);
    }

    /** Completes with whether the file was fetched. Loads of the same run share one attempt. */
    private CompletableFuture<Boolean> repair(RunId run, Function<RunId, ? extends CompletionStage<?>> action) {
        CompletableFuture<Boolean> attempt = new CompletableFuture<>();
        CompletableFuture<Boolean> running = repairs.putIfAbsent(run, attempt);
        if (running != null) {
            return running;
        }
        var _ = CompletableFuture.completedFuture(run)
                .thenCompose(id -> action.apply(id).thenApply(_ -> true))
                .orTimeout(REPAIR_SECONDS_MAX, TimeUnit.SECONDS)
                .whenComplete((_, failure) -> {
                    if (failure != null) {
                        LOG.debug("{} was not repaired", folder.path(run), failure);
                    }
                    repairs.remove(run);
                    attempt.complete(failure == null);
                });
        return attempt;
    }

    /** One attempt to load ranges, and then the pin of what it has loaded. Used by one thread at a time. */
    private final class Load implements Runnable, RunStore.Pin {
        private final List<RunRange> ranges;
        private final CompletableFuture<RunStore.Pin> result;
        private final Set<RunId> repaired;
        private final Map<StoredRun, BitSet> wanted = new LinkedHashMap<>();
        private final List<StoredRun> pinnedRuns = new ArrayList<>();
        private final List<BlockCache.Block> pinnedBlocks = new ArrayList<>();

        Load(List<RunRange> ranges, CompletableFuture<RunStore.Pin> result, Set<RunId> repaired) {
            this.ranges = ranges;
            this.result = result;
            this.repaired = repaired;
        }

        void start() {
            long bytes = findBlocks();
            if (bytes > cache.pinnedBytesMax()) {
                fail(new SynapException(
                        ErrorCode.VALUE_TOO_LARGE,
                        "the request needs %d bytes of history at once; read fewer events, or raise persistence.history.cache_bytes"
                                .formatted(bytes)));
            } else if (pinCached()) {
                complete();
            } else if (stepped) {
                run();
            } else {
                try {
                    readers.execute(this);
                } catch (RejectedExecutionException full) {
                    fail(
                            table.isClosed()
                                    ? new SynapException(ErrorCode.SHUTTING_DOWN)
                                    : new SynapException(
                                            ErrorCode.OVERLOADED,
                                            WAITING_MAX + " reads of history are waiting for the disk; retry later"));
                }
            }
        }

        /** Returns the size of the blocks. */
        private long findBlocks() {
            Map<RunId, BitSet> blocksOf = new HashMap<>();
            for (RunRange range : ranges) {
                if (range.length() > 0) {
                    int last = (range.position() + range.length() - 1) / BLOCK_BYTES;
                    blocksOf.computeIfAbsent(range.run(), this::pinRun).set(range.position() / BLOCK_BYTES, last + 1);
                }
            }
            return wanted.values().stream().mapToLong(BitSet::cardinality).sum() * BLOCK_BYTES;
        }

        private BitSet pinRun(RunId id) {
            StoredRun inFile = table.pinForReading(id, pinnedRuns);
            return inFile == null ? new BitSet() : wanted.computeIfAbsent(inFile, _ -> new BitSet());
        }

        /** Pins all blocks or none, so that waiting loads take no memory. */
        private boolean pinCached() {
            for (Map.Entry<StoredRun, BitSet> each : wanted.entrySet()) {
                BitSet blocks = each.getValue();
                for (int index = blocks.nextSetBit(0); index >= 0; index = blocks.nextSetBit(index + 1)) {
                    BlockCache.Block block = cache.pin(new BlockCache.Key(each.getKey().id, index));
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
            int remaining = wanted.size();
            for (Map.Entry<StoredRun, BitSet> each : wanted.entrySet()) {
                StoredRun run = each.getKey();
                try (BlockReader reader = new BlockReader(run)) {
                    pinBlocks(reader, each.getValue());
                    if (--remaining == 0) {
                        completeAndReadAhead(reader, each.getValue());
                    }
                } catch (IOException e) {
                    repairOrFail(run, folder.named(run.id, e));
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
            boolean continues = cache.contains(new BlockCache.Key(reader.run.id, first - 1));
            boolean sequential = continues
                    ? reader.readAhead(blocks.length(), AWAITED_READ_AHEAD_BYTES, false)
                    : first == 0 || blocks.cardinality() > 2;
            // The caller can close this load as soon as it is complete.
            StoredRun run = table.pin(reader.run.id);
            try {
                complete();
                if (sequential) {
                    var _ = reader.readAhead(blocks.length(), READ_AHEAD_BYTES, !stepped);
                }
            } finally {
                table.unpin(run);
            }
        }

        private void complete() {
            if (!result.complete(this)) {
                close();
            }
        }

        private void repairOrFail(StoredRun run, IOException cause) {
            files.readFailed(run, cause);
            IOException failure = folder.withRelativePath(run.id, cause);
            Function<RunId, ? extends CompletionStage<?>> action = repair;
            if (action == null || !repaired.add(run.id)) {
                fail(failure);
                return;
            }
            close();
            var _ = repair(run.id, action).thenAccept(fetched -> {
                if (fetched) {
                    new Load(ranges, result, repaired).start();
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
            pinnedRuns.forEach(table::unpin);
            pinnedRuns.clear();
        }
    }

    /** Reads the blocks of one run that are not in the cache. Confined to one thread. */
    private final class BlockReader implements AutoCloseable {
        private final StoredRun run;
        private @Nullable RunFileReader file;

        BlockReader(StoredRun run) {
            this.run = run;
        }

        BlockCache.Block pin(int index) throws IOException {
            BlockCache.Key key = new BlockCache.Key(run.id, index);
            synchronized (run.reading) {
                BlockCache.Block cached = cache.pin(key);
                if (cached != null) {
                    return cached;
                }
                if (file == null) {
                    file = folder.open(run.id, run.length);
                }
                Objects.checkIndex(index, file.blocks());
                long address = cache.allocate();
                try {
                    file.readBlock(index, address);
                } catch (IOException | RuntimeException e) {
                    MallocAllocator.free(address);
                    throw e;
                }
                return cache.insert(key, address, RunFormat.blockLength(file.length(), index));
            }
        }

        /**
         * Stops as soon as another load waits. Returns false if a block is unreadable.
         *
         * @param yields whether other threads go first; otherwise an event loop on the same core waits for all the blocks
         */
        @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on it.
        boolean readAhead(int from, long bytes, boolean yields) {
            long count = Math.min(bytes, cache.capacityBytes() / 8) / BLOCK_BYTES;
            long end = Math.min(from + count, RunFormat.blocks(run.length));
            try {
                for (int index = from; index < end && readers.getQueue().isEmpty(); index++) {
                    cache.unpin(pin(index));
                    if (yields) {
                        Thread.yield();
                    }
                }
                return true;
            } catch (IOException e) {
                files.readFailed(run, folder.named(run.id, e));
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
                LOG.warn("{} could not be closed", folder.path(run.id), e);
            }
        }
    }
}
