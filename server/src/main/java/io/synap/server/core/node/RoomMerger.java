package io.synap.server.core.node;

import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.ShardHistory.PlannedMerge;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.HashSlots;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * Merges the small history files of rooms, so that the memory of sealed events depends on their number and not on how
 * often their rooms were sealed. Thread-safe; not for use in a transaction.
 *
 * <p>The caller {@linkplain #plan plans} merges, verifies their sources without a lock, and {@linkplain #execute
 * executes} them. A merge whose room has changed in between does nothing, and is planned again.
 */
public final class RoomMerger {

    /** The file index is tight once the files reach this fraction of their limit. */
    private static final int TIGHT_FILES_DIVISOR = 2;

    /** Outlines that take less than this fraction of the memory are not the reason why it is full. */
    private static final int TIGHT_MEMORY_DIVISOR = 16;

    private final DataNode node;
    private final NodeHistory history;
    private final RandomGenerator idGenerator = new SecureRandom();
    private final LongAdder merges = new LongAdder();
    private final LongAdder mergedBytes = new LongAdder();

    /** Since when the due merges have made no progress, by {@link System#nanoTime}; 0 while they do. */
    private volatile long blockedSinceNanos;

    RoomMerger(DataNode node, NodeHistory history) {
        this.node = node;
        this.history = history;
    }

    public long merges() {
        return merges.sum();
    }

    /** The size of the content of the files that this server's merges have created. */
    public long mergedBytes() {
        return mergedBytes.sum();
    }

    /** Returns the bit set of the served shards that may have a merge; 0 without disk space. */
    public long dueShards() {
        long shards = shardsWithCandidates(HistoryMergePolicy.EAGER);
        if (shards == 0 || !history.hasDiskSpace()) {
            return 0;
        }
        return isFileIndexTight() ? shards : shardsWithCandidates(HistoryMergePolicy.LAZY);
    }

    private long shardsWithCandidates(HistoryMergePolicy policy) {
        long shards = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            shards |= historyOf(index).hasMergeable(policy) && node.shard(index).isServed() ? 1L << index : 0;
        }
        return shards;
    }

    /** Whether files take half of their limit, or outlines half of the memory that other data leaves to history. */
    private boolean isFileIndexTight() {
        long files = 0;
        long outlineBytes = 0;
        long sealableBytes = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            files += historyOf(index).fileCount();
            outlineBytes += historyOf(index).outlineBytes();
            sealableBytes += historyOf(index).sealableBytes();
        }
        DataMemoryBudget budget = node.budget();
        long freeBytes = Math.min(budget.freeBytes(), budget.messagingFreeBytes(node.engine()));
        return files > store().filesMax() / TIGHT_FILES_DIVISOR
                || (outlineBytes > budget.messagingMaxBytes() / TIGHT_MEMORY_DIVISOR
                        && outlineBytes - sealableBytes > freeBytes);
    }

    /** Plans the merges of a few rooms of a shard. Returns empty if the shard is not served, or a script holds it. */
    public Optional<List<PlannedMerge>> plan(int index, ShardAccessor access) {
        HistoryMergePolicy policy = isFileIndexTight() ? HistoryMergePolicy.EAGER : HistoryMergePolicy.LAZY;
        List<PlannedMerge> plans = new ArrayList<>();
        long locked = history.sealer().withLockedShard(index, access, _ -> {
            plans.addAll(historyOf(index)
                    .planMerges(
                            policy, store()::isReadable, store()::isShared, () -> HistoryFileId.random(idGenerator)));
            return 1;
        });
        return locked == 0 ? Optional.empty() : Optional.of(plans);
    }

    /** Executes a planned merge, unless a source has turned out to be unreadable. Returns whether it did. */
    public boolean execute(int index, PlannedMerge plan, ShardAccessor access) {
        if (!plan.operation().sources().stream().allMatch(store()::isReadable)) {
            return false;
        }
        long executed = history.sealer()
                .withLockedShard(
                        index,
                        access,
                        shard -> RoomSealer.execute(shard, plan.database(), plan.operation(), access) ? 1 : 0);
        if (executed > 0) {
            merges.increment();
            mergedBytes.add(store().contentLength(plan.operation().fileId()));
        }
        return executed > 0;
    }

    /** Records that merges or deletions are due. Unless {@link #onProgress} follows, they count as blocked from then on. */
    public void onAttempt() {
        if (blockedSinceNanos == 0) {
            blockedSinceNanos = System.nanoTime();
        }
    }

    /** Records that the due work has advanced or that none is due, and retries the writes that wait for memory. */
    public void onProgress() {
        blockedSinceNanos = 0;
        history.signalProgress();
    }

    /** For how long a hung disk, a script or the lack of snapshots has blocked the merges or deletions. */
    public long blockedNanos() {
        long since = blockedSinceNanos;
        return since == 0 ? 0 : System.nanoTime() - since;
    }

    private DiskHistoryFileStore store() {
        return Objects.requireNonNull(history.store());
    }

    private ShardHistory historyOf(int index) {
        return node.shard(index).streams().history();
    }
}
