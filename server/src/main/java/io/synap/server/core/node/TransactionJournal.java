package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.replication.log.WalRecordBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a {@link ShardTransaction} reversible. Confined to the thread of that transaction, and reused with it.
 *
 * <p>Each shard opens its own undo journal at the first operation that it gets, so a shard that is only locked or read
 * costs nothing. Everything outside the shards that depends on a write waits for {@link #commit}: WATCH, client
 * tracking, and the actions of {@link #defer}. They run in the order of the writes, while the shards are still locked.
 */
final class TransactionJournal {
    private static final int RETAINED_ACTIONS_MAX = 64;

    private final DataNode node;
    private final WalRecordBuilder record;

    /** The nesting depth of the transaction at which the journal was opened; 0 while it is closed. */
    int depth;

    /** Whether a write has changed data for the request, see {@link ShardAccessor#effects}. */
    boolean hasChangedData;

    // What the transaction's accessor had before the journal was opened.
    boolean hadChanged;
    long effectCountBefore;

    /** The shards whose undo journals are open; bit i is shard i. */
    private long shards;

    /** The memory of those journals. */
    private long bytes;

    /** The index in the record of the first operation whose observers have not been notified. */
    private int nextOperation;

    // The deferred actions, each with its argument and with the number of operations that precede it. They are
    // parallel arrays, so that a script's commands allocate nothing.
    private @Nullable LongConsumer[] actions = new LongConsumer[RETAINED_ACTIONS_MAX];
    private long[] arguments = new long[RETAINED_ACTIONS_MAX];
    private int[] operationCounts = new int[RETAINED_ACTIONS_MAX];
    private int actionCount;

    private final List<Runnable> rollbackActions = new ArrayList<>();

    private record KeptOperation(int shard, long sequence, long address) {}

    TransactionJournal(DataNode node, WalRecordBuilder record) {
        this.node = node;
        this.record = record;
    }

    boolean isOpen() {
        return depth != 0;
    }

    void open(int transactionDepth) {
        depth = transactionDepth;
        hasChangedData = false;
        nextOperation = record.count();
    }

    long bytes() {
        return bytes;
    }

    /** Called before a locked shard gets an operation; {@link #afterOperation} follows. */
    void beforeOperation(Shard shard) {
        if (!shard.hasOpenJournal()) {
            shard.openJournal();
            shards |= 1L << shard.index();
        }
        bytes -= shard.journalBytes();
    }

    void afterOperation(Shard shard) {
        bytes += shard.journalBytes();
    }

    void defer(LongConsumer action, long argument) {
        if (actionCount == actions.length) {
            resizeActions(2 * actionCount);
        }
        actions[actionCount] = action;
        arguments[actionCount] = argument;
        operationCounts[actionCount++] = record.count();
    }

    private void resizeActions(int capacity) {
        actions = Arrays.copyOf(actions, capacity);
        arguments = Arrays.copyOf(arguments, capacity);
        operationCounts = Arrays.copyOf(operationCounts, capacity);
    }

    void onRollBack(Runnable action) {
        rollbackActions.add(action);
    }

    /** Keeps the writes, reports them, and closes the journal. */
    void commit() {
        try {
            for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                node.shard(Long.numberOfTrailingZeros(remaining)).commitJournal();
            }
            for (int i = 0; i < actionCount; i++) {
                notifyObserversUpTo(operationCounts[i]);
                Objects.requireNonNull(actions[i]).accept(arguments[i]);
            }
            notifyObserversUpTo(record.count());
        } finally {
            close();
        }
    }

    private void notifyObserversUpTo(int operationCount) {
        KeyChangeNotifier notifier = node.keyChanges();
        for (int i = nextOperation; i < operationCount && notifier.isUsed(); i++) {
            notifier.onApplied(record.shard(i), record.operation(i));
        }
        nextOperation = operationCount;
    }

    /**
     * Undoes the writes, removes them from the record, and closes the journal. Returns the shards that still have an
     * operation in the record.
     *
     * @param wasPaused whether blocked clients may have inspected the shards, and so have missed the restored data
     */
    long rollBack(boolean wasPaused) {
        try {
            for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                int index = Long.numberOfTrailingZeros(remaining);
                node.shard(index).rollBack();
                if (wasPaused) {
                    node.waiters().wakeAll(index);
                }
            }
            rollbackActions.forEach(Runnable::run);
            return removeUndoneOperations();
        } finally {
            close();
        }
    }

    /**
     * A retry fence of {@link LateAttemptGuard} is applied before its shard opens the undo journal. The shard keeps its
     * sequence, so the log must keep the operation.
     */
    private long removeUndoneOperations() {
        List<KeptOperation> kept = new ArrayList<>();
        for (int i = 0; i < record.count(); i++) {
            if (record.sequence(i) <= node.shard(record.shard(i)).sequence()) {
                kept.add(new KeptOperation(record.shard(i), record.sequence(i), record.operation(i)));
            }
        }
        record.begin(record.time());
        long writtenShards = 0;
        for (KeptOperation operation : kept) {
            record.add(
                    operation.shard, operation.sequence, operation.address, EncodedOperation.length(operation.address));
            writtenShards |= 1L << operation.shard;
        }
        return writtenShards;
    }

    private void close() {
        depth = 0;
        shards = 0;
        bytes = 0;
        rollbackActions.clear();
        Arrays.fill(actions, 0, actionCount, null);
        actionCount = 0;
        if (actions.length > RETAINED_ACTIONS_MAX) {
            resizeActions(RETAINED_ACTIONS_MAX);
        }
    }
}
